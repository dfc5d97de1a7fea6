// How a merge judges its topics on every pass.
#include "tests/merge/merging.hpp"

namespace standby {

TEST_CASE("a topic that a merge has created never keeps less than its source") {
  Merging pair;
  pair.create_orders({{"retention.ms", "3600000"}});
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact"}, {"retention.ms", "-1"}}});
  pair.run_for(70min);
  CHECK(merged_keys(pair.b, orders).size() == 10);
  CHECK(pair.findings().empty());
}

TEST_CASE("a topic that a merge has created keeps tombstones for as long as its source") {
  Merging pair;
  pair.create_orders({{"cleanup.policy", "compact"}});
  pair.start_merge();
  REQUIRE(pair.has_merged());
  for (const auto* time : {"604800000", "1000"}) {
    pair.a.alter_config("orders", {{{"delete.retention.ms", time}}});
    pair.run_for(30s);
    CHECK(pair.b.topic_config("orders").value("delete.retention.ms") == "604800000");
  }
}

TEST_CASE("a tiered source has a warning with the command that tiers its destination") {
  Merging pair;
  pair.create_orders({{"remote.storage.enable", "true"}, {"retention.ms", "-1"}, {"local.retention.ms", "3600000"}});
  CHECK(pair.check_merge() == Codes{"topics_differ"});
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_logged("--entity-name=orders --add-config remote.storage.enable=true,local.retention.ms=3600000"));
  pair.b.alter_config("orders", {{{"remote.storage.enable", "true"}}});
  CHECK(pair.status_codes().empty());
}

TEST_CASE("check reports two merges of a file whose sources have one id") {
  using proxy::Severity;
  const auto findings_beside = [](const proxy::preflight::MergeReach& earlier, bool has_begun = false) {
    proxy::preflight::MergeReport report;
    report.reach = {"us", "default-id", {"us:9092"}, has_begun};
    proxy::preflight::check_distinct_sources(earlier, report);
    return report.findings;
  };
  CHECK(findings_beside({"eu", "default-id", {"eu:9092"}}).has(Severity::problem));
  CHECK(findings_beside({"eu", "default-id", {"eu:9092"}, true}, true).has(Severity::warning));
  CHECK(findings_beside({"eu", "another-id", {"eu:9092"}}).all().empty());
  CHECK(findings_beside({"again", "default-id", {"us:9092"}}).all().empty());
}

TEST_CASE("an operator's topic has a finding for as long as it keeps less than its source") {
  Merging pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact"}}});
  pair.run_for(30s);
  CHECK(pair.findings() == Codes{"topics_differ"});
  CHECK(pair.check_merge() == Codes{"topics_differ"});
  CHECK(codes_of(pair.merge_status().findings.all()) == Codes{"topics_differ"});
  CHECK(pair.b.topic_config("orders").value("cleanup.policy") == "delete");
  pair.b.alter_config("orders", {{{"cleanup.policy", "compact"}}});
  pair.run_for(30s);
  CHECK(pair.findings().empty());
}

TEST_CASE("a pattern does not write into the destination's own compacted topic, and its name does") {
  Merging pair;
  const TopicPartition schemas{"_schemas", 0};
  for (auto* cluster : {&pair.a, &pair.b}) {
    cluster->create_topic("_schemas", 1, 1, {{"cleanup.policy", "compact"}});
  }
  pair.fill(pair.a, schemas, 5);
  pair.write_batches(pair.b, schemas, 5, GENERATE(5, mapping::layout::pack({99}, {5}).value));  // through a listener
  pair.create_orders();
  CHECK(pair.check_merge() == Codes{"not_merged"});
  CHECK(pair.merge_once() == 1);
  CHECK(pair.b.log_end(schemas) == 5);
  CHECK(pair.b.log_end(orders) == 10);
  pair.options().topics = {"_schemas"};
  REQUIRE(pair.merge_once() == 0);
  pair.options().topics = {".*"};
  pair.fill(pair.a, schemas, 5);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(schemas) == 15);
}

TEST_CASE("a cluster's own records return to it in a topic from which they cannot circulate") {
  Merging pair;
  pair.create_orders();
  pair.options().topics = pair.back.merge->topics = {"orders"};
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.b, orders, 10);
  pair.back.merge->into = "everything";
  REQUIRE(pair.copy_once(pair.back) == 0);
  CHECK(merged_keys(pair.a, {"everything", 0}) == merged_keys(pair.b, orders));
}

TEST_CASE("three clusters can begin to exchange a topic") {
  Merging pair;
  pair.create_orders();
  auto& c = pair.add(named("c"));
  for (const auto& [from, to] : {std::pair(&pair.a, &pair.b), std::pair(&pair.a, &c), std::pair(&pair.b, &c)}) {
    auto route = merge_route(pair, *from, *to);
    route.merge->chained = config::Chained::skip;
    CHECK(pair.copy_once(route) == 0);
  }
  CHECK(c.log_end(orders) == 10);
}

TEST_CASE("status shows a merge's lag in records and time, whether or not it runs") {
  Merging pair;
  pair.create_orders();
  pair.run_for(1min);
  const auto before = pair.merge_status();
  CHECK(before.topics.at(0).lag() == 10);
  CHECK(before.topics.at(0).behind_ms() >= 60'000);
  CHECK(codes_of(before.findings.all()) == Codes{"not_running"});
  CHECK_FALSE(pair.b.has_topic("orders"));
  pair.start_merge();
  pair.run_for(10s);
  const auto after = pair.merge_status();
  CHECK(after.topics.at(0).is_being_merged);
  CHECK(after.topics.at(0).lag() == 0);
  CHECK(after.topics.at(0).behind_ms() == 0);
  CHECK(after.findings.all().empty());
}

TEST_CASE("a merge's own topic gets the retention.bytes of all that feed a partition") {
  Merging pair;
  auto& other = pair.add(named("other"));
  pair.create_orders({{"retention.bytes", "4000000"}}, 2);
  other.create_topic("orders", 1, 1, {{"retention.bytes", "3000000"}});
  pair.fill(other, orders, 10);  // they prove that the renamed source is the same
  pair.options().partitions = 1;
  const auto second = start_mirror(pair, merge_route(pair, other, pair.b), true);
  pair.run_for(GENERATE(0s, 30s));
  REQUIRE(pair.merge_once() == 0);
  pair.run_for(30s);
  CHECK(pair.b.topic_config("orders").value("retention.bytes") == "11000000");
  REQUIRE(pair.copy_once(merge_route(pair, other, pair.b, "renamed")) == 0);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.topic_config("orders").value("retention.bytes") == "11000000");
}

TEST_CASE("a merge's own topic follows its source's max.message.bytes") {
  Merging pair;
  pair.create_orders({{"max.message.bytes", "10000"}});
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.a.alter_config("orders", {{{"max.message.bytes", "50000"}}});
  pair.fill(pair.a, orders, 1, {}, 30'000);
  CHECK(pair.has_merged());
}

}  // namespace standby
