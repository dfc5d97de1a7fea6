// What a merge finds at the destination when it begins.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {

TEST_CASE("a merge waits in a topic that another tool has filled, and verify names where it goes on") {
  Merging pair;
  const TopicPartition filled{"orders", 1};  // partition 0 stays empty
  const auto configs = GENERATE(kafka::Configs{}, kafka::Configs{{"cleanup.policy", "compact"}},
                                kafka::Configs{{"message.timestamp.type", "LogAppendTime"}});
  for (auto* cluster : {&pair.a, &pair.b}) cluster->create_topic("orders", 2, 1, configs);
  pair.write_batches(pair.a, filled, 20);
  pair.copy_as_client(filled, filled);
  pair.write_batches(pair.a, filled, 5);
  SECTION("by its message") {
    CHECK(pair.check_merge().contains("position_missing"));
    CHECK(pair.merge_once() == 1);
    CHECK(pair.verify_merge().at(1).reset_to == 20);
    pair.follow_verify();
  }
  SECTION("by the flag") {
    pair.options().earlier_copies = config::EarlierCopies::resume;
  }
  SECTION("at the tool's own offsets") {
    pair.a.commit(pair.group(), filled, 20);
  }
  SECTION("at offsets that lag") {
    pair.a.commit(pair.group(), filled, 15);
    pair.follow_verify();
  }
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, filled) == merged_keys(pair.a, filled));
  const auto verdict = pair.verify_merge().at(1);
  CHECK(verdict.counts.records == 25);
  CHECK(verdict.counts.by_content == 20);
  CHECK(verdict.all_remedies().empty());
}

TEST_CASE("verify fails for what both another tool and the merge have copied") {
  Merging pair;
  pair.create_orders();
  const bool is_stamped = GENERATE(true, false);
  pair.b.create_topic("orders", 1, 1, {{"message.timestamp.type", is_stamped ? "LogAppendTime" : "CreateTime"}});
  pair.copy_as_client(orders, orders);
  pair.a.commit(pair.group(), orders, 0);
  REQUIRE(pair.merge_once() == 0);
  CHECK_FALSE(pair.verifies());
  CHECK(pair.verify_merge().at(0).counts.doubled == (is_stamped ? 0 : 10));
}

TEST_CASE("a first copy waits if the destination's default retention would delete it at once") {
  Merging pair;
  pair.options().batches = config::Batches::keep;  // the old records expire by themselves
  pair.a.create_topic("orders", 1, 1, {{"retention.ms", "-1"}});
  pair.fill(pair.a, orders, 90, pair.clock.timestamp() - std::chrono::weeks(2) / 1ms);
  pair.fill(pair.a, orders, 10);
  pair.b.create_topic("orders", 1, 1);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("Set --start to a later time"));
  CHECK(pair.status_codes().contains("records_would_expire"));
  CHECK(pair.b.log_end(orders) == 0);
  const bool is_intent = GENERATE(true, false);
  if (is_intent)
    pair.b.alter_config("orders", {{{"retention.ms", "604800000"}}});
  else
    pair.options().start = {config::Start::Kind::time, pair.clock.timestamp() - 1h / 1ms};
  REQUIRE(pair.merge_once() == (is_intent ? 0 : 1));  // a default that keeps less than the source is a problem
  pair.run_for(5s);
  CHECK(pair.status_codes() == Codes{"topics_differ"});
  const auto counts = pair.verify_merge().at(0).counts;
  CHECK((is_intent ? counts.expired : counts.skipped) == 90);
}

TEST_CASE("a first copy waits if it exceeds the destination's default retention.bytes") {
  Merging pair({}, {.topic_defaults = {{"retention.bytes", "100"}}});
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("--add-config retention.bytes=-1"));
}

TEST_CASE("a start at the latest offset reports what it leaves out of a topic that was created between two runs") {
  Merging pair;
  pair.a.create_topic("web", 1, 1);
  pair.options().start.kind = config::Start::Kind::latest;
  REQUIRE(pair.merge_once() == 0);
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_logged("the offsets 0 to 9 are left out"));
  CHECK(pair.status_codes() == Codes{"records_skipped"});
}

}  // namespace standby
