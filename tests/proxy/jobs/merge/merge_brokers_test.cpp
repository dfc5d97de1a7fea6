// Brokers that are upgraded, or that lack a habit of Apache Kafka.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

// The source is older than Kafka 2.8, and the group `billing` follows.
struct Upgrading : Merging {
  Upgrading() : Merging({.has_topic_ids = false}) {
    create_orders();
    options().groups = {"billing"};
  }

  void give_id() { a.set_topic_id("orders", mapping::TopicId::parse("AAAAAAAAAAAAAAAAAAAAAQ").value()); }
  void take_id() { a.set_topic_id("orders", {}); }
  void recreate_with_id(int count) {
    a.delete_topic("orders");
    a.create_topic("orders", 1, 1);
    give_id();
    fill(a, orders, count);
  }
  void expect_to_go_on() {
    fill(a, orders, 10);
    a.commit("billing", orders, a.log_end(orders) - 3);
    run_for(1min);
    CHECK(merged_keys(b, orders) == merged_keys(a, orders));
    CHECK(b.committed("billing", orders) == b.log_end(orders) - 3);
    CHECK(findings().empty());
    CHECK(status_codes().empty());
    CHECK(verifies());
  }
};

}  // namespace

TEST_CASE_METHOD(Upgrading, "a running merge and its group go on whenever the source's topic gets or loses its id") {
  options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  start_merge();
  expect_to_go_on();
  for (int restarts = 0; restarts < 3; ++restarts) {
    fill(a, orders, 10);
    run_for(100ms);  // so that the change meets batches without a commit
    if (restarts == 1)
      take_id();
    else
      give_id();
    expect_to_go_on();
  }
  CHECK_FALSE(has_logged("copied from its start"));
}

TEST_CASE("a merge waits instead of beginning again when the destination's topic gets an id") {
  Merging pair({}, {.has_topic_ids = false});
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.b.set_topic_id("orders", mapping::TopicId::parse("AAAAAAAAAAAAAAAAAAAAAQ").value());
  pair.fill(pair.a, orders, 5);
  CHECK((pair.merge_once() != 0 && pair.b.log_end(orders) == 10));
  CHECK_THAT(ask(pair, Question::status, {pair.forth}).output,
             mentions("position_unconfirmed") && mentions("orders:0@10"));
  pair.a.commit(pair.group(), orders, 10);
  CHECK(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
}

TEST_CASE_METHOD(Upgrading, "a merge that was stopped during an upgrade goes on, also from the latest offset") {
  options().start.kind = config::Start::Kind::latest;
  REQUIRE(merge_once() == 0);
  fill(a, orders, 40);
  REQUIRE(merge_once() == 0);
  const auto lost = GENERATE(as<std::string>(), "nothing", "the group", "the last batch");
  CAPTURE(lost);
  if (lost == "the group") a.delete_group(group());
  if (lost == "the last batch") a.delete_records(orders, 50);
  give_id();
  fill(a, orders, 5);
  CHECK(merge_status().topics.at(0).lag() == 5);
  REQUIRE(merge_once() == 0);
  CHECK(b.log_end(orders) == 45);
  CHECK_FALSE(has_logged("copied from its start"));
}

TEST_CASE_METHOD(Upgrading, "a topic that is recreated with an id is copied from its start") {
  REQUIRE(merge_once() == 0);
  const auto commit = a.commits(group()).at(orders);
  const auto count = GENERATE(5, 15);
  recreate_with_id(count);
  // An instance that has not noticed the deletion commits again.
  if (GENERATE(false, true)) a.commit(group(), orders, commit.offset, commit.metadata);
  REQUIRE(merge_once() == 0);
  CHECK(b.log_end(orders) == 10 + count);
  CHECK(has_logged("copied from its start"));
}

TEST_CASE_METHOD(Upgrading, "a recreated destination is not taken for a source that has lost its id") {
  REQUIRE(merge_once() == 0);
  b.delete_topic("orders");
  if (GENERATE(false, true)) give_id();
  REQUIRE(merge_once() == 0);
  CHECK(merged_keys(b, orders) == merged_keys(a, orders));
}

TEST_CASE("empty responses do not move a merge past the records of a compacted topic") {
  Merging pair;
  pair.create_orders({{"cleanup.policy", "compact"}});
  const bool are_times_equal = GENERATE(false, true);
  for (int batch = 0; batch < 9; ++batch) {
    if (!are_times_equal) pair.run_for(10ms);
    pair.fill(pair.a, orders, 10);
  }

  pair.a.commit(pair.group(), orders, 20);
  // Only ListOffsets tells the last case from a cleaned tail, and only if a later record is newer.
  const auto withheld = GENERATE(std::pair(20, 30), std::pair(0, 100), std::pair(20, 100));
  if (are_times_equal && withheld == std::pair(20, 100)) return;
  pair.a.withholds_records = [&](const TopicPartition& partition, std::int64_t offset) {
    return partition == orders && withheld.first <= offset && offset < withheld.second;
  };
  pair.start_merge();
  pair.run_for(2min);
  CHECK(pair.a.committed(pair.group(), orders) == 20);
  CHECK(pair.has_logged("returns no records at offset 20"));
  CHECK_FALSE(pair.verifies());
  pair.a.withholds_records = nullptr;
  pair.run_for(1min);
  CHECK(pair.b.log_end(orders) == 80);
}

TEST_CASE("a destination without OffsetForLeaderEpoch stops a first start, and warns a merge that has begun") {
  Merging pair;
  pair.create_orders();
  pair.b.has_epoch_ends = false;
  CHECK(pair.check_merge().contains("destination_unsupported"));
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("does not offer OffsetForLeaderEpoch"));
  CHECK_FALSE(pair.b.has_topic("orders"));

  pair.b.has_epoch_ends = true;
  REQUIRE(pair.merge_once() == 0);
  pair.b.has_epoch_ends = false;
  if (GENERATE(false, true))
    pair.a.delete_group(pair.group());
  else
    pair.b.delete_topic("__mirrorpid_merges");
  pair.fill(pair.a, orders, 10);
  CHECK(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
  CHECK(codes_of(pair.merge_status().findings.with(proxy::Severity::warning)).contains("destination_unsupported"));
}

TEST_CASE("a topic that a restarted broker does not know for a moment is not taken for deleted") {
  Merging pair;
  pair.create_orders();
  pair.options().topics = {"orders"};
  pair.start_merge();
  pair.run_for(20s);
  for (int restarts = 0; restarts < 40; ++restarts) {
    pair.a.unknown_topics = {"orders"};
    pair.run_for(2s);
    pair.a.unknown_topics = {};
    pair.fill(pair.a, orders, 1);
    pair.run_for(21s);
  }
  CHECK_FALSE(pair.has_logged("topic_deleted"));
  CHECK_FALSE(pair.has_logged("has deleted the topic"));
  CHECK(pair.has_merged());
}

}  // namespace standby
