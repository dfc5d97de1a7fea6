// What an operator does with a merge after its first day.
#include <random>

#include "proxy/jobs/merge/import/position_change.hpp"
#include "proxy/jobs/merge/inspect/trace/record_trace.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

using proxy::TopicChange;
using proxy::offset_import::PositionPlan;
using proxy::offset_import::WantedPosition;

struct Operated : Merging {
  Operated() { create_orders({{"retention.ms", "3600000"}}); }

  // Commits unless that is refused.
  PositionPlan set_position(WantedPosition wanted) {
    Clients clients(*this, forth);
    const proxy::group_move::NamedMerge merge{options(), clients.source, clients.destination};
    auto plan = clock.run(proxy::offset_import::plan_positions(merge, {wanted}));
    if (plan.refusals.all().empty())
      plan.refusals = clock.run(proxy::offset_import::commit_positions(merge, {wanted}, plan));
    return plan;
  }
  Codes refusals_of(WantedPosition wanted) { return codes_of(set_position(std::move(wanted)).refusals.all()); }
};

proxy::kafka::Configs random_settings(std::mt19937& random) {
  const auto one_of = [&](std::initializer_list<const char*> values) {
    return values.begin()[random() % values.size()];
  };
  return {{"cleanup.policy", one_of({"delete", "delete", "compact", "compact,delete"})},
          {"retention.ms", one_of({"-1", "86400000", "604800000"})},
          {"retention.bytes", one_of({"-1", "10000000", "50000000"})},
          {"delete.retention.ms", one_of({"86400000", "172800000"})},
          {"max.compaction.lag.ms", one_of({"9223372036854775807", "604800000", "86400000"})},
          {"max.message.bytes", one_of({"1048588", "2000000"})}};
}

}  // namespace

TEST_CASE_METHOD(Operated, "a running merge takes a new position for a paused topic, and only once") {
  start_merge();
  REQUIRE(has_merged());
  run_for(30s);
  const WantedPosition back_to_4{"orders", 0, WantedPosition::Place::offset, 4};
  CHECK(refusals_of(back_to_4) == Codes{"members"});

  options().paused = {"orders"};
  mirror.reset();
  start_merge();
  run_for(1min);
  CHECK(refusals_of(back_to_4).empty());
  CHECK(a.committed(group(), orders) == 4);
  CHECK(b.log_end(orders) == 10);

  for (const auto* paused : {"", "orders", ""}) {
    options().paused = {paused};
    mirror.reset();
    start_merge();
    run_for(2min);
    CHECK(b.log_end(orders) == 16);
  }
}

TEST_CASE("the plan of a dry run equals what the run then does") {
  std::mt19937 random(GENERATE(range(1U, 61U)));
  Merging pair;
  auto& second = pair.add(named("c"));
  const auto partitions = [&] { return static_cast<std::int32_t>(1 + random() % 4); };
  for (auto* site : {&pair.a, &second}) {
    site->create_topic("orders", partitions(), 1, random_settings(random));
    pair.fill(*site, orders, 1);
  }
  const bool is_owners = random() % 4 == 0;
  if (is_owners) pair.b.create_topic("orders", partitions(), 1, random_settings(random));

  // The first site comes again after its own settings have changed.
  for (auto* site : {&pair.a, &second, &pair.a}) {
    auto path = merge_route(pair, *site, pair.b);
    path.merge->accepted = {"shared_keys", "ends_compaction", "topics_differ"};
    if (is_owners) path.merge->alter_topics = config::AlterTopics::all;
    const bool exists = pair.b.has_topic("orders");
    auto count = exists ? pair.b.partitions("orders") : 0;
    auto settings = exists ? pair.b.topic_config("orders").values : proxy::kafka::Configs();
    Clients clients(pair, path);
    const auto report = pair.clock.run(proxy::preflight::check_merge(*path.merge, clients.source, clients.destination));
    for (const auto& change : report.plan) {
      if (change.topic != "orders" || change.kind == TopicChange::Kind::suspend) continue;
      CHECK((change.partitions <= count || !exists || change.is_irreversible()));
      count = std::max(count, change.partitions);
      for (const auto& [key, value] : change.settings) settings[key] = value;
    }
    REQUIRE(pair.b.has_topic("orders") == exists);

    pair.copy_once(path);
    pair.run_for(5s);
    CHECK(pair.b.partitions("orders") == count);
    const auto stored = pair.b.topic_config("orders");
    for (const auto& [key, value] : stored.values) {
      INFO(key);
      if (settings.contains(key) || stored.overrides.contains(key)) CHECK(settings[key] == value);
    }
    pair.a.alter_config("orders", {.values = {{"retention.ms", "2592000000"}}});
    pair.run_for(5s);
  }
}

TEST_CASE_METHOD(Operated, "a paused topic keeps its lag, and fails before its records expire") {
  REQUIRE(merge_once() == 0);
  fill(a, orders, 20);
  run_for(10min);
  options().paused = {"ord.*"};
  start_merge();
  run_for(30s);
  CHECK(b.log_end(orders) == 10);
  Metrics metrics;
  mirror->add_metrics(metrics);
  CHECK(metrics.sum("merge_lag_offsets") == 20);
  CHECK(metrics.sum("merge_behind_seconds") > 600);
  CHECK((findings() == Codes{"paused"} && problem_metric(*this) == 0));
  const auto answer = ask(*this, Question::status, {forth});
  CHECK_THAT(answer.output, mentions("paused") && mentions("49 min") && mentions("No problems"));

  CHECK_THAT(ask(*this, Question::verify, {forth}).output, mentions("Take it out of the merge's `paused`"));

  run_for(21min);
  CHECK((problem_metric(*this) == 1 && !merge_status().is_ok()));
  a.delete_records(orders, 15);
  run_for(30s);
  CHECK(findings().contains("records_deleted"));
  CHECK(status_codes().contains("records_deleted"));

  mirror.reset();
  options().paused.clear();
  start_merge();
  CHECK(run_until([&] { return b.log_end(orders) == 25; }));
}

TEST_CASE_METHOD(Operated, "a pattern in `paused` that matches no topic is reported") {
  options().paused = {"oders"};
  start_merge();
  run_for(30s);
  CHECK_THAT(ask(*this, Question::status, {forth}).output, mentions("oders, which matches no topic"));
}

TEST_CASE_METHOD(Operated, "a position is set or confirmed, with what that repeats or skips") {
  using Place = WantedPosition::Place;
  CHECK(refusals_of({"orders", 0, Place::current}) == Codes{"bad_offset"});
  CHECK(refusals_of({"orders", 0, Place::offset, 5}) == Codes{"bad_offset"});
  REQUIRE(merge_once() == 0);
  fill(a, orders, 5);
  CHECK(refusals_of({"orders", 0, Place::offset, 16}) == Codes{"bad_offset"});
  CHECK(refusals_of({"orders", 1, Place::earliest}) == Codes{"bad_offset"});

  const auto [wanted, repeated, skipped] =
      GENERATE(table<WantedPosition, int, int>({{{"orders", 0, Place::offset, 7}, 3, 0},
                                                {{"orders", {}, Place::earliest}, 10, 0},
                                                {{"orders", {}, Place::current}, 0, 0},
                                                {{"orders", 0, Place::latest}, 0, 5}}));
  const auto plan = set_position(wanted);
  REQUIRE(plan.refusals.all().empty());
  CHECK((plan.changes.at(0).repeated == repeated && plan.changes.at(0).skipped == skipped));
  REQUIRE(merge_once() == (repeated > 0 ? 1 : 0));  // the run reports that it may have duplicated records
  CHECK(b.log_end(orders) == 15 + repeated - skipped);

  start_merge();
  run_for(20s);
  CHECK(refusals_of({"orders", 0, Place::earliest}) == Codes{"members"});
}

TEST_CASE_METHOD(Operated, "the repeats after a killed merge include what it has written since its commit") {
  start_merge();
  run_for(30s);
  fill(a, orders, 5);
  REQUIRE(run_until([&] { return b.log_end(orders) == 15; }));
  mirror.reset();
  run_for(2min);
  const auto plan = set_position({"orders", 0, WantedPosition::Place::offset, 7});
  REQUIRE(plan.refusals.all().empty());
  CHECK(plan.changes.at(0).repeated == 8);
}

TEST_CASE_METHOD(Operated, "confirming a position ends the report of a loss") {
  REQUIRE(merge_once() == 0);
  fill(a, orders, 10);
  a.delete_records(orders, 15);
  REQUIRE(merge_once() == 1);
  REQUIRE(refusals_of({"orders", 0, WantedPosition::Place::current}).empty());
  CHECK(merge_once() == 0);
  CHECK(b.log_end(orders) == 15);
}

TEST_CASE_METHOD(Operated, "a joined record leads to its offset and producer at the source") {
  write_batches(a, orders, 3, 5);
  a.append_aborted(orders, 4);
  write_batches(a, orders, 3, 6);
  REQUIRE(merge_once() == 0);
  Clients clients(*this, forth);
  proxy::inspect::RecordTracer tracer(clients.destination, "");
  const auto originals = a.read(orders);
  for (const std::int64_t offset : {11, 14}) {
    auto stored = clock.run(tracer.trace(orders, offset));
    stored.origins = {orders};  // these merges have no state topic
    const auto original = clock.run(find_original(clients.source, stored)).value();
    CHECK(original.offset == originals.at(static_cast<std::size_t>(offset)).offset);
    CHECK(original.producer.value == (offset == 11 ? 5 : 6));
  }
  CHECK_THROWS(clock.run(tracer.trace(orders, 16)));
}

}  // namespace standby
