// Mirrors that meet each other's copies: loops, chains, and copies of another cluster.
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

Route prefixed(Cluster& from, Cluster& to) {
  auto path = route(from, to);
  path.config.topic_prefix = from.id() + ".";
  return path;
}

std::set<std::string> user_topics(const Cluster& cluster) {
  std::set<std::string> names;
  for (const auto& name : cluster.topics())
    if (!name.starts_with("__")) names.insert(name);
  return names;
}

}  // namespace

TEST_CASE("three sites that mirror each other with a pattern settle on a fixed set of topics") {
  World world(GENERATE(range<std::uint64_t>(1, 4)));
  std::vector<Cluster*> sites;
  for (const auto* name : {"a", "b", "c"}) sites.emplace_back(&world.add(named(name)))->create_topic("orders", 1, 1);
  std::vector<std::unique_ptr<MirrorProcess>> mirrors;
  for (auto* from : sites)
    for (auto* to : sites)
      if (from != to) mirrors.push_back(start_mirror(world, prefixed(*from, *to)));
  world.run_for(150s);
  CHECK(user_topics(*sites[0]) == Codes{"orders", "b.orders", "c.orders", "b.c.orders", "c.b.orders"});
  for (const auto* site : sites) CHECK(user_topics(*site).size() == 5);
  CHECK(world.has_logged("copying a topic that is itself a copy"));
  const auto path = prefixed(*sites[0], *sites[1]);
  const auto readiness = world.status(path);
  CHECK(readiness.is_ready());
  CHECK_THAT(readiness.text, mentions("would return there"));
  CHECK(world.verify(path) == 0);
}

TEST_CASE("a copy does not return although its mirror has a group of its own, or has not stored its record yet") {
  Pair pair;
  pair.create_orders();
  auto there = prefixed(pair.a, pair.b);
  there.config.group = "mirrorpid-own";
  pair.mirror = start_mirror(pair, there);
  if (GENERATE(false, true)) {
    while (!pair.b.has_topic("a.orders")) pair.run_for(100us);
    pair.mirror.reset();
    REQUIRE_FALSE(pair.record(pair.b, "a.orders"));
  }
  auto back = prefixed(pair.b, pair.a);
  if (GENERATE(false, true)) back.config.topic_prefix.clear();
  const auto opposite = start_mirror(pair, back);
  pair.run_for(10s);
  if (!pair.mirror) pair.mirror = start_mirror(pair, there);
  pair.run_for(2min);
  CHECK(user_topics(pair.a) == Codes{"orders"});
  CHECK(user_topics(pair.b) == Codes{"a.orders"});
}

TEST_CASE("one of two sites that mirror each other with a pattern fails over, and is reversed with that pattern") {
  Pair pair;
  pair.create_orders();
  pair.b.create_topic("own", 1, 1);
  pair.fill(pair.b, {"own", 0}, 10);
  REQUIRE(pair.copy_once(pair.forth) == 0);
  REQUIRE(pair.copy_once(pair.back) == 0);
  pair.a.stop();
  CHECK_THAT(pair.expect(0, Verb::failover, pair.forth), mentions("own is left out: it is not a copy"));
  pair.a.start();
  pair.expect(0, Verb::reverse, pair.back);
  CHECK(pair.state(pair.a, "orders") == State::mirroring);
  CHECK(pair.b.accepts_writes(app, {"own", 0}));
}

TEST_CASE("a topic that `reverse` has just made a copy does not return to the cluster that it first came from") {
  Pair pair;
  auto& c = pair.add(named("c"));
  pair.create_orders();
  REQUIRE(pair.copy_once(pair.forth) == 0);
  pair.expect(0, Verb::forced_failover, pair.forth);
  REQUIRE(pair.copy_once(route(pair.b, c)) == 0);
  pair.expect(0, Verb::promote, route(pair.b, c));
  pair.expect(0, Verb::reverse, route(c, pair.b));
  pair.mirror = start_mirror(pair, pair.back);
  pair.run_for(1min);
  CHECK(pair.has_logged("would return there"));
  CHECK_FALSE(pair.record(pair.a, "orders"));
}

TEST_CASE("a copy that is named is restored to its source under a prefix") {
  Pair pair;
  pair.create_orders();
  pair.start();
  auto back = prefixed(pair.b, pair.a);
  back.config.topics = {"orders"};
  CHECK(pair.copy_once(back) == 0);
  CHECK(pair.a.read({"b.orders", 0}).size() == 10);
}

TEST_CASE("a copy that began late is refused to another cluster that has deleted as much") {
  Pair pair;
  auto& c = pair.add(named("c"));
  pair.create_orders();
  pair.forth.config.start.kind = config::Start::Kind::latest;
  REQUIRE(pair.copy_once(pair.forth) == 0);
  c.create_topic("orders", 1, 1);
  pair.fill(c, orders, 30);
  c.delete_records(orders, 20);
  CHECK(pair.copy_once(route(c, pair.b)) != 0);
  CHECK(pair.b.log_end(orders) == 10);
}

TEST_CASE("the empty copy of another cluster is refused, and its owner goes on") {
  Pair pair;
  auto& c = pair.add(named("c"));
  pair.a.create_topic("orders", 2, 1);
  c.create_topic("orders", 2, 1);
  pair.fill(c, {"orders", 1}, 3);
  if (GENERATE(false, true)) pair.fill(pair.a, orders, 10);  // only the other partition is empty then
  pair.start();
  CHECK_THAT(pair.dry_run(route(c, pair.b)).text(), mentions("a copy from cluster a"));
  CHECK(pair.copy_once(route(c, pair.b)) != 0);
  CHECK(pair.has_logged("it is the copy of cluster a"));
  CHECK(pair.b.log_end({"orders", 1}) == 0);
  pair.fill(pair.a, {"orders", 1}, 10);
  CHECK(pair.has_copy(pair.a, pair.b));
  CHECK(pair.record(pair.b, "orders").value().source_cluster_id == "a");
}

TEST_CASE("the empty end of a chain is taken over by a mirror from its beginning") {
  Pair pair;
  auto& c = pair.add(named("c"));
  pair.a.create_topic("orders", 1, 1);
  pair.start();
  REQUIRE(pair.copy_once(route(pair.b, c)) == 0);
  pair.fill(pair.a, orders, 10);
  CHECK(pair.copy_once(route(pair.a, c)) == 0);
  CHECK(has_all_records(pair.a, c, "orders"));
}

TEST_CASE("a source that returns with a new id is named, and the remedies lead back to it") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.mirror.reset();
  pair.rebuild(pair.a, "new");
  pair.a.create_topic("orders", 1, 1);
  pair.fill(pair.a, orders, 3);
  CHECK(pair.copy_once(pair.forth) != 0);
  CHECK(pair.has_logged("the source is a new or another cluster"));
  CHECK_FALSE(pair.has_logged("another producer"));

  pair.expect(0, Verb::failover, pair.forth);
  CHECK_THAT(pair.expect(3, Verb::recopy, pair.back), mentions("Only if nobody needs them, delete the topic"));
  pair.a.delete_topic("orders");
  pair.expect(0, Verb::recopy, pair.back);
  CHECK(has_all_records(pair.b, pair.a, "orders"));
}

TEST_CASE("a pattern never writes to the topic that its source descends from") {
  Pair pair;
  auto& c = pair.add(named("c"));
  pair.create_orders({{"retention.ms", "86400000"}});
  pair.start();
  auto back = pair.back;
  SECTION("two sites mirror each other") {}
  SECTION("the copy is promoted") {
    pair.expect(0, Verb::forced_failover, pair.forth);
  }
  SECTION("a copy of the promoted copy") {
    pair.expect(0, Verb::forced_failover, pair.forth);
    REQUIRE(pair.copy_once(route(pair.b, c)) == 0);
    back = route(c, pair.a);
  }
  SECTION("the original is recreated") {
    pair.a.delete_topic("orders");
    pair.a.create_topic("orders", 1, 1);
  }
  const auto settings = pair.a.topic_config("orders").values;
  const auto end = pair.a.log_end(orders);
  back.config.follow_log_start = true;
  CHECK_THAT(pair.dry_run(back).text(), mentions("its copy") || mentions("would return there"));
  const auto opposite = start_mirror(pair, back);
  pair.run_for(1min);
  back.from->delete_records(orders, 5);
  pair.run_for(1min);
  CHECK(
      pair.has_logged(pair.state(*back.from, "orders") == State::promoted ? "has not been made its copy" : "left out"));
  CHECK_FALSE(pair.record(pair.a, "orders"));
  CHECK(pair.a.topic_config("orders").values == settings);
  CHECK((pair.a.log_start(orders) == 0 && pair.a.log_end(orders) == end));
}

TEST_CASE("two topics that are recorded as each other's copies lose no records, until one is released") {
  Pair pair;
  pair.create_orders();
  REQUIRE(pair.copy_once(pair.forth) == 0);
  auto named_back = pair.back;
  named_back.config.topics = {"orders"};
  named_back.config.follow_log_start = true;
  REQUIRE(pair.copy_once(named_back) == 0);
  const auto opposite = start_mirror(pair, pair.back);
  pair.b.delete_records(orders, 5);
  pair.run_for(1min);
  CHECK(pair.a.log_start(orders) == 0);
  CHECK(pair.has_logged("Run `mirrorpid release` in the cluster that applications write to"));
  pair.expect(0, Verb::release, pair.back);
  CHECK(pair.state(pair.a, "orders") == State::promoted);
}

TEST_CASE("after a move, an old mirror that names a new topic leaves its original alone") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.expect(0, Verb::promote, pair.forth);
  pair.expect(0, Verb::reverse, pair.back);
  pair.b.create_topic("new", 1, 1);
  pair.fill(pair.b, {"new", 0}, 10);
  pair.mirror.reset();
  REQUIRE(pair.copy_once(pair.back) == 0);
  pair.forth.config.topics = {"new"};
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(1min);
  CHECK_FALSE(pair.record(pair.b, "new"));
}

TEST_CASE("a reversed topic that somebody deletes and creates again is still copied") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.mirror.reset();
  pair.expect(0, Verb::promote, pair.forth);
  pair.expect(0, Verb::reverse, pair.back);
  pair.a.delete_topic("orders");
  pair.a.create_topic("orders", 1, 1);
  pair.mirror = start_mirror(pair, pair.back);
  CHECK(pair.has_copy(pair.b, pair.a));
}

}  // namespace standby
