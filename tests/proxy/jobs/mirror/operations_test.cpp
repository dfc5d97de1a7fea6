// Ordinary operations do not stop the copy.
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {

TEST_CASE("a copy that the source's retention has passed is emptied and padded, not filled with markers") {
  Pair pair;
  pair.create_orders();
  REQUIRE(pair.copy_once(pair.forth) == 0);
  pair.a.append_aborted(orders, 200'000);
  pair.a.delete_records(orders, pair.a.log_end(orders));
  pair.fill(pair.a, orders, 10);
  pair.start();
  CHECK(pair.mirror->status().total.markers < 1000);
  CHECK(pair.b.read(orders) == pair.a.read(orders));
}

TEST_CASE("segments roll by size while a compacted topic is seeded") {
  Pair pair;
  pair.a.create_topic("orders", 1, 1,
                      {{"cleanup.policy", "compact"}, {"segment.ms", "3600000"}, {"min.cleanable.dirty.ratio", "0"}});
  for (int hours = 200; hours > 0; hours -= 2) {
    const auto timestamp = pair.clock.timestamp() - hours * 3'600'000LL;
    pair.fill(pair.a, orders, 1, timestamp);
    REQUIRE(pair.a.produce(app, orders, {{timestamp, "overwritten", "v"}}));
  }
  pair.run_for(5s);
  REQUIRE(pair.a.read(orders).size() < 110);
  pair.forth.config.seeding = config::Seeding::always;
  pair.mirror = start_mirror(pair, pair.forth);
  std::size_t segments = 0;
  REQUIRE(pair.run_until([&] {
    if (pair.b.has_topic("orders")) segments = std::max(segments, pair.b.segment_count(orders));
    return pair.state(pair.b, "orders") == State::mirroring;
  }));
  CHECK(pair.has_logged("phase=cleaning"));
  CHECK(segments <= 3);
  CHECK(has_all_records(pair.a, pair.b, "orders"));
  pair.run_for(5s);
  CHECK(pair.b.topic_config("orders").value("segment.ms") == "3600000");
}

TEST_CASE("a log whose broker has forgotten the leader epoch is copied to and failed over") {
  Pair pair;
  pair.create_orders();
  REQUIRE(pair.copy_once(pair.forth) == 0);
  pair.a.forget_leader_epoch(orders);
  pair.b.forget_leader_epoch(orders);
  pair.start();
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.has_copy(pair.a, pair.b));
  pair.b.forget_leader_epoch(orders);
  pair.b.forget_leader_epoch({proxy::records_topic_name, 0});
  pair.expect(0, Verb::forced_failover, pair.forth);
}

TEST_CASE("a record without a key is copied right after its topic has stopped being compacted") {
  Pair pair;
  pair.create_orders({{"cleanup.policy", "compact"}});
  pair.start();
  pair.a.alter_config("orders", {{{"cleanup.policy", "delete"}}});
  REQUIRE(pair.a.produce(app, orders, {{pair.clock.timestamp(), std::nullopt, "v"}}));
  CHECK(pair.has_copy(pair.a, pair.b));
}

TEST_CASE("a record without a key from before its topic became compacted has a remedy") {
  Pair pair({.cleaner_interval = 2min});
  pair.create_orders();
  REQUIRE(pair.a.produce(app, orders, {{pair.clock.timestamp(), std::nullopt, "v"}}));
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact"}}});
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(1min);
  CHECK_THAT(pair.expect_status({"blocked", "incomplete_copy"}), mentions("lower max.compaction.lag.ms"));
  if (GENERATE(true, false)) {
    pair.a.alter_config("orders", {{{"max.compaction.lag.ms", "1000"}}});
    pair.fill(pair.a, orders, 1);
  } else {
    pair.a.alter_config("orders", {{{"cleanup.policy", "delete"}}});
  }
  CHECK(pair.has_copy(pair.a, pair.b));
}

TEST_CASE("the topics without ACLs share one note, which leaves out deleted ones") {
  Pair pair({.has_authorizer = true, .super_users = {"User:admin", mirror_user}}, secured);
  for (const auto& acl : kafka::Acls(pair.a.acls())) pair.a.remove_acl(acl);
  pair.create_orders();
  for (const auto* topic : {"deleted", "first", "second"}) pair.a.create_topic(topic, 1, 1);
  pair.start();
  pair.a.delete_topic("deleted");
  pair.run_for(1min);
  CHECK_THAT(pair.status(pair.forth).text, mentions("the source has no ACLs for first, second, whose clients"));
}

TEST_CASE("LogAppendTime on a copy is named") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.b.alter_config("orders", {{{"message.timestamp.type", "LogAppendTime"}}});
  SECTION("before a write, it is corrected") {
    CHECK_THAT(pair.expect_status({"settings"}), mentions("message.timestamp.type=LogAppendTime"));
    pair.run_for(70s);
    pair.expect_status({});
  }
  SECTION("after a write, the topic is copied again") {
    pair.fill(pair.a, orders, 10, pair.clock.timestamp() - 1000);
    pair.run_for(1min);
    CHECK_THAT(pair.expect_status({"diverged"}), mentions("LogAppendTime"));
    pair.b.delete_topic("orders");
    CHECK(pair.has_copy(pair.a, pair.b));
  }
}

TEST_CASE("a topic with two leading underscores is copied if it is named, and listed otherwise") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("__connect-offsets", 1, 1);
  pair.start();
  CHECK_FALSE(pair.b.has_topic("__connect-offsets"));
  CHECK_THAT(pair.expect_status({}), mentions("__connect-offsets"));
  CHECK_THAT(pair.dry_run(pair.forth).text(), mentions("__connect-offsets"));

  pair.forth.config.topics.emplace_back("__connect-offsets");
  pair.start();
  REQUIRE(pair.has_copy(pair.a, pair.b, "__connect-offsets"));
  pair.expect(0, GENERATE(Verb::promote, Verb::forced_failover), pair.forth);
  CHECK(pair.state(pair.b, "__connect-offsets") == State::promoted);
}

}  // namespace standby
