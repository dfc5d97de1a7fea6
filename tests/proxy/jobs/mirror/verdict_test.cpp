// Ready, the metric and the exit codes agree, and only a copy is written to.
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

// On a topic record as release 0.5 writes it.
void start_upgraded_mirror(Pair& pair) {
  pair.mirror.reset();
  auto earlier = pair.record(pair.b, "orders").value();
  earlier.first_ends.clear();
  REQUIRE(pair.b.produce(mirror_user, {proxy::records_topic_name, 0},
                         {{pair.clock.timestamp(), "orders", serialize(earlier)}}));
  pair.run_for(5s);
  pair.mirror = start_mirror(pair, pair.forth);
}

}  // namespace

TEST_CASE_METHOD(Pair, "after a promotion, a pattern copies into a recreated former source, or nothing passes") {
  create_orders();
  REQUIRE(copy_once(forth) == 0);
  expect(0, Verb::forced_failover, forth);
  b.create_topic("other", 1, 1);
  const bool is_recreated = GENERATE(true, false);
  if (is_recreated) a.delete_topic("orders");
  if (is_recreated) a.create_topic("orders", 1, 1);
  fill(b, orders, 90);
  CHECK(copy_once(back) == (is_recreated ? 0 : 1));
  CHECK(a.read(orders).size() == (is_recreated ? 100 : 10));
  CHECK(status(back).is_ready() == is_recreated);
  b.stop();
  expect(is_recreated ? 0 : 1, Verb::forced_failover, back);
}

TEST_CASE_METHOD(Pair, "a first copy that is not finished is not Ready, and fails a failover") {
  create_orders();
  fill(a, orders, 3000, {}, 5000);
  network.latency_min = network.latency_max = 100ms;
  mirror = start_mirror(*this, forth);
  REQUIRE(run_until([&] { return b.has_topic("orders") && b.log_end(orders) > 0; }));
  const bool is_upgrade = GENERATE(false, true);
  if (is_upgrade) {
    start_upgraded_mirror(*this);
    REQUIRE(run_until([&, end = b.log_end(orders)] { return b.log_end(orders) > end; }));
  }
  Metrics metrics;
  mirror->add_metrics(metrics);
  CHECK(metrics.sum("mirror_failover_ready") == 0);
  mirror.reset();
  CHECK(status(forth).reasons.contains("incomplete_copy"));
  a.stop();
  CHECK_THAT(expect(1, Verb::failover, forth), mentions("first copy is not finished") && mentions("exit with 1"));
  CHECK(state(b, "orders") == State::promoted);
}

TEST_CASE_METHOD(Pair, "a failover fails for an unfinished first copy however it comes to its end") {
  create_orders();
  const bool is_finished = GENERATE(false, true);
  if (!is_finished)
    REQUIRE(a.produce_in_transaction("User:admin", "pay", orders, {{clock.timestamp(), "key", "value"}}));
  fill(a, orders, 10);
  copy_once(forth);
  a.stop();
  int code = is_finished ? 0 : 1;
  SECTION("the first run is killed") {
    interrupt(Verb::failover, forth, [&] { return state(b, "orders") == State::committed; });
  }
  SECTION("it is repeated after applications have written") {
    expect(code, Verb::failover, forth);
    fill(b, orders, 100);
  }
  SECTION("applications have written before the first run") {
    fill(b, orders, 100);
    code = 1;  // for their records
  }
  const auto output = expect(code, Verb::failover, forth);
  CHECK((!output.contains("first copy is not finished")) == is_finished);
  CHECK(state(b, "orders") == State::promoted);
}

TEST_CASE_METHOD(Pair, "a repeated failover still fails for the unfinished first copy of an adopted topic") {
  create_orders();
  b.create_topic("orders", 1, 1);
  REQUIRE(copy_once(forth) == 0);
  b.delete_topic(proxy::records_topic_name);
  REQUIRE(a.produce_in_transaction("User:admin", "pay", orders, {{clock.timestamp(), "key", "value"}}));
  fill(a, orders, 10);
  copy_once(forth);
  REQUIRE(record(b, "orders").value().is_adopted);
  a.stop();
  CHECK_THAT(expect(1, Verb::failover, forth), mentions("first copy is not finished"));
  fill(b, orders, 100);
  CHECK_THAT(expect(1, Verb::failover, forth), mentions("first copy is not finished"));
}

TEST_CASE_METHOD(Pair, "a former source that is the whole copy of a third cluster fails over with success") {
  create_orders();
  auto& c = add(named("c"));
  const auto move_along = [&](const Route& path) {
    REQUIRE(copy_once(path) == 0);
    expect(0, Verb::promote, path);
  };
  move_along(forth);
  fill(b, orders, 10);
  expect(0, Verb::reverse, back);
  move_along(back);
  expect(0, Verb::reverse, forth);
  move_along(route(a, c));
  REQUIRE(copy_once(route(c, b)) == 0);
  REQUIRE(record(b, "orders").value().is_adopted);
  c.stop();
  for (int repetition = 0; repetition < 2; ++repetition) expect(0, Verb::failover, route(c, b));
}

TEST_CASE_METHOD(Pair, "an upgraded first copy that waits for a transaction is not Ready") {
  a.create_topic("orders", 1, 1);
  REQUIRE(a.produce_in_transaction("User:admin", "pay", orders, {{clock.timestamp(), "key", "value"}}));
  fill(a, orders, 10);
  copy_once(forth);
  start_upgraded_mirror(*this);
  run_for(10s);
  expect_status({"incomplete_copy"});
}

TEST_CASE_METHOD(Pair, "a group before a late start keeps each standby of a chain from being Ready") {
  create_orders();
  fill(a, orders, 90);
  a.commit("slow", orders, 10);
  forth.config.start.kind = config::Start::Kind::latest;
  auto &c = add(named("c")), &d = add(named("d"));
  std::vector<std::unique_ptr<MirrorProcess>> mirrors;
  for (const auto& path : {forth, route(b, c), route(c, d)}) {
    mirrors.push_back(start_mirror(*this, path));
    run_for(1min);
    CHECK(status(path).reasons == Codes{"group_before_start"});
    Metrics metrics;
    mirrors.back()->add_metrics(metrics);
    CHECK(metrics.sum("mirror_failover_ready") == 0);
  }
  a.commit("slow", orders, 100);
  run_for(30s);
  CHECK(status(route(c, d)).is_ready());
}

TEST_CASE_METHOD(Pair, "a group that is ahead only by deleted records is Ready") {
  create_orders();
  a.commit("billing", orders, 2);
  start();
  b.commit("billing", orders, 4);
  expect_status({"group_ahead"});
  a.delete_records(orders, 4);
  expect_status({});
}

TEST_CASE_METHOD(Pair, "a forgotten mirror does not bring back a live topic that was deleted") {
  create_orders();
  forth.config.topics = {"orders"};
  start();
  expect(0, Verb::forced_failover, forth);
  fill(a, orders, 5);
  expect(0, Verb::recopy, back);
  b.delete_topic("orders");
  run_for(3min);
  CHECK_FALSE(b.has_topic("orders"));
}

TEST_CASE_METHOD(Pair, "a topic that has been written to does not become a copy, also not in its empty partitions") {
  create_orders({{"retention.ms", "3600000"}}, 2);
  a.delete_records(orders, 8);
  fill(a, {"orders", 1}, 10);
  b.create_topic("orders", 2, 1);
  fill(b, orders, 5);
  if (GENERATE(true, false)) b.delete_records(orders, 5);
  CHECK(copy_once(forth) == 1);
  CHECK(b.log_end(orders) + b.log_end({"orders", 1}) == 5);
  CHECK(b.topic_config("orders").overrides.empty());
  CHECK(status(forth).reasons.contains("diverged"));
  CHECK(dry_run(forth).exit_code == 3);
}

TEST_CASE_METHOD(Pair, "a written topic does not become a copy when its records expire beside a running mirror") {
  create_orders({{"retention.ms", "3600000"}});
  a.delete_records(orders, 8);
  b.create_topic("orders", 1, 1);
  fill(b, orders, 5);
  mirror = start_mirror(*this, forth);
  const std::string moment = GENERATE(as<std::string>(), "stay as they are", "stopped orders-0");
  REQUIRE(run_until([&] { return has_logged(moment); }, 1min));
  b.delete_records(orders, 5);
  run_for(5min);
  CHECK(has_logged("never was a copy"));
  CHECK(b.log_end(orders) == 5);
  CHECK(b.topic_config("orders").overrides.empty());
}

TEST_CASE_METHOD(Pair, "a written topic that has only aborted records left does not become a copy") {
  create_orders({{"retention.ms", "3600000"}});
  a.append_aborted(orders, 3);
  fill(a, orders, 10);
  if (GENERATE(false, true)) a.delete_records(orders, 20);  // otherwise the logs overlap, and do not differ
  b.create_topic("orders", 1, 1);
  fill(b, orders, 10);
  b.append_aborted(orders, 3);
  b.delete_records(orders, GENERATE(10, 13));
  const auto end = b.log_end(orders);
  CHECK(copy_once(forth) == 1);
  CHECK(b.topic_config("orders").overrides.empty());
  CHECK(b.log_end(orders) == end);
  CHECK_FALSE(status(forth).is_ready());
}

}  // namespace standby
