// `verify` after the keys, the partitions or the policy have changed.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

const kafka::Configs eager_compaction{
    {"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}};

void overwrite(Merging& pair, Cluster& cluster, const Keys& keys) {
  for (const auto& key : keys) {
    pair.run_for(2s);
    REQUIRE(cluster.produce("User:admin", orders, {{pair.clock.timestamp(), key, "newer"}}));
  }
  pair.run_for(10s);
}

}  // namespace

TEST_CASE("verify knows a topic's records from before and after a second topic has joined it") {
  Merging pair;
  for (const auto* topic : {"orders", "web"}) pair.a.create_topic(topic, 1, 1);
  pair.write_batches(pair.a, orders, 100);
  pair.options().topics = {"orders"};
  pair.options().into = "all";
  REQUIRE(pair.merge_once() == 0);
  pair.options().topics = {"orders", "web"};
  const auto position = GENERATE(100U, 0U);
  pair.a.commit(pair.group() + "-all", orders, position);
  pair.write_batches(pair.a, orders, 10);
  REQUIRE(pair.merge_once() == (position == 0 ? 1 : 0));
  const auto verdict = pair.verify_merge(GENERATE(7U, 1000U)).at(0);
  CHECK(verdict.counts.records == position + 10);
  CHECK(verdict.counts.doubled == 100 - position);
  CHECK(verdict.counts.missing == 0);
  CHECK_FALSE(verdict.reset_to);
}

TEST_CASE("verify passes for a source that was compacted once") {
  Merging pair;
  pair.options().accepted = {"topics_differ"};
  pair.create_orders(eager_compaction);
  pair.b.create_topic("orders", 1, 1);
  overwrite(pair, pair.a, {"2", "5", "last"});
  REQUIRE(pair.merge_once() == 0);
  overwrite(pair, pair.a, {"1", "7", "later"});
  pair.a.alter_config("orders", {{{"cleanup.policy", "delete"}}});
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.verify_merge().at(0).counts.records == 12);
  CHECK(pair.verifies());
}

TEST_CASE("verify excuses a key whose tombstone comes in a later search") {
  Merging pair;
  pair.options().accepted = {"topics_differ"};
  pair.create_orders();
  auto configs = eager_compaction;
  configs["delete.retention.ms"] = "1";
  pair.b.create_topic("orders", 1, 1, configs);
  pair.fill(pair.a, orders, 50);
  REQUIRE(pair.merge_once() == 0);
  const bool is_sources = GENERATE(true, false);
  const auto batch = proxy::encode_entries(std::vector<codec::Record>{{pair.clock.timestamp(), "3", ""}}, {});
  Clients clients(pair, route(is_sources ? pair.a : pair.b, pair.b));
  const auto leader = pair.clock.run(clients.source.leader(orders, kafka::Freshness::refreshed));
  pair.clock.run(clients.source.produce(orders, leader, batch, nullptr));
  REQUIRE(pair.merge_once() == 0);
  for (int round = 0; round < 3; ++round) overwrite(pair, pair.b, {"x", "y"});
  REQUIRE(std::ranges::count(merged_keys(pair.b, orders), "3") == 0);
  CHECK(pair.verify_merge(20).at(0).counts.missing == (is_sources ? 0 : 1));
}

TEST_CASE("verify finds records in the partitions that they went to before `partitions` changed") {
  Merging pair;
  const TopicPartition second{"orders", 1};
  pair.create_orders({}, 2);
  pair.b.create_topic("orders", 2, 1);
  const bool folds_first = GENERATE(true, false), repeats = GENERATE(true, false);
  for (const bool folds : {folds_first, !folds_first}) {
    pair.options().partitions = folds ? 1 : 2;
    pair.write_batches(pair.a, second, 10);
    if (repeats) pair.a.commit(pair.group(), second, 0);
    REQUIRE(pair.merge_once() == (repeats && folds != folds_first ? 1 : 0));
  }
  const auto counts = pair.verify_merge(GENERATE(7U, 1000U)).at(1).counts;
  CHECK(counts.records == (repeats ? 10 : 20));
  CHECK(counts.doubled == (repeats ? 10 : 0));
  CHECK(counts.differences() == counts.doubled);
}

TEST_CASE("other writers' compacted records do not excuse those that wait for a lost position") {
  Merging pair;
  pair.options().accepted = {"topics_differ"};
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1, eager_compaction);
  REQUIRE(pair.merge_once() == 0);
  overwrite(pair, pair.b, {"3", "x", "x", "x", "x", "x", "x", "x", "12"});
  pair.a.delete_group(pair.group());
  pair.b.delete_topic(proxy::positions_topic_name);
  pair.fill(pair.a, orders, 5);
  if (GENERATE(true, false)) pair.b.alter_config("orders", {{{"cleanup.policy", "delete"}}});
  CHECK(pair.verify_merge().at(0).reset_to == 10);
  pair.a.commit(pair.group(), orders, 15);
  const auto counts = pair.verify_merge().at(0).counts;
  CHECK(counts.missing == 4);  // the destination has a later record of the key 12
  CHECK(counts.compacted == 2);
  CHECK_FALSE(pair.verify_merge().at(0).reset_to);  // it could restore keys that another writer has deleted
}

TEST_CASE("verify proves no position past records that the destination may never have had") {
  Merging pair;
  pair.create_orders();
  SECTION("a compacted last record") {
    pair.b.create_topic("orders", 1, 1, eager_compaction);
    pair.copy_as_client(orders, orders);
    overwrite(pair, pair.b, {"10", "x"});
  }
  SECTION("deleted records within the retention") {
    pair.b.create_topic("orders", 1, 1);
    pair.fill(pair.b, orders, 10);
    pair.b.delete_records(orders, 10);
    pair.copy_as_client(orders, orders, 5);
  }
  const auto verdict = pair.verify_merge().at(0);
  CHECK_FALSE(verdict.reset_to);
  CHECK_THAT(verdict.remedies.back(),
             mentions("No offset is proved to be right") && mentions("Offset 10 repeats nothing"));
}

TEST_CASE("a partition that was folded waits with the others for a lost position") {
  Merging pair;
  pair.create_orders({}, 2);
  pair.fill(pair.a, {"orders", 1}, 10);
  pair.options().partitions = 1;
  REQUIRE(pair.merge_once() == 0);
  pair.a.delete_group(pair.group());
  pair.b.delete_topic(proxy::positions_topic_name);
  pair.options().partitions.reset();
  CHECK(pair.merge_once() == 1);
  pair.follow_verify();
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end({"orders", 1}) == 0);
}

TEST_CASE("verify counts equal records of another tool also where they span two searches") {
  Merging pair;
  for (auto* cluster : {&pair.a, &pair.b}) cluster->create_topic("orders", 1, 1);
  for (int i = 0; i < 20; ++i) REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), "same", "v"}}));
  const auto absent = GENERATE(0U, 1U);
  pair.copy_as_client(orders, orders, absent);
  const auto counts = pair.verify_merge(7).at(0).counts;
  CHECK(counts.records == 20 - absent);
  CHECK(counts.differences() == absent);
}

TEST_CASE("another source's equal record passes for no copy after the source has moved") {
  Merging pair;
  auto &other = pair.add(named("other")), &moved = pair.add(named("moved"));
  pair.create_orders();
  other.create_topic("orders", 1, 1);
  pair.start_merge();
  pair.run_for(20s);
  pair.mirror.reset();
  for (auto* cluster : {&pair.a, &other})
    REQUIRE(cluster->produce("User:admin", orders, {{pair.clock.timestamp(), "equal", "v"}}));
  REQUIRE(pair.copy_once(merge_route(pair, other, pair.b)) == 0);
  const auto move = Merging::mirror_route(pair.a, moved);
  REQUIRE(pair.copy_once(move) == 0);
  pair.expect(0, Verb::promote, move);
  pair.forth = merge_route(pair, moved, pair.b);
  CHECK(pair.verify_merge().at(0).counts.missing == 1);
  REQUIRE(pair.merge_once() == 0);
  CHECK(std::ranges::count(merged_keys(pair.b, orders), "equal") == 2);
  CHECK(pair.verifies());
}

}  // namespace standby
