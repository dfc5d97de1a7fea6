#include "tests/memory/contract/contract.hpp"

namespace contract {

TEST_CASE_METHOD(Contract, "Metadata names the cluster and its brokers, and another cluster's id is refused") {
  CHECK(admin.metadata().cluster_id == site->cluster_id());
  CHECK(admin.metadata().brokers.size() == 3);
  CHECK(admin.metadata().brokers.contains(admin.metadata().controller));
  CHECK(alice.cluster().principal() == "User:alice");
  CHECK(error_of(admin.topic("absent", Freshness::refreshed)) == Code::unknown_topic_or_partition);

  const auto transport = site->transport("admin");
  const std::string other = "another", own = site->cluster_id();
  CHECK(error_of(transport->broker(admin.metadata().brokers.at(2), other)->features()) == Code::wrong_cluster);
  CHECK(error_of(transport->broker(admin.metadata().brokers.at(2), own)->features()) == Code::none);
}

TEST_CASE_METHOD(Contract, "CreateTopics returns the replication factor, also when it only validates") {
  const auto validate = [&](const std::string& name, kafka::TopicShape shape, kafka::Configs configs = {}) {
    return admin.create_topic(name, shape, std::move(configs), AdminMode::validate_only);
  };
  CHECK(await(validate("created.topic", {1})) == 2);
  CHECK(await(validate("created.topic", {1, 3})) == 3);
  CHECK(error_of(validate("created.topic", {1, 4})) == Code::invalid_replication_factor);
  CHECK(error_of(validate("created.topic", {0, 1})) == Code::invalid_partitions);
  CHECK(error_of(validate("created.topic", {1}, {{"no.such.key", "1"}})) == Code::invalid_config);
  CHECK(error_of(validate("no spaces", {1})) == Code::invalid_topic);

  CHECK(await(admin.create_topic("created.topic", {3}, {}, AdminMode::apply)) == 2);
  CHECK(await(admin.create_topic("created.topic", {3}, {}, AdminMode::apply)) == -1);
  CHECK(await(validate("created.topic", {1, 4})) == -1);
  CHECK(error_of(validate("created_topic", {1})) == Code::invalid_topic);
  REQUIRE(eventually([&] { return await(admin.topic("created.topic", Freshness::refreshed)).partitions() == 3; }));
  const auto topic = admin.metadata().topics.at("created.topic");
  CHECK(topic.in_sync_counts == std::vector{2, 2, 2});
  std::set<std::int32_t> leaders;
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(topic.leaders[i] == kafka::Leader{topic.replicas[i].front(), 0, topic.id});
    leaders.insert(topic.leaders[i].node);
  }
  CHECK(leaders.size() == 3);
}

TEST_CASE_METHOD(Contract, "a validation of CreateTopics returns the defaults, and creates nothing") {
  CHECK(await(admin.describe_new_topic("imagined")).at("cleanup.policy") == "delete");
  CHECK(error_of(admin.topic("imagined", Freshness::refreshed)) == Code::unknown_topic_or_partition);
}

TEST_CASE_METHOD(Contract, "CreatePartitions only adds") {
  create("growing", {}, {1, 2});
  CHECK(await(admin.create_partitions("growing", 3, nullptr)));
  CHECK_FALSE(await(admin.create_partitions("growing", 3, nullptr)));
  CHECK_FALSE(await(admin.create_partitions("growing", 2, nullptr)));
  CHECK(error_of(admin.create_partitions("absent", 2, nullptr)) == Code::unknown_topic_or_partition);
  REQUIRE(eventually([&] { return await(admin.topic("growing", Freshness::refreshed)).partitions() == 3; }));
  CHECK(admin.metadata().topics.at("growing").replicas.at(2).size() == 2);
}

TEST_CASE_METHOD(Contract,
                 "a reassignment takes the followers away and gives them back, if the cluster may be altered") {
  const auto partition = create("reassigned", {}, {1, 2});
  const auto listed = [&] { return await(admin.topic(partition.topic, Freshness::refreshed)); };
  const auto all = listed().replicas.at(0);
  const std::vector alone{leader(partition).node};
  CHECK(error_of(admin.reassign({"absent", -1}, alone, nullptr)) == Code::unknown_topic_or_partition);
  CHECK(error_of(alice.reassign({"absent", -1}, alone, nullptr)) == Code::cluster_authorization_failed);
  CHECK(error_of(admin.reassign(partition, {alone.front(), 99}, nullptr)) == Code::invalid_replica_assignment);
  await(admin.reassign(partition, alone, nullptr));
  REQUIRE(eventually([&] { return listed().replicas.at(0) == alone; }));
  for (int repetition = 0; repetition < 2; ++repetition) await(admin.reassign(partition, all, nullptr));
  CHECK(eventually([&] {
    const auto topic = listed();
    return topic.replicas.at(0) == all && topic.in_sync_counts.at(0) == 2;
  }));
}

TEST_CASE("a topic's id keeps requests away from its successor") {
  Contract test(GENERATE(from_range(releases())));
  auto& admin = test.admin;
  const auto partition = test.create("recreated", {}, {1, 3});
  test.append(partition, test.batch(1));
  const auto old = test.leader(partition);
  test.await(admin.commit_offsets({"recreated"}, {{partition, {1}}}, nullptr));
  test.await(admin.delete_topic("recreated", old.topic_id, nullptr));
  for (std::int32_t node = 1; node <= 3; ++node)
    REQUIRE(test.eventually([&] {
      return test.error_of(admin.describe_config_at(node, "recreated")) == Code::unknown_topic_or_partition;
    }));
  CHECK(test.eventually([&] { return test.await(admin.group_offsets({"recreated"}))->empty(); }));

  test.create("recreated", {}, {1, 3});
  auto stale = test.leader(partition);
  CHECK(std::exchange(stale.topic_id, old.topic_id) != old.topic_id);
  test.await(admin.delete_topic("recreated", old.topic_id, nullptr));
  CHECK(test.error_of(admin.fetch(partition, stale, {0})) == Code::unknown_topic_id);
  CHECK(test.error_of(admin.produce(partition, stale, test.batch(1), nullptr)) ==
        (test.release == Release::kafka_3_9 ? Code::none : Code::unknown_topic_id));
}

TEST_CASE("each broker describes a topic with its own defaults") {
  Contract test(GENERATE(from_range(releases())));
  auto& admin = test.admin;
  test.create("defaults", {{"segment.ms", "60000"}}, {3, 1});
  const auto never = std::to_string(INT64_MAX);
  const kafka::Configs expected{
      {"cleanup.policy", "delete"},
      {"compression.type", "producer"},
      {"delete.retention.ms", "86400000"},
      {"flush.ms", never},
      {"max.compaction.lag.ms", never},
      {"max.message.bytes", "1048588"},
      {"message.timestamp.after.max.ms", test.release == Release::kafka_3_9 ? never : "3600000"},
      {"message.timestamp.before.max.ms", never},
      {"message.timestamp.type", "CreateTime"},
      {"min.cleanable.dirty.ratio", "0.5"},
      {"min.compaction.lag.ms", "0"},
      {"min.insync.replicas", "1"},
      {"retention.bytes", "-1"},
      {"retention.ms", "604800000"},
      {"segment.bytes", "1073741824"},
      {"segment.jitter.ms", "0"},
      {"segment.ms", "60000"},
      {"unclean.leader.election.enable", "false"}};
  const auto config = test.await(admin.describe_config_at(1, "defaults"));
  for (const auto& [key, value] : expected) {
    INFO(key);
    CHECK(config.value(key) == value);
  }
  CHECK(config.overrides == Names{"segment.ms"});

  CHECK(test.await(admin.describe_config_at(3, "defaults")).value("retention.ms") == "-1");
  const auto merged = test.await(admin.describe_config("defaults"));
  CHECK(merged.value("retention.ms") == "-1");
  CHECK(merged.disputed.size() == 1);
  CHECK(merged.disputed.contains("retention.ms"));

  const auto broker = test.await(admin.describe_broker_config(3));
  CHECK(broker.value("log.retention.ms") == "-1");
  CHECK(broker.value("log.cleaner.threads") == "1");
  CHECK(broker.value("default.replication.factor") == "2");
  CHECK(broker.value("message.max.bytes") == "1048588");
}

TEST_CASE("synonyms tell the default under a topic's own setting, unless the broker derives it from another") {
  Contract test(GENERATE(from_range(releases())));
  const kafka::Configs told{{"cleanup.policy", "compact"}, {"segment.bytes", "16777216"}, {"max.message.bytes", "999"}};
  const kafka::Configs derived{
      {"flush.ms", "5"}, {"retention.ms", "5"}, {"segment.jitter.ms", "5"}, {"segment.ms", "60000"}};
  test.create("defaults-plain");
  test.create("defaults-told", told);
  test.create("defaults-derived", derived);
  for (const std::int32_t node : {1, 3}) {
    auto expected = test.await(test.admin.describe_config_at(node, "defaults-plain")).values;
    CHECK(test.await(test.admin.describe_defaults_at(node, "defaults-plain")) == expected);
    CHECK(test.await(test.admin.describe_defaults_at(node, "defaults-told")) == expected);
    for (const auto& [key, value] : derived)
      if (node != 3 || key != "retention.ms") expected.erase(key);
    CHECK(test.await(test.admin.describe_defaults_at(node, "defaults-derived")) == expected);
  }
  CHECK(test.error_of(test.admin.describe_defaults_at(1, "absent")) == Code::unknown_topic_or_partition);
}

TEST_CASE("IncrementalAlterConfigs applies all of its changes or none") {
  Contract test(GENERATE(from_range(releases())));
  auto& admin = test.admin;
  test.create("altered");
  const auto error_of = [&](kafka::ConfigChanges changes, AdminMode mode = AdminMode::apply) {
    return test.error_of(admin.alter_config("altered", std::move(changes), mode));
  };
  CHECK(error_of({{{"retention.ms", "5"}, {"no.such.key", "1"}}}) == Code::invalid_config);
  CHECK(error_of({{{"retention.ms", "soon"}}}) == Code::invalid_config);
  CHECK(error_of({{{"retention.ms", "-2"}}}) == Code::invalid_config);
  CHECK(error_of({{{"max.message.bytes", "4294967296"}}}) == Code::invalid_config);
  CHECK(error_of({{{"cleanup.policy", "keep"}}}) == Code::invalid_config);
  CHECK(error_of({{{"min.compaction.lag.ms", "9"}, {"max.compaction.lag.ms", "8"}}}) == Code::invalid_config);
  CHECK(error_of({{{"retention.ms", "5"}}, {"retention.ms"}}) == Code::invalid_request);
  CHECK(error_of({{{"retention.ms", "5"}}}, AdminMode::validate_only) == Code::none);
  CHECK(error_of({{}, {"retention.bytes"}}) == Code::none);
  CHECK(error_of({{{"segment.bytes", "1000"}}}, AdminMode::validate_only) ==
        (test.release == Release::kafka_3_9 ? Code::none : Code::invalid_config));
  CHECK(test.error_of(admin.alter_config("absent", {{{"retention.ms", "5"}}}, AdminMode::apply)) ==
        Code::unknown_topic_or_partition);
  test.alter("altered", {{{"segment.ms", "60000"}}});
  CHECK(test.await(admin.describe_config("altered")).overrides == Names{"segment.ms"});
}

TEST_CASE_METHOD(Contract, "flush.ms holds a value above 2^62, and is reset together with max.message.bytes") {
  const auto partition = create("owned");
  const auto owner = std::to_string((std::int64_t{1} << 62) + 123'456'789'012'345'679);
  alter("owned", {{{"flush.ms", owner}, {"max.message.bytes", "0"}}});
  CHECK(await(admin.describe_config("owned")).value("flush.ms") == owner);
  CHECK(eventually([&] { return error_of(produce(partition, corrupted(batch(1)))) == Code::message_too_large; }));

  alter("owned", {{{"max.message.bytes", "5000"}}, {"flush.ms"}});
  const auto config = await(admin.describe_config("owned"));
  CHECK(config.value("flush.ms") == std::to_string(INT64_MAX));
  CHECK(config.overrides == Names{"max.message.bytes"});
  CHECK(eventually([&] { return error_of(produce(partition, batch(1))) == Code::none; }));
}

TEST_CASE_METHOD(Contract, "a write whose guard no longer holds when it is to be sent has no effect") {
  const auto partition = create("guarded");
  const auto at = leader(partition);
  append(partition, batch(1));
  bool holds = true;
  const kafka::SendGuard guard = [&] { return holds; };
  const auto bytes = batch(1);
  auto queued = admin.produce(partition, at, bytes, guard);
  holds = false;
  const auto is_withheld = [&](auto call) { return error_of(std::move(call)) == kafka::not_sent().code(); };
  const bool queued_is_withheld = is_withheld(std::move(queued));
  CHECK(queued_is_withheld);
  CHECK(is_withheld(admin.write_markers(partition, at, {7, 0, 0, 1, 1}, guard)));
  CHECK(is_withheld(admin.delete_records(partition, at, 1, guard)));
  CHECK(is_withheld(admin.create_partitions("guarded", 2, guard)));
  CHECK(is_withheld(admin.alter_config("guarded", {{{"retention.ms", "1"}}}, AdminMode::apply, guard)));
  CHECK(is_withheld(admin.delete_topic("guarded", at.topic_id, guard)));
  CHECK(is_withheld(admin.create_acls({allow("alice", Permission::read, Resource::topic, "guarded")}, guard)));
  CHECK(offsets(partition) == Offsets{0});
  CHECK(offset(partition, OffsetSpec::log_end) == 1);
}

}  // namespace contract
