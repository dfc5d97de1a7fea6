// What `--once`, `status`, `verify` and the metrics say about losses, stalls and delays.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {

TEST_CASE("records that expire unmerged fail every verdict, for a day or until an operator accepts that") {
  Merging pair;
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.a, orders, 90);
  pair.a.delete_records(orders, 90);
  CHECK(pair.verify_merge().at(0).lost == 80);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("deleted the offsets 10 to 89 before they were merged"));
  CHECK(pair.b.log_end(orders) == 20);
  CHECK(codes_of(pair.merge_status().findings.with(proxy::Severity::problem)) == Codes{"records_deleted"});
  CHECK(pair.verify_merge().at(0).differences() == 80);
  pair.start_merge();
  pair.run_for(10s);
  CHECK(problem_metric(pair) == 1);
  pair.mirror.reset();
  if (GENERATE(true, false))
    pair.a.commit(pair.group(), orders, 100);
  else
    pair.clock.skip_dates(26h);
  CHECK(pair.merge_status().is_ok());
  CHECK(pair.merge_once() == 0);
  CHECK(pair.verifies());
}

TEST_CASE("confirming the position of a killed merge repeats nothing") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  pair.run_for(11s);
  pair.fill(pair.a, orders, 10);
  while (pair.b.log_end(orders) < 20) pair.run_for(1ms);
  pair.mirror.reset();
  pair.a.commit(pair.group(), orders, 10);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 20);
}

TEST_CASE("an instance that does not reach the destination is a problem, until it does") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  pair.run_for(10s);
  pair.mirror->faults->decide = without_destination;
  pair.fill(pair.a, orders, GENERATE(0, 10));
  pair.run_for(2min);
  CHECK(pair.status_codes() == Codes{"stalled"});
  CHECK(pair.findings() == Codes{"stalled"});
  CHECK(problem_metric(pair) == 1);
  pair.mirror->faults->decide = nullptr;
  pair.run_for(1min);
  CHECK(pair.status_codes().empty());
  CHECK(problem_metric(pair) == 0);
}

TEST_CASE("status names a partition without a leader, and shows the others") {
  Merging pair;
  pair.create_orders({}, 3);
  pair.fill(pair.a, {"orders", 2}, 7);
  pair.start_merge();
  pair.run_for(10s);
  auto& cluster = GENERATE(true, false) ? pair.a : pair.b;
  const TopicPartition lost{"orders", 1};
  cluster.stop_broker(cluster.leader(lost));
  REQUIRE(cluster.leader(lost) == -1);
  const auto answer = ask(pair, Question::status, {pair.forth});
  CHECK(answer.exit_code == 1);
  CHECK_THAT(answer.output, mentions("running      2 of 3") && mentions("orders: partition 1: "));
  CHECK_THAT(ask(pair, Question::status, {pair.forth}, as_json()).output,
             mentions(R"({"partition":2,"position":7,)") && !mentions(R"("partition":1,)"));
}

TEST_CASE("status names the ACL that denies an instance all writes") {
  Merging pair({}, secured);
  pair.create_orders();
  pair.start_merge();
  pair.run_for(10s);
  pair.b.add_acl(deny(mirror_user, Operation::write, "*"));
  pair.run_for(1s);
  pair.fill(pair.a, orders, 10);
  pair.run_for(2min);
  const auto problems = pair.merge_status().findings.with(proxy::Severity::problem);
  REQUIRE(codes_of(problems) == Codes{"stalled"});
  CHECK_THAT(problems.at(0).text(), mentions("--operation Write --topic orders") && !mentions("reach both"));
}

TEST_CASE("status notices the stall of an instance that does not commit it") {
  Merging pair;
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.a.set_members(pair.group(), {{std::string(kafka::mirror_member_id), "/10.0.0.1", {{"orders"}}}});
  pair.fill(pair.a, orders, 10);
  CHECK(pair.merge_status().is_ok());
  pair.run_for(2min);
  CHECK(pair.status_codes() == Codes{"stalled"});
}

TEST_CASE("a merge that a quota slows names the quota, and not its small batches") {
  Merging pair;
  pair.options().batches = config::Batches::keep;
  pair.a.create_topic("orders", 1, 1);
  pair.write_batches(pair.a, orders, 1000);
  pair.network.latency_min = pair.network.latency_max = 150ms;
  pair.start_merge();
  pair.b.producer_byte_rate = 100;
  pair.run_for(90s);
  REQUIRE(merged_keys(pair.b, orders).size() < 500);
  CHECK(pair.status_codes() == Codes{"throttled"});
}

TEST_CASE("an open transaction is a note for five minutes, and then a problem") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  pair.run_for(20s);
  const auto age = GENERATE(0h, 24h);  // of the timestamps, as when an application catches up
  REQUIRE(pair.a.produce_in_transaction("User:admin", "pay", orders, {{pair.clock.timestamp() - age / 1ms, "k", "v"}}));
  pair.fill(pair.a, orders, 90);
  for (int round = 0; round < 2; ++round) {
    CHECK(pair.merge_status().is_ok());
    CHECK(pair.status_codes() == Codes{"open_transaction"});
    CHECK(pair.verifies());
    pair.run_for(6s);
  }
  pair.start_merge();
  pair.run_for(20s);
  CHECK(problem_metric(pair) == 0);
  pair.clock.skip_dates(6min);
  CHECK(codes_of(pair.merge_status().findings.with(proxy::Severity::problem)) == Codes{"open_transaction"});
  CHECK(pair.verify(pair.forth) == 3);
  CHECK(problem_metric(pair) == 1);
  REQUIRE(pair.a.end_transaction("pay", true));
  pair.run_for(20s);
  CHECK(pair.status_codes().empty());
  CHECK(problem_metric(pair) == 0);
}

TEST_CASE("status and verify count the records that a view lacks because it is merged on") {
  Merging pair;
  pair.create_orders();
  pair.options().topics = pair.back.merge->topics = {"orders"};
  pair.back.merge->into = "view";
  auto onward = merge_route(pair, pair.a, pair.add(named("archive")));
  onward.merge->topics = {"view"};
  for (const int count : {0, 7, 5}) {
    pair.fill(pair.a, orders, count);
    for (const auto& step : {pair.forth, pair.back, onward}) REQUIRE(pair.copy_once(step) == 0);
  }
  REQUIRE(pair.a.log_end({"view", 0}) == 10);
  for (const auto question : {Question::status, Question::verify})
    CHECK_THAT(ask(pair, question, {pair.back}, as_json()).output,
               mentions("12 records are left out") && mentions("a further merge reads view"));
}

TEST_CASE("check and a loss both advise excluding a repartition topic") {
  Merging pair;
  const TopicPartition purged{"count-words-repartition", 0};
  pair.create_orders();
  pair.a.create_topic(purged.topic, 1, 1, {{"retention.ms", "-1"}});
  CHECK(pair.check_merge() == Codes{"repartition_topic"});
  pair.fill(pair.a, purged, 10);
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.a, purged, 126);
  pair.a.delete_records(purged, 136);
  CHECK_THAT(pair.merge_status().findings.all().at(0).remedy, mentions("--exclude") && !mentions("Raise"));
  pair.options().exclude = {".*-repartition"};
  CHECK(pair.check_merge().empty());
  CHECK(pair.status_codes().empty());
}

TEST_CASE("a timestamp in microseconds is a finding") {
  Merging pair(memory::as_kafka_3_9({}));
  pair.create_orders();
  pair.fill(pair.a, orders, 1, pair.clock.timestamp() * 1000);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.status_codes() == Codes{"future_timestamp"});
}

TEST_CASE("a new leader epoch under the same leader is no truncation") {
  Merging pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 3);
  pair.options().batches = config::Batches::keep;
  pair.write_batches(pair.a, orders, 100);
  pair.start_merge();
  while (pair.b.log_end(orders) < 50) pair.run_for(1ms);
  pair.b.reassign(orders, {pair.b.leader(orders)});
  pair.run_for(2min);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
  CHECK(pair.status_codes().empty());
}

}  // namespace standby
