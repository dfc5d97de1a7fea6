// How a merge judges its topics on every pass.
#include "tests/proxy/jobs/merge/merging.hpp"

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
  const auto findings_beside = [](const proxy::preflight::MergeReach& earlier) {
    proxy::preflight::MergeReport report;
    report.reach = {"us", "default-id", {"us:9092"}};
    proxy::preflight::check_distinct_sources(earlier, report);
    return report.findings;
  };
  CHECK(findings_beside({"eu", "default-id", {"eu:9092"}}).has(Severity::problem));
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

TEST_CASE("a pattern does not write into the destination's own compacted topic, also with the code alone accepted") {
  Merging pair;
  const TopicPartition schemas{GENERATE("_schemas", "app-changelog"), 0};
  for (auto* cluster : {&pair.a, &pair.b}) {
    cluster->create_topic(schemas.topic, 1, 1, {{"cleanup.policy", "compact"}});
  }
  pair.fill(pair.a, schemas, 5);
  pair.write_batches(pair.b, schemas, 5, GENERATE(5, mapping::layout::pack({99}, {5}).value));  // through a listener
  pair.create_orders();
  pair.options().accepted = {"shared_keys"};
  CHECK(pair.check_merge() == Codes{schemas.topic == "_schemas" ? "not_merged" : "shared_keys"});
  CHECK(pair.merge_once() == 1);
  CHECK(pair.b.log_end(schemas) == 5);
  CHECK(pair.b.log_end(orders) == 10);
  pair.options().topics = {schemas.topic};
  REQUIRE(pair.merge_once() == 0);
  pair.options().topics = {".*"};
  pair.fill(pair.a, schemas, 5);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(schemas) == 15);
}

TEST_CASE("a pattern never begins to merge a tool's topic into its namesake, even an empty or missing one") {
  Merging pair;
  const TopicPartition state{GENERATE("_schemas", "_confluent-license", "kafkasql-journal", "connect-configs",
                                      "connect-offsets", "connect-status"),
                             0};
  const bool exists = GENERATE(true, false);
  pair.a.create_topic(state.topic, 1, 1);
  if (exists) pair.b.create_topic(state.topic, 1, 1);
  pair.fill(pair.a, state, 5);
  pair.create_orders();
  CHECK(pair.check_merge() == Codes{"not_merged"});
  CHECK(pair.merge_once() == 1);
  CHECK(pair.status_codes() == Codes{"not_merged"});
  CHECK(pair.b.has_topic(state.topic) == exists);
  CHECK(merged_keys(pair.b, state).empty());
  CHECK(pair.b.log_end(orders) == 10);
  SECTION("another name is harmless") {
    pair.options().into = "site.{topic}";
    REQUIRE(pair.merge_once() == 0);
    CHECK(pair.b.log_end({"site." + state.topic, 0}) == 5);
  }
  SECTION("an exact name begins it, and a pattern continues it") {
    pair.options().topics = {state.topic};
    REQUIRE(pair.merge_once() == 0);
    pair.options().topics = {".*"};
    pair.fill(pair.a, state, 5);
    REQUIRE(pair.merge_once() == 0);
    CHECK(pair.b.log_end(state) == 10);
  }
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
  CHECK(after.topics.at(0).is_being_merged());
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

namespace {

// A merge with `alter_topics: all`, into topics that another tool has created.
struct AlteringAll : Merging {
  AlteringAll() : Merging({}, secured) { options().alter_topics = config::AlterTopics::all; }

  std::string setting(const std::string& key) const { return b.topic_config("orders").value(key); }
};

}  // namespace

TEST_CASE_METHOD(AlteringAll, "a topic that no merge has created follows its source's partitions only with `all`") {
  const bool alters_all = GENERATE(true, false);
  if (!alters_all) options().alter_topics = config::AlterTopics::created;
  create_orders({}, 3);
  b.create_topic("orders", 3, 1);
  start_merge();
  REQUIRE(has_merged());
  const TopicPartition added{"orders", 3};
  a.add_partitions("orders", 4);
  fill(a, added, 5);
  run_for(2min);
  CHECK(b.partitions("orders") == (alters_all ? 4 : 3));
  CHECK(merged_keys(b, added).size() == (alters_all ? 5 : 0));
  CHECK(findings().empty() == alters_all);
  CHECK(has_logged("--alter-topics is all") != alters_all);
}

TEST_CASE_METHOD(AlteringAll,
                 "check foresees that a topic with its brokers' defaults is raised before the first copy") {
  a.create_topic("orders", 2, 1, {{"retention.ms", "-1"}, {"max.message.bytes", "5000000"}});
  fill(a, orders, 10, clock.timestamp() - std::chrono::weeks(2) / 1ms);
  b.create_topic("orders", 1, 1);
  CHECK(check_merge().empty());
  CHECK(status_codes() == Codes{"not_running"});
  CHECK(b.partitions("orders") == 1);
  CHECK(b.topic_config("orders").overrides.empty());
  REQUIRE(merge_once() == 0);
  run_for(1min);
  CHECK(merged_keys(b, orders).size() == 10);
  CHECK(b.partitions("orders") == 2);
  CHECK(setting("retention.ms") == "-1");
  CHECK(setting("max.message.bytes") == "5000000");
  // A topic with the mark of a merge's own would lose its compaction, and stay altered after the key is removed.
  CHECK(b.topic_config("orders").overrides.size() == 2);
  CHECK(has_logged("To manage it yourself, set --alter-topics to created"));
}

TEST_CASE_METHOD(AlteringAll, "no limit of a taken-over topic is lowered") {
  create_orders({{"retention.ms", "3600000"}, {"retention.bytes", "1000000"}, {"max.message.bytes", "10000"}});
  b.create_topic("orders", 2, 1, {{"retention.ms", "7200000"}});
  const auto before = b.topic_config("orders").values;
  REQUIRE(merge_once() == 0);
  CHECK(b.topic_config("orders").values == before);
  CHECK(b.partitions("orders") == 2);
}

TEST_CASE_METHOD(AlteringAll, "a taken-over topic keeps its cleanup.policy") {
  const std::string source = GENERATE("delete", "compact"), policy = GENERATE("delete", "compact", "compact,delete");
  CAPTURE(source, policy);
  options().topics = {"orders"};
  create_orders({{"cleanup.policy", source}, {"retention.ms", "7200000"}, {"delete.retention.ms", "604800000"}});
  b.create_topic("orders", 1, 1, {{"cleanup.policy", policy}, {"retention.ms", "3600000"}});
  const bool compacts = policy != "delete";
  REQUIRE(merge_once() == (compacts && source == "delete" ? 1 : 0));
  CHECK(setting("cleanup.policy") == policy);
  CHECK(setting("retention.ms") == (policy == "compact" ? "3600000" : source == "compact" ? "-1" : "7200000"));
  CHECK((setting("delete.retention.ms") == "604800000") == (compacts && source == "compact"));
  CHECK(status_codes().contains("topics_differ") == (compacts && source == "delete"));
}

TEST_CASE_METHOD(AlteringAll, "a taken-over topic gets room for all its sources") {
  auto& other = add(named("other"));
  create_orders({{"retention.bytes", "4000000"}, {"retention.ms", "7200000"}});
  other.create_topic("orders", 2, 1, {{"retention.bytes", "3000000"}, {"retention.ms", "3600000"}});
  fill(other, orders, 10);
  b.create_topic("orders", 1, 1, {{"retention.bytes", "1000000"}, {"retention.ms", "600000"}});
  auto second = merge_route(*this, other, b);
  second.merge->alter_topics = config::AlterTopics::all;
  REQUIRE(merge_once() == 0);
  REQUIRE(copy_once(second) == 0);
  CHECK(b.partitions("orders") == 2);
  CHECK(setting("retention.bytes") == "7000000");
  CHECK(setting("retention.ms") == "7200000");
}

TEST_CASE_METHOD(AlteringAll, "topics that are merged into each other do not raise their retention.bytes for ever") {
  auto& c = add(named("c"));
  std::vector<Route> routes;
  for (auto* cluster : {&a, &b, &c}) {
    cluster->create_topic("orders", 1, 1, {{"retention.bytes", "1000000"}});
    fill(*cluster, orders, 5);
  }
  for (auto* site : {&a, &c}) {
    routes.push_back(merge_route(*this, *site, b));
    routes.push_back(merge_route(*this, b, *site));
  }
  const auto limit_after_a_round = [&] {
    for (auto& route : routes) {
      route.merge->alter_topics = config::AlterTopics::all;
      route.merge->chained = config::Chained::skip;
      route.merge->accepted = {"topics_differ", "open_copy:orders"};
      REQUIRE(copy_once(route) == 0);
    }
    return setting("retention.bytes");
  };
  const auto first = limit_after_a_round();
  CHECK(limit_after_a_round() == first);
}

TEST_CASE_METHOD(AlteringAll, "a compacted topic that only a pattern selects is altered once it is merged") {
  const kafka::Configs compacted{{"cleanup.policy", "compact"}};
  create_orders(compacted);
  b.create_topic("orders", 1, 1, compacted);
  const bool is_foreign = GENERATE(true, false);
  if (is_foreign) fill(b, orders, 5);
  CHECK(merge_once() == (is_foreign ? 1 : 0));
  a.add_partitions("orders", 2);
  CHECK(merge_once() == (is_foreign ? 1 : 0));
  CHECK(b.partitions("orders") == (is_foreign ? 1 : 2));
}

TEST_CASE_METHOD(AlteringAll, "check and the merge name the permission that altering a topic lacks") {
  const bool lacks_alter = GENERATE(true, false);
  a.create_topic("orders", 2, 1, {{"retention.ms", "-1"}});
  fill(a, orders, 10, clock.timestamp() - std::chrono::weeks(2) / 1ms);
  b.create_topic("orders", lacks_alter ? 1 : 2, 1);
  const auto denial = deny(mirror_user, lacks_alter ? Operation::alter : Operation::alter_configs, "orders");
  b.add_acl(denial);
  const auto codes = check_merge();
  CHECK(codes.contains("not_permitted"));
  CHECK(codes.contains(lacks_alter ? "not_merged" : "records_would_expire"));
  CHECK(merge_once() == 1);
  CHECK(has_logged(lacks_alter ? "the Alter permission" : "the AlterConfigs permission"));
  CHECK(b.log_end(orders) == 0);
  b.remove_acl(denial);
  CHECK(check_merge().empty());
  CHECK(merge_once() == 0);
}

TEST_CASE_METHOD(AlteringAll, "check and the merge report a limit that the destination's policy refuses") {
  create_orders({{"retention.ms", "-1"}, {"max.message.bytes", "5000000"}});
  b.create_topic("orders", 1, 1);
  b.topic_policy = [](const std::string& topic, const kafka::Configs& configs) {
    return topic == "orders" && configs.contains("max.message.bytes") ? std::optional<std::string>("fixed")
                                                                      : std::nullopt;
  };
  CHECK(check_merge() == Codes{"topics_differ"});
  REQUIRE(merge_once() == 0);
  CHECK(has_logged("cannot get its source's limits"));
  CHECK(setting("retention.ms") == "-1");
}

TEST_CASE_METHOD(AlteringAll, "a merge's own topic grows without its mark, as before Kafka 3.6") {
  create_orders();
  REQUIRE(merge_once() == 0);
  b.alter_config("orders", {{}, {"message.timestamp.before.max.ms"}});
  a.add_partitions("orders", 2);
  REQUIRE(merge_once() == 0);
  CHECK(b.partitions("orders") == 2);
}

}  // namespace standby
