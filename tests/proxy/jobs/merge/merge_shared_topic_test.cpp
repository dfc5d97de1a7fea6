// Two sites whose records would harm each other in one topic.
#include "proxy/jobs/merge/inspect/check/shared_topics.hpp"
#include "tests/proxy/jobs/merge/memory_registry.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"
#include "tests/proxy/jobs/merge/registry_pair.hpp"

namespace standby {
namespace {

const kafka::Configs compacted_table{{"cleanup.policy", "compact"}};

// `a` and `us` both merge `orders` into `b`. The commands are about `a`.
struct SharingSites : Merging {
  explicit SharingSites(const kafka::Configs& at_a = {}, const kafka::Configs& at_us = {}) {
    a.create_topic("orders", 1, 1, at_a);
    us.create_topic("orders", 1, 1, at_us);
    options().other_merges = first.merge->other_merges = {"other"};
  }

  void write(Cluster& site, const std::string& value, std::int64_t producer_id = -1) {
    const auto key = site.options().name + std::to_string(++keys);
    REQUIRE(site.produce("User:admin", orders, {{clock.timestamp(), key, value}}, memory::Acks::all,
                         {producer_id, static_cast<std::int16_t>(producer_id < 0 ? -1 : 0), producer_id < 0 ? -1 : 0}));
  }
  void merge_first_site(const std::string& value = "v") {
    write(us, value);
    REQUIRE(copy_once(first) == 0);
  }
  void expect_wait(const std::string& code) {
    const auto end = b.log_end(orders);
    CHECK(check_merge().contains(code));
    CHECK(merge_once() == 1);
    CHECK(has_logged("code=" + code));
    CHECK(has_logged("--accept " + code));
    CHECK_FALSE(merge_status().is_ok());
    CHECK(b.log_end(orders) == end);
  }
  void expect_accepted(const std::string& code) {
    const auto end = b.log_end(orders);
    options().accepted = {code};
    CHECK_FALSE(check_merge().contains(code));
    CHECK(merge_once() == 0);
    CHECK(b.log_end(orders) > end);
  }
  // What `check` finds in a file with both sites.
  Codes check_file() {
    std::vector<proxy::preflight::MergeReport> reports;
    for (const auto* path : {&first, &forth}) {
      Clients clients(*this, *path);
      reports.push_back(clock.run(proxy::preflight::check_merge(*path->merge, clients.source, clients.destination)));
    }
    check_exclusives(reports.front().reach, reports.back());
    return codes_of(reports.back().findings.with(proxy::Severity::problem));
  }
  std::string setting(const std::string& key) const { return b.topic_config("orders").value(key); }

  Cluster& us = add(named("us"));
  Route first = merge_route(*this, us, b);
};

}  // namespace

TEST_CASE("a second site waits before it overwrites the keys of a compacted topic") {
  SharingSites hub(compacted_table, compacted_table);
  hub.write(hub.a, "v");
  CHECK(hub.check_file() == Codes{"shared_keys"});
  hub.merge_first_site();
  hub.expect_wait("shared_keys");
  CHECK(hub.has_logged("--into 'SITE.{topic}'"));
  CHECK(hub.status_codes().contains("shared_keys"));
  CHECK(hub.setting("segment.ms") == hub.us.topic_config("orders").value("segment.ms"));

  if (GENERATE(true, false)) {
    hub.expect_accepted("shared_keys");
    CHECK(hub.check_file().empty());
  } else {
    hub.options().into = "a.{topic}";
    CHECK(hub.merge_once() == 0);
  }
  hub.merge_first_site();
}

TEST_CASE("of two sites that begin together in a compacted topic, exactly one writes") {
  SharingSites hub(compacted_table, compacted_table);
  hub.write(hub.a, "v");
  hub.write(hub.us, "v");
  const auto other = start_mirror(hub, hub.first);
  hub.run_for(std::chrono::milliseconds(GENERATE(0, 2, 5, 10, 20, 40)));
  hub.start_merge();
  hub.run_for(2min);
  CHECK(hub.b.log_end(orders) == 1);
  CHECK(hub.findings().contains("shared_keys") != codes_of(other->status().findings).contains("shared_keys"));
}

TEST_CASE("a source keeps the keys of its compacted topic under another source ID") {
  SharingSites hub(compacted_table, compacted_table);
  hub.merge_first_site();
  hub.first = merge_route(hub, hub.us, hub.b, "us");
  hub.merge_first_site();
  hub.merge_first_site();
  CHECK(hub.b.log_end(orders) == 3);
}

TEST_CASE("both sites stop when their shared topic becomes compacted") {
  SharingSites hub;
  hub.merge_first_site();
  hub.write(hub.a, "v");
  REQUIRE(hub.merge_once() == 0);
  for (auto* cluster : {&hub.a, &hub.us, &hub.b}) cluster->alter_config("orders", {compacted_table});
  hub.write(hub.a, "v");
  hub.expect_wait("shared_keys");
  CHECK(hub.copy_once(hub.first) == 1);
}

TEST_CASE("the second source waits if only one is compacted, whichever starts first") {
  const bool is_first_compacted = GENERATE(true, false);
  auto hub = is_first_compacted ? SharingSites({}, compacted_table) : SharingSites(compacted_table, {});
  hub.merge_first_site();
  hub.write(hub.a, "v");
  hub.expect_wait("ends_compaction");
  CHECK((is_first_compacted ? hub.setting("cleanup.policy") == "compact" : hub.setting("retention.ms") != "-1"));
  hub.expect_accepted("ends_compaction");
  CHECK(hub.setting("cleanup.policy") == "delete");
}

TEST_CASE("a merged topic follows the compaction lags of all its sources") {
  auto lagging = compacted_table;
  lagging["min.compaction.lag.ms"] = "86400000";
  SharingSites hub(lagging, compacted_table);
  hub.merge_first_site();
  hub.write(hub.a, "v");
  hub.expect_accepted("shared_keys");
  CHECK(hub.setting("min.compaction.lag.ms") == "86400000");

  hub.a.alter_config("orders", {{{"max.compaction.lag.ms", "172800000"}}});
  CHECK_FALSE(hub.merge_status().is_ok());
  REQUIRE(hub.merge_once() == 0);
  CHECK(hub.setting("max.compaction.lag.ms") == "172800000");
  CHECK(hub.merge_status().is_ok());

  // No setting erases a value within an hour, and keeps it for a day.
  hub.us.alter_config("orders", {{{"max.compaction.lag.ms", "3600000"}}});
  CHECK(hub.copy_once(hub.first) == 1);
  CHECK(hub.has_logged("keeps values that the source has erased"));
  CHECK(hub.setting("min.compaction.lag.ms") == "86400000");
}

TEST_CASE_METHOD(Merging, "status fails while a topic keeps less than the source, unless its owner has set that") {
  create_orders({{"retention.ms", "864000000"}});
  b.create_topic("orders", 1, 1);
  CHECK(merge_once() == 1);
  CHECK(merged_keys(b, orders) == merged_keys(a, orders));
  CHECK_FALSE(merge_status().is_ok());
  if (GENERATE(false, true))
    options().accepted = {"topics_differ:orders"};
  else
    b.alter_config("orders", {{{"retention.ms", "86400000"}}});
  run_for(1s);
  CHECK(merge_once() == 0);
  CHECK(merge_status().is_ok());
  CHECK(status_codes() == Codes{"topics_differ"});
}

TEST_CASE_METHOD(Merging, "a retention that the source has shortened is reported") {
  create_orders({{"retention.ms", "864000000"}});
  REQUIRE(merge_once() == 0);
  CHECK(status_codes().empty());
  a.alter_config("orders", {{{"retention.ms", "86400000"}}});
  REQUIRE(merge_once() == 0);
  CHECK(status_codes() == Codes{"topics_differ"});
  CHECK(has_logged("keeps records for longer than this source"));
}

TEST_CASE("a second site waits before it mixes its schema ids with the first one's") {
  SharingSites hub;
  hub.write(hub.a, framed(1, "v"));
  hub.write(hub.us, framed(1, "v"));
  CHECK(hub.check_file() == Codes{"shared_registry"});
  REQUIRE(hub.copy_once(hub.first) == 0);
  hub.expect_wait("shared_registry");
  hub.merge_first_site(framed(2, "v"));
  hub.expect_accepted("shared_registry");
  hub.merge_first_site(framed(2, "v"));
}

TEST_CASE("ids of eight bytes are ids, and Java's longs are none") {
  using namespace std::string_literals;
  SharingSites hub;
  const bool is_long = GENERATE(false, true);
  const auto value = is_long ? "\0\0\1\x9b\x70\x11\x22\x33"s : "\0\0\0\0\0\0\0\0\7data"s;
  hub.merge_first_site(value);
  for (int count = 0; count < 2; ++count) hub.write(hub.a, value);
  if (is_long)
    CHECK(hub.merge_once() == 0);
  else
    hub.expect_wait("shared_registry");
}

TEST_CASE("a source that has changed its ID is no rival of its new partitions and topics") {
  SharingSites hub;
  hub.first.merge->into = "orders";
  hub.merge_first_site(framed(1, "v"));
  hub.first = merge_route(hub, hub.us, hub.b, "us-1");
  hub.first.merge->into = "orders";
  hub.merge_first_site(framed(1, "v"));
  hub.us.add_partitions("orders", 2);
  hub.us.create_topic("web", 1, 1);
  for (const auto& partition : {TopicPartition{"orders", 1}, TopicPartition{"web", 0}})
    REQUIRE(hub.us.produce("User:admin", partition, {{hub.clock.timestamp(), partition.topic, framed(1, "v")}}));
  CHECK(hub.copy_once(hub.first) == 0);
  CHECK(hub.b.log_end(orders) + hub.b.log_end({"orders", 1}) == 4);
}

TEST_CASE("a second site also waits if its topic was empty at the start") {
  SharingSites hub;
  const auto other = start_mirror(hub, hub.first);
  hub.start_merge();
  hub.run_for(1min);
  hub.write(hub.us, framed(1, "v"));
  hub.run_for(std::chrono::milliseconds(GENERATE(0, 5, 20, 30'000)));
  hub.write(hub.a, framed(1, "v"));
  hub.run_for(1min);
  CHECK(hub.b.log_end(orders) == 1);
  const auto& waiting = hub.findings().contains("shared_registry") ? hub.forth : hub.first;
  CHECK_THAT(ask(hub, Question::status, {waiting}).output, mentions("shared_registry"));
}

TEST_CASE("binary values that begin like a schema id by chance stop no site") {
  SharingSites hub;
  hub.merge_first_site(framed(1, "v"));
  for (const auto& value : {std::string("binary"), framed(77, "chance"), std::string("binary"), framed(78, "chance")})
    hub.write(hub.a, value, hub.keys);
  hub.start_merge();
  CHECK(hub.run_until([&] { return hub.b.log_end(orders) == 5; }, 1min));

  // A new producer has a serializer.
  for (int count = 0; count < 2; ++count) hub.write(hub.a, framed(2, "v"));
  hub.run_for(1min);
  CHECK(hub.findings().contains("shared_registry"));
  CHECK(hub.b.log_end(orders) == 5);
}

TEST_CASE("a site that translates does not wait, and one that does not translate waits for it") {
  Registries pair;
  auto& us = pair.add(named("us"));
  us.create_topic("orders", 1, 1);
  const auto write = [&] {
    REQUIRE(us.produce("User:admin", orders, {{pair.clock.timestamp(), "us", framed(1, "v")}}));
  };
  auto other = merge_route(pair, us, pair.b);
  write();
  REQUIRE(pair.copy_once(other) == 0);
  pair.write(pair.site->add("orders-value", "order"));
  CHECK(pair.merge_once() == 0);
  write();
  CHECK(pair.copy_once(other) == 1);
  other.merge->accepted = {"shared_registry"};
  CHECK(pair.copy_once(other) == 0);
  CHECK(pair.b.log_end(orders) == 3);
}

}  // namespace standby
