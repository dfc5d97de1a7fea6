// Only the source's log start deletes from a copy.
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {

TEST_CASE("a copy has no retention of its own, and promotion restores the source's") {
  Pair pair;
  pair.create_orders({{"retention.ms", "86400000"}, {"retention.bytes", "50000000"}});
  pair.start();
  CHECK(pair.b.topic_config("orders").value("retention.ms") == "-1");
  CHECK(pair.b.topic_config("orders").value("retention.bytes") == "-1");
  pair.expect(0, GENERATE(Verb::promote, Verb::forced_failover), pair.forth);
  CHECK(pair.b.topic_config("orders").value("retention.ms") == "86400000");
  CHECK(pair.b.topic_config("orders").value("retention.bytes") == "50000000");
}

TEST_CASE("the restored size limit allows for the markers, there and back") {
  Pair pair;
  pair.a.create_topic("orders", 1, 1, {{"retention.bytes", "40000"}, {"segment.bytes", "20000"}});
  pair.fill(pair.a, orders, 100);
  pair.a.append_aborted(orders, 1000);
  pair.fill(pair.a, orders, 10);
  pair.start();
  REQUIRE(pair.a.size(orders) < 40000);
  REQUIRE(pair.b.size(orders) > 60000);

  const auto verb = GENERATE(Verb::promote, Verb::forced_failover);
  CHECK_THAT(pair.expect(0, verb, pair.forth), mentions("Lower it when applications have written 40000"));
  CHECK(pair.b.read(orders).size() == 110);
  pair.expect(0, Verb::reverse, pair.back);
  pair.mirror = start_mirror(pair, pair.back);
  pair.run_for(1min);
  CHECK(pair.a.read(orders).size() == 110);
  CHECK(pair.status(pair.back).notes.contains("unrestored"));

  CHECK(pair.record(pair.a, "orders").value().source_configs.at("retention.bytes") == "40000");

  pair.fill(pair.b, orders, 400, {}, 100);
  pair.b.alter_config("orders", {{{"retention.bytes", "40000"}}});
  pair.run_for(1min);
  CHECK(pair.b.read(orders).size() >= 300);
  CHECK(pair.a.log_start(orders) == pair.b.log_start(orders));
  CHECK_FALSE(pair.status(pair.back).notes.contains("unrestored"));
}

TEST_CASE("a higher size limit is still reported if the command is killed after setting it") {
  Pair pair;
  pair.create_orders({{"retention.bytes", "40000"}});
  pair.a.append_aborted(orders, 1000);
  pair.start();
  pair.interrupt(Verb::promote, pair.forth,
                 [&] { return pair.b.topic_config("orders").value("retention.bytes") != "-1"; });
  CHECK_THAT(pair.expect(0, Verb::promote, pair.forth), mentions("instead of 40000"));
}

TEST_CASE("records without a timestamp behind padding survive, also the promotion") {
  Pair pair(memory::as_kafka_3_9({}));
  pair.a.create_topic("orders", 1, 1);
  const bool follows = GENERATE(true, false);
  pair.forth.config.follow_log_start = follows;
  pair.fill(pair.a, orders, 100, -1);
  pair.a.delete_records(orders, 100);
  pair.fill(pair.a, orders, 1000, -1);
  pair.start();
  pair.run_for(1min);
  CHECK(pair.b.read(orders).size() == 1000);
  const auto text = pair.expect(0, GENERATE(Verb::promote, Verb::forced_failover), pair.forth);
  if (follows) CHECK_THAT(text, mentions("retention.ms is -1 instead of 604800000"));
  pair.run_for(1min);
  CHECK(pair.b.read(orders).size() == 1000);
}

TEST_CASE_METHOD(Pair, "a producer's record that precedes padding is not deleted with it") {
  create_orders();
  a.append_aborted(orders, 900'000);
  a.delete_records(orders, a.log_end(orders));
  mirror = start_mirror(*this, forth);
  mirror->faults->decide = [&, is_padding = false](const config::HostPort&, std::string_view api) mutable {
    is_padding = is_padding || api == "DeleteRecords";
    if (!is_padding || api != "Produce" || b.log_end(orders) > 0) return memory::Fault::none;
    fill(b, orders, 1);
    return memory::Fault::lose_response;
  };
  REQUIRE(run_until([&] { return b.has_topic("orders") && b.log_end(orders) > 1; }));
  mirror.reset();
  SECTION("by the next mirror") {
    mirror = start_mirror(*this, forth);
    run_for(2min);
    CHECK(has_logged("another producer (no producer id) wrote offset 0"));
  }
  SECTION("by a failover") {
    CHECK_THAT(run(Verb::forced_failover, forth).text(), mentions("would delete the record at offset 0"));
    CHECK(state(b, "orders") == State::promoted);
  }
  CHECK(b.log_start(orders) == 0);
}

TEST_CASE("the defaults come from the topic's leaders, and a disagreement is reported") {
  Pair pair({.topic_defaults = {{"retention.ms", "-1"}}});
  pair.forth.config.follow_log_start = GENERATE(true, false);
  const auto partitions = GENERATE(1, 3);
  pair.a.create_topic("orders", partitions, 1);
  pair.a.set_broker_default(pair.a.leader(orders) % 3 + 1, "log.retention.ms", "604800000");
  pair.fill(pair.a, orders, 100, pair.clock.timestamp() - 30 * 86'400'000LL);
  pair.start();
  pair.run_for(3min);
  CHECK(pair.b.read(orders).size() == 100);
  CHECK(pair.status(pair.forth).notes.contains("settings") == (partitions == 3));

  pair.a.alter_config("orders", {{{"retention.ms", "-1"}}});
  CHECK_FALSE(pair.status(pair.forth).notes.contains("settings"));
  pair.expect(0, Verb::promote, pair.forth);
  CHECK(pair.b.read(orders).size() == 100);
}

TEST_CASE("records that were deleted from a copy are not put down to its retention") {
  Pair pair;
  pair.forth.config.follow_log_start = GENERATE(true, false);
  pair.create_orders({{"retention.bytes", "1000000000"}});
  pair.fill(pair.a, orders, 90);
  pair.start();
  pair.b.delete_records(orders, 90);
  pair.expect_status({"records_deleted"});
  CHECK(pair.verify(pair.forth) == 3);
  CHECK_THAT(
      pair.expect(3, Verb::promote, pair.forth),
      mentions(*pair.forth.config.follow_log_start ? "delete it at the destination" : "Only if nobody needs them"));

  pair.b.delete_topic("orders");
  REQUIRE(pair.has_copy(pair.a, pair.b));
  pair.expect_status({});
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("a topic that reverse recreates has no retention from its first moment") {
  Pair pair;
  pair.create_orders({{"retention.bytes", "12000"}});
  pair.start();
  pair.expect(0, Verb::forced_failover, pair.forth);
  pair.fill(pair.a, orders, 1);
  const auto id = pair.a.topic_id("orders");
  const auto command = start_command(pair, Verb::recopy, pair.back);
  command->faults->decide = [&](const config::HostPort&, std::string_view api) {
    const bool is_recreated = !pair.a.has_topic("orders") || pair.a.topic_id("orders") != id;
    return is_recreated && api == "IncrementalAlterConfigs" ? memory::Fault::lose_request : memory::Fault::none;
  };
  REQUIRE(pair.run_until([&] { return pair.a.has_topic("orders") && pair.a.topic_id("orders") != id; }));
  CHECK(pair.a.topic_config("orders").value("retention.bytes") == "-1");
}

TEST_CASE("a deletion within the retention is logged and counted") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.a.delete_records(orders, 10);
  pair.run_for(30s);
  CHECK(pair.b.log_start(orders) == 10);
  CHECK(pair.has_logged("deleted records within their retention"));
  CHECK(pair.mirror->status().total.deleted == 10);
}

TEST_CASE("records that expire at the source leave the copy without a report") {
  Pair pair;
  pair.create_orders({{"retention.ms", "60000"}});
  pair.start();
  pair.run_for(2min);
  CHECK(pair.b.log_start(orders) == 10);
  CHECK(pair.mirror->status().total.deleted == 0);
}

TEST_CASE("a low retention that is undone before the source applies it deletes nothing") {
  Pair pair({.retention_check_interval = 24h});
  pair.create_orders();
  pair.start();
  pair.a.alter_config("orders", {{{"retention.ms", "1000"}}});
  pair.run_for(70s);
  pair.a.alter_config("orders", {{}, {"retention.ms"}});
  REQUIRE(pair.a.read(orders).size() == 10);
  pair.expect(0, Verb::promote, pair.forth);
  CHECK(pair.b.read(orders).size() == 10);
}

TEST_CASE("a copy with a retention of its own logs that it lowers it") {
  Pair pair;
  pair.forth.config.follow_log_start = false;
  pair.create_orders();
  pair.start();
  pair.a.alter_config("orders", {{{"retention.ms", "3600000"}}});
  pair.run_for(70s);
  CHECK(pair.has_logged("lowering retention.ms of the copy from 604800000 to 3600000"));
}

TEST_CASE("log_start_delay leaves time to fail over after a mistake") {
  Pair pair;
  pair.forth.config.log_start_delay = 10min;
  pair.create_orders();
  pair.start();
  if (GENERATE(true, false))
    pair.a.delete_records(orders, 10);
  else
    pair.a.alter_config("orders", {{{"retention.ms", "1000"}}});
  pair.run_for(9min);
  REQUIRE(pair.a.read(orders).empty());
  SECTION("a cutover keeps the records, and the failback brings them back") {
    pair.expect(0, GENERATE(Verb::forced_failover, Verb::promote), pair.forth);
    CHECK(pair.b.read(orders).size() == 10);
    CHECK_THAT(pair.expect(3, Verb::reverse, pair.back), mentions("needs --recopy"));
    pair.expect(0, Verb::recopy, pair.back);
    pair.expect(0, Verb::promote, pair.back);
    CHECK(pair.a.read(orders).size() == 10);
  }
  SECTION("otherwise they go") {
    pair.run_for(3min);
    CHECK(pair.b.read(orders).empty());
  }
}

TEST_CASE("a copy that gets another source keeps its options for deletion") {
  Pair pair;
  pair.create_orders();
  pair.start();
  auto& c = pair.add(named("c", {}));
  auto onward = route(pair.b, c);
  onward.config.log_start_delay = 10min;
  const bool follows = GENERATE(true, false);
  if (!follows) onward.config.follow_log_start = false;
  REQUIRE(pair.copy_once(onward) == 0);
  const auto direct = start_mirror(pair, route(pair.a, c));
  pair.run_for(1min);
  CHECK(c.topic_config("orders").value("retention.ms") == (follows ? "-1" : "604800000"));
  CHECK_FALSE(pair.has_logged("began without a topic record"));
  pair.a.delete_records(orders, 5);
  pair.run_for(9min);
  CHECK(c.log_start(orders) == 0);
  pair.run_for(3min);
  CHECK(c.log_start(orders) == (follows ? 5 : 0));
}

TEST_CASE("a reversed copy keeps the records from before the cutover that its source has lost") {
  Pair pair;
  pair.create_orders();
  pair.fill(pair.a, orders, 10);
  pair.start();
  pair.expect(0, Verb::promote, pair.forth);
  pair.expect(0, Verb::reverse, pair.back);
  pair.mirror.reset();
  const auto end = pair.a.log_end(orders);
  pair.b.elect_unclean(orders, 10);
  pair.fill(pair.b, orders, 30);
  for (const auto log_start : {15, 30}) {  // the second leaves nothing to compare
    pair.b.delete_records(orders, log_start);
    const auto mirror = start_mirror(pair, pair.back);
    pair.run_for(2min);
    CHECK(pair.a.log_end(orders) == end);
    CHECK(pair.a.read(orders).size() == 20);
    CHECK_FALSE(pair.status(pair.back).is_ready());
  }
  CHECK(pair.has_logged("a log was truncated"));
}

TEST_CASE("a copy whose source is deleted is listed, and failover lets it expire") {
  Pair pair;
  pair.create_orders({{"retention.ms", "120000"}});
  pair.start();
  pair.a.delete_topic("orders");
  pair.run_for(3min);
  CHECK(pair.b.read(orders).size() == 10);
  CHECK(pair.status(pair.forth).notes.contains("source_deleted"));
  pair.expect(0, Verb::failover, pair.forth);
  pair.run_for(3min);
  CHECK(pair.b.read(orders).empty());
}

}  // namespace standby
