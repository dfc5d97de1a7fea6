// Copies that begin without the source's history.
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

// A has 20 records, and B the last ten.
void start_late(Pair& pair) {
  pair.create_orders();
  pair.forth.config.start.kind = pair.back.config.start.kind = config::Start::Kind::latest;
  REQUIRE(pair.copy_once(pair.forth) == 0);
  pair.fill(pair.a, orders, 10);
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(1min);
  REQUIRE(pair.b.log_start(orders) == 10);
  REQUIRE(pair.b.read(orders).size() == 10);
}

}  // namespace

TEST_CASE("a late copy is ready and verifies, and its record has version 2 until the history is gone") {
  Pair pair;
  start_late(pair);
  CHECK_THAT(pair.expect_status({}), mentions("began late"));
  CHECK(pair.verify(pair.forth) == 0);
  CHECK(pair.mirror->status().total.expired == 0);
  CHECK_FALSE(pair.record(pair.b, "orders").value().start_offsets.empty());
  pair.a.delete_records(orders, 10);
  pair.run_for(2min);
  CHECK(pair.record(pair.b, "orders").value().start_offsets.empty());
}

TEST_CASE("a time starts a copy at a batch, and before the holes that precede it") {
  Pair pair;
  pair.create_orders();
  pair.a.append_aborted(orders, 5);
  pair.run_for(1min);
  pair.forth.config.start = {config::Start::Kind::time, pair.clock.timestamp()};
  pair.fill(pair.a, orders, 10);
  CHECK_THAT(pair.dry_run(pair.forth).text(), mentions("begins late"));
  REQUIRE(pair.copy_once(pair.forth) == 0);
  CHECK(pair.b.log_start(orders) == 10);
  CHECK(pair.b.read(orders).size() == 10);
}

TEST_CASE("a start in the future fails the dry run, and creates no topic") {
  Pair pair;
  pair.create_orders();
  pair.forth.config.start = {config::Start::Kind::time, pair.clock.timestamp() + 86'400'000};
  const auto findings = pair.dry_run(pair.forth);
  CHECK_THAT(findings.text(), mentions("in the future"));
  CHECK(pair.copy_once(pair.forth) != 0);
  CHECK_FALSE(pair.b.has_topic("orders"));
}

TEST_CASE("the first source of a chain keeps the history that a late start in the middle has left out") {
  Pair pair;
  auto& c = pair.add(named("c"));
  pair.create_orders();
  auto first = route(pair.a, c);
  first.config.start.kind = config::Start::Kind::latest;
  REQUIRE(pair.copy_once(first) == 0);
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.copy_once(first) == 0);
  REQUIRE(pair.copy_once(route(c, pair.b)) == 0);
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(2min);
  CHECK_THAT(pair.expect_status({}), mentions("began late"));
  pair.expect(0, Verb::promote, pair.forth);
  pair.expect(0, Verb::reverse, pair.back);
  pair.back.config.follow_log_start = true;
  pair.mirror = start_mirror(pair, pair.back);
  pair.run_for(2min);
  CHECK(pair.a.read(orders).size() == 20);
}

TEST_CASE("status says that a late copy lacks keys once its source is compacted") {
  Pair pair;
  start_late(pair);
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact,delete"}}});
  CHECK_THAT(pair.status(pair.forth).text, mentions("lacks keys"));
}

TEST_CASE("compacted topics and those that appear later keep their history") {
  Pair pair;
  pair.create_orders({{"cleanup.policy", "compact"}});
  pair.forth.config.start.kind = config::Start::Kind::latest;
  pair.start();
  pair.a.create_topic("later", 1, 1);
  pair.fill(pair.a, {"later", 0}, 10);
  CHECK(pair.has_copy(pair.a, pair.b, "later"));
}

TEST_CASE("a group before the late start blocks a promotion until it has caught up") {
  Pair pair;
  start_late(pair);
  pair.a.commit("billing", orders, 5);
  pair.run_for(10s);
  pair.expect_status({"group_before_start"});
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("would skip"));
  pair.a.commit("billing", orders, 10);
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("the old source keeps its history through a failback and the next reversal") {
  Pair pair;
  start_late(pair);
  pair.expect(0, Verb::promote, pair.forth);
  pair.expect(0, Verb::reverse, pair.back);
  pair.back.config.follow_log_start = true;
  pair.mirror = start_mirror(pair, pair.back);
  pair.run_for(2min);
  CHECK(pair.a.read(orders).size() == 20);
  SECTION("there and back") {
    pair.expect(0, Verb::promote, pair.back);
    pair.expect(0, Verb::reverse, pair.forth);
    pair.mirror = start_mirror(pair, pair.forth);
    pair.run_for(1min);
    pair.expect_status({});
    CHECK(pair.a.read(orders).size() == 20);
  }
  SECTION("until later records are deleted") {
    pair.b.delete_records(orders, 15);
    pair.run_for(1min);
    CHECK(pair.a.log_start(orders) == 15);
  }
}

TEST_CASE_METHOD(Pair, "a marker that a late start has left is no divergence, there and back") {
  create_orders();
  forth.config.start.kind = config::Start::Kind::latest;
  b.set_members("readers", {{"one", "/127.0.0.1", std::set<std::string>{"orders"}}});
  REQUIRE(copy_once(forth) == 0);
  b.set_members("readers", {});
  REQUIRE(b.log_start(orders) < 10);
  for (const auto& [there, home] : {std::pair(forth, back), std::pair(back, forth)}) {
    expect(0, Verb::promote, there);
    expect(0, Verb::reverse, home);
    CHECK(copy_once(home) == 0);
    CHECK(verify(home) == 0);
  }
  CHECK(a.read(orders).size() == 10);
}

TEST_CASE_METHOD(Pair, "a copy keeps its history when its new source, which began late, deletes a record") {
  auto& c = add(named("c"));
  start_late(*this);
  REQUIRE(copy_once(route(a, c)) == 0);
  expect(0, Verb::promote, forth);
  mirror = start_mirror(*this, route(b, c));
  run_for(1min);
  b.delete_records(orders, 11);
  run_for(1min);
  CHECK(c.read(orders).size() == 20);
  CHECK(has_logged("or from another source"));
}

TEST_CASE_METHOD(Pair, "the old source keeps its history after the late copy has been the copy of a third cluster") {
  auto& c = add(named("c"));
  start_late(*this);
  mirror.reset();
  expect(0, Verb::promote, forth);
  expect(0, Verb::reverse, back);
  REQUIRE(copy_once(route(b, c)) == 0);
  expect(0, Verb::forced_failover, accepting(back, "may_skip"));  // no mirror has reported yet
  expect(0, Verb::forced_failover, route(b, c));
  expect(0, Verb::reverse, route(c, b));
  copy_once(forth);  // a forgotten mirror takes it over
  run(Verb::forced_failover, forth);
  REQUIRE(state(b, "orders") == State::promoted);
  expect(0, Verb::reverse, back);
  back.config.follow_log_start = true;
  mirror = start_mirror(*this, back);
  run_for(2min);
  CHECK(a.read(orders).size() == 20);
}

TEST_CASE("a recopy refuses to delete the history, and copies everything once that is gone") {
  Pair pair;
  start_late(pair);
  pair.expect(0, Verb::forced_failover, pair.forth);
  pair.fill(pair.a, orders, 1);
  CHECK_THAT(pair.expect(3, Verb::recopy, pair.back), mentions("offset 10 of orders-0"));
  CHECK(pair.a.read(orders).size() == 21);
  pair.a.delete_records(orders, 10);
  pair.expect(0, Verb::recopy, pair.back);
  CHECK(pair.a.read(orders) == pair.b.read(orders));
}

TEST_CASE("a whole copy keeps the last history when a late one becomes its source") {
  Pair pair;
  auto &c = pair.add(named("c")), &d = pair.add(named("d"));
  pair.create_orders();
  pair.forth.config.start.kind = config::Start::Kind::latest;
  REQUIRE(pair.copy_once(pair.forth) == 0);
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.copy_once(pair.forth) == 0);
  REQUIRE(pair.copy_once(route(pair.a, c)) == 0);
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.copy_once(pair.forth) == 0);
  auto onward = route(pair.b, c);
  if (GENERATE(false, true)) {
    REQUIRE(pair.copy_once(route(pair.b, d)) == 0);
    onward = route(d, c);
  }
  pair.a.stop();
  pair.expect(0, Verb::failover, pair.forth);
  onward.config.follow_log_start = true;
  pair.mirror = start_mirror(pair, onward);
  pair.run_for(3min);
  CHECK(c.log_start(orders) == 0);
  CHECK(has_all_records(*onward.from, c, "orders"));
  CHECK_THAT(pair.status(onward).text, !mentions("delete it at the destination"));
}

TEST_CASE("a copy that ends before its new source begins is not taken over, so no release can empty it") {
  Pair pair;
  auto& c = pair.add(named("c"));
  pair.create_orders();
  REQUIRE(pair.copy_once(route(pair.a, c)) == 0);
  pair.fill(pair.a, orders, 10);
  pair.forth.config.start.kind = config::Start::Kind::latest;
  REQUIRE(pair.copy_once(pair.forth) == 0);
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.copy_once(pair.forth) == 0);
  auto onward = route(pair.b, c);
  onward.config.follow_log_start = true;
  pair.mirror = start_mirror(pair, onward);
  pair.run_for(3min);
  CHECK(c.read(orders).size() == 10);
  CHECK(pair.record(c, "orders").value().source_cluster_id == "a");
  CHECK(pair.has_logged("Only if nobody needs them"));
}

TEST_CASE("a failover sets a group that is before a late copy to its start, and verify does not call it in sync") {
  Pair pair;
  start_late(pair);
  pair.a.commit("billing", orders, 3);
  pair.a.commit("search", orders, 15);
  pair.run_for(10s);
  CHECK(pair.verify(pair.forth) != 0);
  pair.a.stop();
  const auto text = pair.expect(1, Verb::failover, pair.forth);
  CHECK_THAT(text, mentions("group billing is at offset 3 of orders-0, and resumes at 10") && !mentions("search"));
  CHECK_THAT(text, !mentions("delete"));
  CHECK((pair.b.committed("billing", orders) == 10 && pair.b.committed("search", orders) == 15));
}

TEST_CASE("a deleted copy with the start latest is made again from where it began") {
  Pair pair;
  start_late(pair);
  pair.b.delete_topic("orders");
  pair.run_for(2min);
  CHECK(pair.b.read(orders).size() == 10);
}

TEST_CASE("status does not advise deleting a copy that has the only history") {
  Pair pair;
  start_late(pair);
  pair.expect(0, Verb::promote, pair.forth);
  pair.expect(0, Verb::reverse, pair.back);
  pair.mirror = start_mirror(pair, pair.back);
  pair.run_for(1min);
  CHECK_FALSE(proxy::recopy_advice({.follows_log_start = true, .history_ends = {10}}).starts_with("To copy"));
  CHECK(pair.record(pair.a, "orders").value().history_ends == std::vector<std::int64_t>{10});
  CHECK_THAT(pair.status(pair.back).text, !mentions("delete it at the destination"));
}

}  // namespace standby
