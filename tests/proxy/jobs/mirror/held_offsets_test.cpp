// A group's offset reaches the standby only after all that was written before its commit.
#include "tests/proxy/jobs/mirror/pipeline.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

const TopicPartition pipe_in{"pipe-in", 0}, pipe_mid{"pipe-mid", 0};

struct Piped : Pair {
  Pipeline pipeline{*this, a};

  void start_all() {
    start();
    pipeline.run_at(a);
    run_for(20s);
  }

  // Returns what `failover` prints.
  std::string lose_source(int exit_code = 0) {
    pipeline.stop();
    a.stop();
    return expect(exit_code, Verb::failover, forth);
  }
};

// The group `billing` reads `orders`, and writes to `output`.
struct Billing : Pair {
  Billing() : Pair({.transaction_timeout = 1h}) {
    create_orders();
    a.create_topic("output", 2, 1);
  }
  void hold(std::int64_t offset = 10) {
    Pipeline::hang(*this, a, "output");
    a.commit("billing", orders, offset);
  }
  std::int64_t synced() const { return b.committed("billing", orders); }
  bool is_ready_by_metric() const {
    Metrics metrics;
    mirror->add_metrics(metrics);
    return metrics.sum("mirror_failover_ready") == 1;
  }

  const TopicPartition output{"output", 1};
};

}  // namespace

TEST_CASE_METHOD(Piped, "a steady pipeline's offsets follow within a round, and a failover skips no input") {
  start_all();
  const auto committed = a.committed(Pipeline::group, pipe_in);
  CHECK(run_until([&] { return b.committed(Pipeline::group, pipe_in) >= committed; }, 4s));
  expect_status({});
  CHECK(mirror->status().offset_holds.empty());
  lose_source();
  CHECK(Pipeline::skipped_inputs(b) == 0);
}

TEST_CASE_METHOD(Piped, "a hung transaction holds the offsets back, and is named with its duration") {
  start_all();
  const auto second = GENERATE(false, true) ? start_mirror(*this, forth) : nullptr;
  Pipeline::hang(*this, a, "pipe-out");
  run_for(16s);
  const auto holds = mirror->status().offset_holds;
  REQUIRE(holds.size() == 1);
  CHECK(to_string(holds[0].partition) == "pipe-out-0");
  CHECK(clock.timestamp() - holds[0].since > 10'000);
  CHECK_THAT(expect_status({}), mentions("pipe-out-0: records in and after") && mentions("would be read again"));
  CHECK_THAT(lose_source(), mentions("groups read at least"));
  CHECK(b.read(pipe_in).back().offset - b.committed(Pipeline::group, pipe_in) > 20);
  CHECK(Pipeline::skipped_inputs(b) == 0);
}

TEST_CASE_METHOD(Piped, "with hold_offsets off, the same failover skips input") {
  forth.config.offset_hold = {};
  start_all();
  Pipeline::hang(*this, a, "pipe-out");
  run_for(16s);
  CHECK_THAT(lose_source(1), mentions("can skip input"));
  CHECK(Pipeline::skipped_inputs(b) > 10);
}

TEST_CASE_METHOD(Piped, "no input is skipped at any moment while a mirror catches up with a purged topic") {
  pipeline.aborted_per_step = GENERATE(0, 300);
  start_all();
  mirror.reset();
  run_for(1min);
  if (GENERATE(false, true)) Pipeline::hang(*this, a, "pipe-out");
  run_for(15s);
  network.latency_min = network.latency_max = 30ms;
  mirror = start_mirror(*this, forth);
  CHECK_FALSE(run_until([&] { return Pipeline::skipped_inputs(b) > 0; }, 40s));
  Pipeline::resume(a);
  const auto committed = a.committed(Pipeline::group, pipe_mid);
  CHECK_FALSE(run_until([&] { return Pipeline::skipped_inputs(b) > 0; }, 90s));
  CHECK(b.committed(Pipeline::group, pipe_mid) >= committed);
}

TEST_CASE("a topic that is recreated while it holds offsets lets them go once it is copied again") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("scratch", 1, 1);
  pair.fill(pair.a, {"scratch", 0}, 10);
  pair.start();
  pair.a.produce_in_transaction("User:admin", "open", {"scratch", 0}, {{pair.clock.timestamp(), "k", "v"}});
  pair.a.commit("billing", orders, 10);
  pair.run_for(10s);
  REQUIRE(pair.b.committed("billing", orders) < 10);
  pair.a.delete_topic("scratch");
  pair.a.create_topic("scratch", 1, 1);
  pair.fill(pair.a, {"scratch", 0}, 10);
  pair.b.delete_topic("scratch");
  CHECK(pair.run_until([&] { return pair.b.committed("billing", orders) == 10; }, 2min));
}

TEST_CASE_METHOD(Billing, "a group whose first offset is held back gets none, is named, and fails --once") {
  REQUIRE(copy_once(forth) == 0);  // an unfinished first copy would fail the failover as well
  hold();
  CHECK(copy_once(forth) == 1);
  CHECK(has_logged("no offset at the destination: billing"));
  if (GENERATE(false, true)) start();
  CHECK(synced() == -1);
  CHECK_THAT(status(forth).text, mentions("billing: the group has no offset"));
  SECTION("a failover") {
    a.stop();
    CHECK_THAT(expect(1, Verb::failover, forth), mentions("billing: the group has no offset"));
    CHECK(b.accepts_writes(app, orders));
    expect(1, Verb::failover, forth);
    b.commit("billing", orders, 0);
    expect(0, Verb::failover, forth);
  }
  SECTION("the end of the hold") {
    Pipeline::resume(a);
    run_for(10s);
    CHECK(copy_once(forth) == 0);
    CHECK(synced() == 10);
  }
}

TEST_CASE_METHOD(Billing, "with a limit, a partition that cannot advance is recorded, and then overtaken") {
  forth.config.offset_hold = 20min;
  start();
  const auto second = GENERATE(false, true) ? start_mirror(*this, forth) : nullptr;
  const bool is_source_lost = GENERATE(false, true);
  run_for(5s);
  SECTION("diverged") {
    fill(b, output, 10);
  }
  SECTION("recreated") {
    a.delete_topic("output");
    a.create_topic("output", 2, 1);
  }
  SECTION("refused") {
    b.add_partitions("output", 3);
    run_for(40s);
  }
  fill(a, output, 20);
  a.commit("billing", orders, 10);
  REQUIRE(run_until([&] { return synced() == 10; }, 30s));
  if (is_source_lost) {
    a.stop();
    CHECK_THAT(expect(1, Verb::failover, forth), mentions("output: group offsets have overtaken"));
    return;
  }
  CHECK(status(forth).reasons.contains("overtaken"));
  b.delete_topic("output");
  run_for(1min);
  expect_status({});
  CHECK(is_ready_by_metric());
}

TEST_CASE("with a limit, a partition that is offline in either cluster holds nobody") {
  Pair pair({.brokers = 3, .default_replication_factor = 3}, {.brokers = 3, .default_replication_factor = 3});
  const TopicPartition lonely{"lonely", 0};
  pair.create_orders({}, 1, 3);
  for (auto* cluster : {&pair.a, &pair.b}) cluster->create_topic(lonely.topic, 1, 1);
  pair.forth.config.offset_hold = 20min;
  pair.start();
  auto& cluster = GENERATE(false, true) ? pair.a : pair.b;
  pair.fill(pair.a, lonely, 10);
  cluster.stop_broker(cluster.leader(lonely));
  pair.a.commit("billing", orders, 10);
  CHECK(pair.run_until([&] { return pair.b.committed("billing", orders) == 10; }, 30s));
  CHECK(pair.mirror->status().overtaken_topics == Codes{"lonely"});
}

TEST_CASE_METHOD(Billing, "any other partition holds up to the limit, and again once it has caught up") {
  const bool is_bounded = GENERATE(true, false);
  if (is_bounded) forth.config.offset_hold = 20min;
  start();
  hold();
  run_for(19min);
  CHECK(synced() == -1);
  run_for(70s);
  REQUIRE(synced() == (is_bounded ? 10 : -1));
  if (!is_bounded) return;
  fill(a, orders, 20);
  a.commit("billing", orders, 20);
  CHECK(run_until([&] { return synced() == 20; }, 10s));
  CHECK_FALSE(is_ready_by_metric());
  mirror.reset();
  CHECK(status(forth).reasons.contains("overtaken"));
  Pipeline::resume(a);
  start();
  run_for(30s);
  expect_status({});
  hold(30);
  run_for(5min);
  CHECK(synced() == 20);
}

TEST_CASE_METHOD(
    Billing,
    "an overtaken topic is named down a chain, for its mirror's other topics, and when a failover is repeated") {
  forth.config.offset_hold = 5s;
  start();
  auto onward = route(b, add(named("c")));
  const auto second = start_mirror(*this, onward);
  hold();
  REQUIRE(run_until([&] { return onward.to->committed("billing", orders) == 10; }));
  b.stop();
  if (GENERATE(false, true)) onward.config.topics = {"orders"};
  for (int run = 0; run < 2; ++run)
    CHECK_THAT(expect(1, Verb::failover, onward), mentions("output: group offsets have overtaken"));
}

TEST_CASE_METHOD(Billing, "an overtaken topic that keeps lagging by less than the limit holds again") {
  forth.config.offset_hold = 1min;
  start();
  hold();
  REQUIRE(run_until([&] { return synced() == 10; }));
  Pipeline::resume(a);
  for (int step = 0; step < 20; ++step) {  // transactions of 20 s that overlap
    const auto id = "slow-" + std::to_string(step % 2);
    if (step >= 2) a.end_transaction(id, true);
    a.produce_in_transaction("User:admin", id, {"output", 0}, {{clock.timestamp(), "k", "v"}});
    fill(a, orders, 1);
    a.commit("billing", orders, a.log_end(orders));
    run_for(10s);
  }
  CHECK(mirror->status().overtaken_topics.empty());
}

TEST_CASE_METHOD(Billing, "a failover names a topic that offsets have overtaken since its plan") {
  forth.config.offset_hold = 20s;
  a.commit("billing", orders, 5);
  start();
  hold();
  const auto command = start_command(*this, Verb::forced_failover, forth);
  command->faults->decide = [this](const config::HostPort&, std::string_view api) {
    return api == "Produce" && synced() < 10 ? memory::Fault::unreachable : memory::Fault::none;
  };
  REQUIRE(run_until([&] { return has_logged("ending the mirroring"); }));
  REQUIRE(synced() == 5);
  REQUIRE(run_until([&] { return command->outcome().has_value(); }));
  CHECK_THAT(command->outcome()->error, mentions("output: group offsets have overtaken"));
}

TEST_CASE_METHOD(Billing, "without the progress reports, a failover does not say that the offsets were held") {
  forth.config.offset_hold = 20s;
  start();
  hold();
  REQUIRE(run_until([&] { return synced() == 10; }));
  mirror.reset();
  a.stop();
  b.delete_topic("__mirrorpid_progress");
  CHECK_THAT(expect(1, Verb::failover, forth), mentions("unknown whether group offsets") && !mentions("groups resume"));
}

TEST_CASE_METHOD(Billing, "a repeated failover reports the same lag and the same repeated input") {
  a.commit("billing", orders, 5);
  start();
  hold();
  run_for(30s);
  const auto lag = a.log_end({"output", 0});
  REQUIRE(lag > 0);
  a.stop();
  for (int round = 0; round < 2; ++round) {
    const auto outcome = run(Verb::failover, forth);
    CHECK(outcome.report.topics.at("output").partitions.at(0).lag == lag);
    CHECK_THAT(outcome.text(), mentions("at least 5 offsets again"));
    fill(b, {"output", 0}, 10);
  }
}

TEST_CASE_METHOD(Billing, "a promotion retries a held deletion, so that the failback needs no recopy") {
  a.alter_config("orders", {{{"retention.ms", "-1"}}});
  REQUIRE(copy_once(forth) == 0);
  REQUIRE(a.produce_in_transaction("User:admin", "pay", output, {{clock.timestamp(), "key", "value"}}));
  a.delete_records(orders, 5);
  const auto command = start_command(*this, Verb::promote, forth);
  command->faults->decide = [this](const config::HostPort&, std::string_view api) {
    const bool fails = api == "DeleteRecords" && !has_logged("waiting: log start");
    return fails ? memory::Fault::lose_request : memory::Fault::none;
  };
  REQUIRE(run_until([&] { return has_logged("waiting for the copies to catch up"); }));
  REQUIRE(b.log_start(orders) == 0);
  a.end_transaction("pay", true);
  REQUIRE(run_until([&] { return command->outcome().has_value(); }));
  REQUIRE(command->outcome()->exit_code == 0);
  CHECK(has_logged("waiting: log start"));
  CHECK(b.log_start(orders) == 5);
  expect(0, Verb::reverse, back);
}

TEST_CASE_METHOD(Billing, "a limit that expires after the source is lost has overtaken nothing") {
  forth.config.offset_hold = 20s;
  a.commit("billing", orders, 5);
  start();
  hold();
  run_for(10s);
  a.stop();
  run_for(2min);
  expect(0, Verb::failover, forth);
}

TEST_CASE_METHOD(Billing, "what offsets have overtaken with hold_offsets off is named once it is on") {
  forth.config.offset_hold = {};
  start();
  hold();
  run_for(10s);
  forth.config.offset_hold = 20min;
  start();
  run_for(20s);
  expect_status({"overtaken"});
}

TEST_CASE_METHOD(Billing, "a promotion that times out leaves the offsets held") {
  a.commit("billing", orders, 5);
  start();
  hold();
  expect(1, Verb::promote, forth);
  a.stop();
  CHECK_THAT(expect(0, Verb::failover, forth), !mentions("hold_offsets"));
  CHECK(synced() == 5);
}

TEST_CASE_METHOD(Billing, "after a failover in a hold, the former source's group goes back to the held offset") {
  a.commit("billing", orders, 5);
  start();
  hold();
  expect(0, Verb::forced_failover, forth);
  Pipeline::resume(a);
  expect(0, Verb::recopy, back);
  mirror = start_mirror(*this, back);
  run_for(30s);
  CHECK(a.committed("billing", orders) == 5);
}

TEST_CASE_METHOD(Billing, "an idle group's offset outlasts a restart in a hold, and the standby's retention") {
  a.commit("billing", orders, 10);
  start();
  hold();
  mirror = start_mirror(*this, forth);
  if (GENERATE(false, true)) run_for(1min);
  b.delete_group("billing");
  run_for(1min);
  CHECK(synced() == 10);
}

TEST_CASE("an offset waits for an output topic that the mirror has not noticed yet") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.a.create_topic("output", 1, 1);
  pair.fill(pair.a, {"output", 0}, 10);
  pair.a.commit("billing", orders, 10);
  REQUIRE(pair.run_until([&] { return pair.b.committed("billing", orders) == 10; }));
  CHECK((pair.b.has_topic("output") && has_all_records(pair.a, pair.b, "output")));
}

TEST_CASE("a promotion syncs the offsets exactly, although another topic holds the mirror's back") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("output", 1, 1);
  pair.start();
  Pipeline::hang(pair, pair.a, "output");
  pair.fill(pair.a, {"output", 0}, 1);
  pair.a.commit("billing", orders, 10);
  auto path = pair.forth;
  path.config.topics = {"orders"};
  pair.expect(0, Verb::promote, path);
  CHECK(pair.b.committed("billing", orders) == 10);
  CHECK(pair.status(pair.forth).reasons.contains("overtaken"));
}

TEST_CASE("what a group processes again after a reset waits for its new output") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("output", 1, 1);
  pair.a.commit("billing", orders, 10);
  pair.start();
  Pipeline::hang(pair, pair.a, "output");
  for (const auto offset : {0, 9}) {
    pair.a.commit("billing", orders, offset);
    pair.run_for(10s);
    CHECK(pair.b.committed("billing", orders) == 0);
  }
}

TEST_CASE("a purged topic is copied during a hold, and its deletions wait only for what can advance") {
  Pair pair({.transaction_timeout = 1h});
  pair.create_orders({{"retention.ms", "-1"}});
  pair.a.create_topic("output", 1, 1);
  pair.forth.config.offset_hold = 20min;
  pair.start();
  Pipeline::hang(pair, pair.a, "output");
  pair.a.append_aborted(orders, 30'000);
  pair.a.delete_records(orders, 30'000);
  pair.fill(pair.a, orders, 10);
  CHECK(pair.has_copy(pair.a, pair.b));
  pair.run_for(1min);
  CHECK(pair.b.log_start(orders) == 0);
  pair.fill(pair.b, {"output", 0}, 100);
  CHECK(pair.run_until([&] { return pair.b.log_start(orders) == 30'000; }, 1min));
}

}  // namespace standby
