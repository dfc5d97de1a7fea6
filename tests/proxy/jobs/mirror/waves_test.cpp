// A command's pattern chooses what is promoted, and the verdict is that of the whole mirror.
#include "proxy/jobs/mirror/lifecycle/topic_list.hpp"
#include "tests/proxy/jobs/mirror/drill.hpp"
#include "tests/proxy/jobs/mirror/pipeline.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

const TopicPartition invoices{"invoices", 0};

// The group `billing` reads `orders`, and writes to `invoices`.
struct InWaves : Pair {
  InWaves() : Pair({.transaction_timeout = 2h}) {
    create_orders();
    a.create_topic(invoices.topic, 1, 1);
    process();
  }

  void process() {
    fill(a, orders, 1);
    fill(a, invoices, 1);
    a.commit("billing", orders, a.log_end(orders));
  }
  void await_sync() {
    REQUIRE(run_until([this] { return b.committed("billing", orders) == a.committed("billing", orders); }, 1min));
  }
  // The group's last safe offset is 11.
  void overtake() {
    forth.config.offset_hold = 5s;
    start();
    Pipeline::hang(*this, a, "invoices");
    process();
    await_sync();
  }
  void restart_without(const char* topic) {
    forth.config.exclude = {topic};
    mirror = start_mirror(*this, forth);
    run_for(30s);
  }
  bool is_ready_by_metric() const {
    Metrics metrics;
    mirror->add_metrics(metrics);
    return metrics.sum("mirror_failover_ready") == 1;
  }
  Route wave(const char* pattern) const {
    auto path = forth;
    path.config.topics = {pattern};
    path.config.exclude.clear();
    return path;
  }
};

std::string all_findings_of(const Outcome& outcome) {
  std::string text;
  for (const auto& finding : outcome.report.findings.all()) text += finding.text() + '\n';
  return text;
}

}  // namespace

TEST_CASE_METHOD(InWaves, "a failover says which consumers must stop, and how to rewind each group in its wave") {
  a.create_topic("wide", 2, 1);
  fill(a, {"wide", 1}, 5);
  a.commit("it's $slow", {"wide", 1}, 3);
  start();
  await_sync();
  run_for(20s);
  a.stop();
  const auto outcome = run(Verb::failover, wave("wide"));
  CHECK_THAT(all_findings_of(outcome),
             mentions("Before the failover, stop every consumer") && mentions("--to-earliest"));
  CHECK_THAT(all_findings_of(outcome), mentions("' wide,0,0 wide,1,3 > positions.csv") &&
                                           mentions(R"(--group='it'\''s $slow' )") && !mentions("--group=billing"));
}

TEST_CASE_METHOD(InWaves, "a rewind ends with the copied records although the group has committed a later position") {
  start();
  await_sync();
  a.stop();
  const bool is_repeated = GENERATE(false, true);
  if (is_repeated) {
    expect(0, Verb::failover, forth);
    fill(b, orders, 50);
  }
  b.commit("billing", orders, 40);
  const auto outcome = run(Verb::failover, forth);
  CHECK(outcome.exit_code == (is_repeated ? 0 : 1));
  CHECK_THAT(all_findings_of(outcome), mentions("' orders,0,11 > positions.csv"));
}

TEST_CASE_METHOD(InWaves, "promote and release neither stop nor rewind consumers") {
  start();
  await_sync();
  const auto outcome = run(GENERATE(Verb::promote, Verb::release), forth);
  CHECK(outcome.exit_code == 0);
  CHECK_THAT(all_findings_of(outcome), !mentions("stop every consumer") && !mentions("--reset-offsets"));
}

TEST_CASE_METHOD(InWaves, "each wave of a failover fails with the rewind, in either order") {
  overtake();
  const bool is_source_lost = GENERATE(true, false);
  if (is_source_lost) a.stop();
  auto waves = std::array{wave("invoices"), wave("orders")};
  if (GENERATE(false, true)) std::swap(waves[0], waves[1]);
  for (const auto& path : {waves[0], waves[1], waves[1]}) {
    CHECK_THAT(expect(1, Verb::forced_failover, path),
               mentions("invoices: group offsets have") && mentions("orders,0,11 "));
    run_for(1min);
  }
}

TEST_CASE_METHOD(InWaves, "a recreated topic that has been stopped for a while still gets an exact rewind") {
  forth.config.offset_hold = 20min;
  start();
  a.delete_topic(invoices.topic);
  a.create_topic(invoices.topic, 1, 1);
  fill(a, invoices, 5);
  run_for(1min);
  process();
  await_sync();
  a.stop();
  CHECK_THAT(expect(1, Verb::failover, wave("orders")), mentions("orders,0,11 "));
}

TEST_CASE_METHOD(InWaves, "an exclusion on the command line does not take a topic out of the verdict") {
  overtake();
  a.stop();
  auto path = forth;
  path.config.exclude = {"invoices"};
  CHECK_THAT(expect(1, Verb::failover, path), mentions("orders,0,11 "));
  CHECK(state(b, "invoices") == State::mirroring);
}

TEST_CASE_METHOD(InWaves, "a failover of everything agrees with Ready after a promoted topic is excluded") {
  if (GENERATE(false, true)) forth.config.origin = config::Origin::mirrors;
  start();
  expect(0, Verb::promote_unfenced, wave("invoices"));
  process();
  run_for(10s);
  expect_status({"promoted"});
  restart_without("invoices");
  expect_status({});
  CHECK(is_ready_by_metric());
  a.stop();
  for (int run = 0; run < 2; ++run) CHECK_THAT(expect(0, Verb::failover, wave(".*")), !mentions("--reset-offsets"));
}

TEST_CASE_METHOD(InWaves, "a copy that no mirror selects any more is promoted, and named with its age") {
  overtake();
  restart_without("invoices");
  run_for(1h);
  forth.config.topics = {"orders"};  // a later edit keeps the age
  restart_without("nothing");
  run_for(1h);
  expect_status({"deselected"});
  a.stop();
  const auto text = expect(1, Verb::failover, wave(".*"));
  CHECK_THAT(text, mentions("invoices: no running mirror selects it any more") && mentions("(2.0 h ago)"));
  CHECK(state(b, "invoices") == State::promoted);
}

TEST_CASE_METHOD(InWaves, "a topic counts for as long as an instance with an earlier selection runs") {
  overtake();
  const auto old = std::move(mirror);
  auto narrow = forth;
  narrow.config.topics = {"orders"};
  mirror = start_mirror(*this, narrow);
  run_for(20min);
  a.stop();
  CHECK_THAT(expect(1, Verb::failover, wave(".*")), mentions("have overtaken") && !mentions("mirror selects"));
}

TEST_CASE_METHOD(InWaves, "a topic is deselected ten minutes after the last instance that selects it") {
  overtake();
  auto old = std::move(mirror);
  forth.config.topics = {"orders"};
  restart_without("nothing");
  old.reset();
  run_for(11min);
  a.stop();
  CHECK_THAT(expect(1, Verb::failover, wave(".*")), mentions("invoices: no running mirror selects"));
}

TEST_CASE_METHOD(InWaves, "a failover of promoted topics says since when nothing was copied") {
  start();
  expect(0, Verb::forced_failover, forth);
  mirror.reset();
  process();
  run_for(3h);
  a.stop();
  const auto outcome = run(Verb::failover, forth);
  CHECK(outcome.exit_code == 0);
  CHECK_THAT(outcome.text(), mentions("Z (3.0 h ago), and nothing has been copied since"));
  CHECK_THAT(outcome.report.advice, mentions("failover test"));
}

TEST_CASE_METHOD(InWaves, "a transaction's age counts from when a mirror first saw it") {
  start();
  run_for(1h);
  const bool is_seen_before = GENERATE(true, false);
  if (!is_seen_before) mirror.reset();
  Pipeline::hang(*this, a, "invoices");
  run_for(10s);
  CHECK_THAT(status(forth).text, !mentions("abort"));
  for (int restart = 0; restart < 3; ++restart) {
    mirror = start_mirror(*this, forth);
    CHECK_THAT(status(forth).text, !mentions("abort"));
    run_for(15s);  // until it has the partitions
    CHECK_FALSE(run_until([this] { return !is_ready_by_metric(); }, 30s));
    CHECK_THAT(expect_status({}), !mentions("abort"));
  }
  run_for(4min);
  mirror = start_mirror(*this, forth);
  run_for(30s);
  CHECK_THAT(expect_status({"open_transaction"}), mentions("over 5 minutes"));
  CHECK_FALSE(is_ready_by_metric());
}

TEST_CASE_METHOD(InWaves, "a wave beside an open transaction leaves the rest Ready, unless output can wait behind it") {
  start();
  Pipeline::hang(*this, a, "invoices");
  const bool has_output = GENERATE(false, true);
  fill(a, orders, 1);
  if (has_output) fill(a, invoices, 1);
  a.commit("billing", orders, a.log_end(orders));
  CHECK(has_words(expect(0, Verb::promote, wave("orders")), "invoices: the final group offsets") == has_output);
  CHECK(b.committed("billing", orders) == 12);
  expect_status(has_output ? Codes{"overtaken"} : Codes{});
  CHECK(is_ready_by_metric() != has_output);
  if (GENERATE(false, true)) restart_without("orders");
  a.stop();
  const auto text = expect(has_output ? 1 : 0, Verb::failover, wave("invoices"));
  CHECK(has_words(text, "orders,0,11 ") == has_output);
}

TEST_CASE_METHOD(InWaves, "a group that has moved before a topic was overtaken needs no rewind") {
  forth.config.offset_hold = 5s;
  const TopicPartition clicks{"clicks", 0};
  a.create_topic(clicks.topic, 1, 1);
  fill(a, clicks, 10);
  a.commit("counting", clicks, 3);
  start();
  expect(0, Verb::promote, wave("clicks"));
  const bool is_tested = GENERATE(false, true);
  if (is_tested)
    expect(0, Verb::forced_failover, wave("invoices"));
  else
    Pipeline::hang(*this, a, "invoices");
  process();
  await_sync();
  a.stop();
  CHECK_THAT(expect(1, Verb::forced_failover, forth),
             mentions(is_tested ? "orders,0,0 " : "orders,0,11 ") && !mentions("--group=counting"));
}

TEST_CASE_METHOD(InWaves, "another mirror's overtaken topic changes neither the verdict nor the rewind") {
  const TopicPartition clicks{"clicks", 0};
  a.create_topic(clicks.topic, 1, 1);
  a.create_topic("counts", 1, 1);
  fill(a, clicks, 10);
  a.commit("counting", clicks, 3);
  forth.config.offset_hold = 5s;
  auto other = wave("c.*");
  if (GENERATE(false, true)) other.config.group = "other";
  const auto second = start_mirror(*this, other);
  forth.config.topics = {"orders", "invoices"};
  start();
  a.produce_in_transaction("User:admin", "counter", {"counts", 0}, {{clock.timestamp(), "k", "v"}});
  a.commit("counting", clicks, 10);
  REQUIRE(run_until([&] { return b.committed("counting", clicks) == 10; }));
  process();
  await_sync();
  SECTION("only the other mirror has a gap") {
    a.stop();
    expect(0, Verb::failover, forth);
    CHECK_THAT(expect(1, Verb::failover, wave(".*")), mentions("clicks,0,3 ") && !mentions("--group=billing"));
  }
  SECTION("both have one") {
    Pipeline::hang(*this, a, "invoices");
    process();
    await_sync();
    a.stop();
    CHECK_THAT(expect(1, Verb::failover, forth), mentions("orders,0,12 ") && !mentions("--group=counting"));
    CHECK_THAT(expect(1, Verb::failover, other), mentions("clicks,0,3 "));
  }
}

TEST_CASE_METHOD(InWaves, "a promotion does not move a group past output that a promoted topic lacks") {
  start();
  expect(0, GENERATE(Verb::forced_failover, Verb::release), wave("invoices"));
  if (GENERATE(false, true)) mirror.reset();
  process();
  run_for(10s);
  CHECK_THAT(expect(1, Verb::promote, wave("orders")), mentions("lacks records of invoices"));
  CHECK(state(b, "orders") == State::mirroring);
  CHECK(a.accepts_writes(app, orders));
  restart_without("invoices");
  expect(0, Verb::promote, wave("orders"));
}

TEST_CASE_METHOD(InWaves, "a promotion does not move a group past output that the mirror cannot copy") {
  SECTION("refused") {
    b.create_topic(invoices.topic, 2, 1);
    mirror = start_mirror(*this, forth);
  }
  SECTION("recreated") {
    start();
    a.delete_topic(invoices.topic);
    a.create_topic(invoices.topic, 1, 1);
  }
  process();
  run_for(1min);
  CHECK_THAT(expect(1, Verb::promote, wave("orders")), mentions("lacks records of invoices"));
  CHECK(state(b, "orders") == State::mirroring);
}

TEST_CASE_METHOD(InWaves, "a discarded failover test counts until its new copy has caught up") {
  start();
  expect(0, Verb::forced_failover, wave("invoices"));
  Pipeline::hang(*this, a, "invoices");
  process();
  await_sync();
  mirror = start_mirror(*this, forth);
  run_for(GENERATE(range(0, 8)) * 500ms);
  b.delete_topic(invoices.topic);
  expect(0, Verb::cancel, wave("invoices"));
  run_for(1min);
  REQUIRE(state(b, "invoices") == State::mirroring);
  a.stop();
  for (int run = 0; run < 2; ++run) CHECK_THAT(expect(1, Verb::failover, wave("orders")), mentions("orders,0,0 "));
}

TEST_CASE_METHOD(InWaves, "the gap of a deselected topic does not return when its copy is deleted") {
  overtake();
  forth.config.topics = {"orders"};
  restart_without("nothing");
  b.delete_topic(invoices.topic);
  run_for(5min);
  a.stop();
  expect(0, Verb::failover, wave(".*"));
}

TEST_CASE_METHOD(InWaves, "the copy of a mirror that was removed is named with its age") {
  auto other = start_mirror(*this, wave("invoices"));
  forth.config.topics = {"orders"};
  start();
  other.reset();
  run_for(2h);
  a.stop();
  CHECK_THAT(expect(1, Verb::failover, wave(".*")), mentions("invoices: no running mirror") && mentions("(2.0 h ago)"));
}

TEST_CASE_METHOD(InWaves, "a promotion without a fence closes the gaps of its topics") {
  overtake();
  mirror.reset();
  Pipeline::resume(a);
  expect(0, Verb::promote_unfenced, wave("invoices"));
  a.stop();
  expect(0, Verb::failover, wave("orders"));
}

TEST_CASE("waves in any order skip no input in silence") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    World world(seed);
    const auto result = world.play([&] {
      Drill drill(world, world.add(named("a")), world.add(named("b")));
      move_in_waves(drill);
    });
    INFO("seed " << seed << ": " << result.violation);
    CHECK(result.violation.empty());
  }
}

}  // namespace standby
