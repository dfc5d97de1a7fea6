// The topics, partitions and positions of a merge between clusters in memory.
#include "mapping/state/salt.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/id_mapper.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
TEST_CASE("a merge creates its topic like the source's, and resumes without duplicates") {
  Merging pair;
  pair.create_orders({{"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}}, 3, 2);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.partitions("orders") == 3);
  CHECK(pair.b.replicas(orders).size() == 2);
  CHECK(pair.b.topic_config("orders").value("cleanup.policy") == "compact");
  CHECK(pair.b.topic_config("orders").value("min.insync.replicas") == "2");
  CHECK_FALSE(pair.has_logged("topic orders at the destination"));
  if (GENERATE(true, false)) {  // naming the same destination is no new merge
    pair.forth.merge->topics = {"orders"};
    pair.options().into = "orders";
  }
  pair.a.append_aborted(orders, 5);
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
  CHECK(pair.b.log_end(orders) == 20);
}

TEST_CASE("several topics go into one, which gets as many partitions as the widest") {
  Merging pair;
  pair.create_orders();
  pair.a.create_topic("invoices", 2, 1);
  pair.fill(pair.a, {"invoices", 1}, 5);
  pair.options().into = "all";
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, {"all", 0}) == merged_keys(pair.a, orders));
  CHECK(merged_keys(pair.b, {"all", 1}) == merged_keys(pair.a, {"invoices", 1}));
}

TEST_CASE("topics with different cleanup go only into a topic that the operator has created") {
  Merging pair;
  pair.create_orders({{"cleanup.policy", "compact"}});
  pair.a.create_topic("invoices", 1, 1);
  pair.options().into = "all";
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("create all with the settings"));
  CHECK_FALSE(pair.b.has_topic("all"));
  pair.b.create_topic("all", 2, 1, {{"cleanup.policy", "compact"}, {"message.timestamp.type", "LogAppendTime"}});
  pair.options().accepted = {"shared_keys"};
  CHECK(pair.merge_once() == 1);
  CHECK(pair.b.log_end({"all", 0}) == 10);
  for (const auto* warning : {"removes records that the source keeps", "has LogAppendTime", "has more partitions"})
    CHECK(pair.has_logged(warning));
}

TEST_CASE("a merge begins again when either topic is recreated") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(5s);
  if (GENERATE(true, false)) pair.mirror.reset();
  auto expected = merged_keys(pair.a, orders);
  if (GENERATE(true, false)) {
    pair.b.delete_topic("orders");
  } else {
    pair.a.delete_topic("orders");
    pair.create_orders();
    std::ranges::copy(merged_keys(pair.a, orders), std::back_inserter(expected));
  }
  if (!pair.mirror) pair.start_merge();
  CHECK(pair.run_until([&] { return merged_keys(pair.b, orders) == expected; }, 3min));
  CHECK_FALSE(pair.has_logged("records may be stored twice"));
}

TEST_CASE("a killed merge counts a doubt if its recreated destination already has records") {
  Merging pair({}, memory::as_kafka_3_9({}));
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  const bool is_killed = GENERATE(true, false);
  pair.mirror.reset();
  if (!is_killed) REQUIRE(pair.merge_once() == 0);
  pair.b.delete_topic("orders");
  pair.b.create_topic("orders", 1, 1);
  pair.fill(pair.b, orders, 1);
  REQUIRE(pair.merge_once() == (is_killed ? 1 : 0));
  CHECK(pair.has_logged("a topic was recreated while a request may have been in flight") == is_killed);
}

TEST_CASE("a commit beyond the source's end stops a merge until the group is reset") {
  Merging pair;
  pair.create_orders();
  pair.forth.merge->group = "merge";
  pair.a.commit("merge", orders, 50);
  if (GENERATE(true, false)) pair.start_merge();  // another instance has the partition
  pair.run_for(5s);
  CHECK(pair.merge_once() == 1);
  pair.mirror.reset();
  CHECK(pair.has_logged("position set"));
  pair.a.commit("merge", orders, 4);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 6);
}

TEST_CASE("a topic that a merge has created grows with its source, and has no history to leave out") {
  Merging pair;
  pair.create_orders();
  pair.forth.merge->start.kind = config::Start::Kind::latest;
  pair.start_merge();
  pair.run_for(10s);
  const TopicPartition added{"orders", 1};
  pair.a.add_partitions("orders", 2);
  pair.fill(pair.a, added, 5);
  CHECK(pair.run_until([&] { return merged_keys(pair.b, added) == merged_keys(pair.a, added); }, 1min));
  CHECK(pair.b.log_end(orders) == 0);
  CHECK_FALSE(pair.has_logged("waiting"));
}

TEST_CASE("partitions that the source adds wait for those of an operator's topic, and the others continue") {
  Merging pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  pair.start_merge();
  REQUIRE(pair.has_merged());
  const TopicPartition added{"orders", 1};
  pair.a.add_partitions("orders", 2);
  pair.fill(pair.a, added, 5);
  REQUIRE(pair.run_until([&] { return pair.has_logged("--partitions 2"); }));
  const auto problems = pair.mirror->status().topic_problems;
  REQUIRE(problems.size() == 1);
  CHECK(problems[0].state == proxy::TopicProblem::State::waiting);
  CHECK(problems[0].reason.contains("too few partitions"));
  pair.fill(pair.a, orders, 5);
  CHECK(pair.has_merged());
  pair.b.add_partitions("orders", 2);
  CHECK(pair.run_until([&] { return merged_keys(pair.b, added) == merged_keys(pair.a, added); }, 1min));
}

TEST_CASE("a refused topic is in the status with its reason, until its partitions are folded") {
  Merging pair;
  pair.create_orders({}, 6);
  pair.fill(pair.a, {"orders", 5}, 5);
  const auto partitions = GENERATE(2, 4);
  pair.b.create_topic("orders", partitions, 1);
  pair.start_merge();
  pair.run_for(10s);
  const auto status = pair.mirror->status();
  CHECK(status.trouble().starts_with("topic orders is refused: topic orders has too few partitions"));
  CHECK(status.topics.at(0).state == proxy::TopicStatus::State::refused);
  CHECK_FALSE(status.is_lag_known());
  pair.mirror.reset();
  pair.options().partitions = partitions;
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, {"orders", 1}) == merged_keys(pair.a, {"orders", 5}));
  CHECK(pair.has_logged("does not divide the source's 6") == (partitions == 4));
}

TEST_CASE("a position holds when topics are added to the command, or removed from it") {
  Merging pair;
  pair.create_orders();
  pair.a.create_topic("web", 1, 1);
  pair.fill(pair.a, {"web", 0}, 3);
  pair.options().into = "orders";
  for (const auto& topics : {Keys{"orders"}, Keys{"orders", "web"}, Keys{"orders"}}) {
    pair.fill(pair.a, orders, 10);
    pair.forth.merge->topics = topics;
    REQUIRE(pair.merge_once() == 0);
  }
  CHECK(pair.b.log_end(orders) == 43);
}

TEST_CASE("a partition waits while a merge in its other default group still runs") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(5s);
  auto wider = pair.forth;
  wider.merge->into = "orders";
  pair.a.commit("mirrorpid-merge-" + pair.b.id() + "-orders", orders, GENERATE(5, 10),
                proxy::topic_pair_id({pair.a.topic_id("orders"), pair.b.topic_id("orders")}).text());
  const auto successor = start_mirror(pair, wider);
  pair.run_for(3s);
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.run_until([&] { return pair.has_logged("another merge copies it in the group"); }, 1min));
  pair.mirror.reset();
  pair.fill(pair.a, orders, 10);
  CHECK(pair.has_merged());
}

TEST_CASE("a start applies only to partitions without a position") {
  Merging pair;
  pair.create_orders();
  pair.run_for(1min);
  const auto noon = pair.clock.timestamp();
  pair.fill(pair.a, orders, 10);
  using Kind = config::Start::Kind;
  const auto [start, copied] = GENERATE_COPY(table<config::Start, int>(
      {{{Kind::earliest}, 20}, {{Kind::latest}, 0}, {{Kind::time, noon}, 10}, {{Kind::time, noon + 1}, 0}}));
  pair.forth.merge->start = {Kind::time, noon + 3'600'000};
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("--start is in the future"));
  pair.forth.merge->start = start;
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == copied);
  pair.fill(pair.a, orders, 5, 1);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == copied + 5);
}

TEST_CASE("with a start at the latest offset, a partition that was added since the first run is copied whole") {
  Merging pair;
  pair.create_orders();
  pair.forth.merge->start.kind = config::Start::Kind::latest;
  REQUIRE(pair.merge_once() == 0);
  pair.a.add_partitions("orders", 2);
  pair.fill(pair.a, {"orders", 1}, 5);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end({"orders", 1}) == 5);
}

TEST_CASE("the history of a compacted topic fills one segment, and then the topic rolls as its source does") {
  Merging pair;
  constexpr std::int64_t hour = 3'600'000;
  pair.a.create_topic("orders", 1, 1, {{"cleanup.policy", "compact"}, {"segment.ms", std::to_string(hour)}});
  for (int age = 150; age > 0; --age) pair.fill(pair.a, orders, 1, pair.clock.timestamp() - age * hour);
  if (GENERATE(true, false)) {
    REQUIRE(pair.merge_once() == 0);
  } else {
    pair.start_merge();
    pair.run_for(1min);
  }
  CHECK(pair.b.log_end(orders) == 150);
  CHECK(pair.b.segment_count(orders) == 1);
  for (const auto* key : {"segment.ms", "max.compaction.lag.ms"})
    CHECK(pair.b.topic_config("orders").value(key) == pair.a.topic_config("orders").value(key));
}

TEST_CASE("the history of a further source fills one segment too, also beside a source that has caught up") {
  Merging pair;
  constexpr std::int64_t hour = 3'600'000;
  const kafka::Configs configs{{"cleanup.policy", "compact"}, {"segment.ms", std::to_string(hour)}};
  auto& large = pair.add(named("c"));
  for (auto* source : {&pair.a, &large}) source->create_topic("orders", 1, 1, configs);
  for (int age = 400; age > 0; --age) pair.fill(large, orders, 1, pair.clock.timestamp() - age * hour);
  pair.start_merge();
  pair.run_for(GENERATE(0s, 60s));
  auto route = merge_route(pair, large, pair.b);
  route.merge->batches = config::Batches::keep;  // one batch at a time
  route.merge->accepted = {"shared_keys"};
  pair.network.latency_min = pair.network.latency_max = 20ms;
  const auto other = start_mirror(pair, route);
  pair.run_for(2min);
  CHECK(pair.b.log_end(orders) == 400);
  CHECK(pair.b.segment_count(orders) == 1);
  CHECK(pair.b.topic_config("orders").value("segment.ms") == std::to_string(hour));
}

TEST_CASE("a merge fails if it was behind for longer than delete.retention.ms") {
  Merging pair;
  pair.create_orders({{"cleanup.policy", "compact"},
                      {"segment.ms", "1"},
                      {"min.cleanable.dirty.ratio", "0"},
                      {"delete.retention.ms", "600000"}});
  REQUIRE(pair.merge_once() == 0);
  for (int i = 0; i < 4; ++i) {
    pair.run_for(1s);
    REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), "same", "v"}}));
  }
  const bool is_late = GENERATE(true, false);
  pair.run_for(is_late ? 11min : 2min);
  REQUIRE(pair.a.read(orders).size() < 14);
  CHECK(pair.merge_once() == (is_late ? 1 : 0));
  CHECK(pair.has_logged("deleted keys may live on") == is_late);
}

TEST_CASE("records do not return to the cluster that they came from") {
  Merging pair;
  pair.create_orders();  // without a producer ID
  pair.b.create_topic("orders", 1, 1);
  pair.write_batches(pair.a, orders, 3);
  pair.write_batches(pair.b, orders, 4);
  if (GENERATE(true, false)) pair.options().into = pair.back.merge->into = "all";
  pair.start_merge();
  const auto opposite = start_mirror(pair, pair.back);
  pair.run_for(2min);
  for (const auto* cluster : {&pair.a, &pair.b})
    CHECK(merged_keys(*cluster, orders).size() + merged_keys(*cluster, {"all", 0}).size() == 17);
  CHECK(pair.mirror->status().total.returning == 4);
  CHECK(opposite->status().total.returning == 13);
}

TEST_CASE("a third cluster's records do not circulate between two topics") {
  Merging pair;
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  const bool skips = GENERATE(true, false);
  if (skips) pair.options().chained = pair.back.merge->chained = config::Chained::skip;
  pair.start_merge();
  const auto opposite = start_mirror(pair, pair.back);
  pair.run_for(10s);
  pair.write_batches(pair.a, orders, 1, mapping::layout::pack({99}, {5}).value);
  pair.write_batches(pair.a, orders, 1);
  pair.run_for(1min);
  CHECK(pair.a.log_end(orders) == 12);
  CHECK(pair.b.log_end(orders) == (skips ? 11 : 10));
  CHECK(pair.has_logged("Set --chained to skip") != skips);
}

TEST_CASE("records return to their cluster if they are to be copied") {
  Merging pair;
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.back.merge->into = "restored";
  pair.back.merge->chained = config::Chained::copy;
  REQUIRE(pair.copy_once(pair.back) == 0);
  CHECK(merged_keys(pair.a, {"restored", 0}) == merged_keys(pair.a, orders));
}

TEST_CASE("the source's state topic says which mapped IDs are the destination's") {
  Merging pair;
  pair.a.create_topic("orders", 1, 1);
  pair.a.create_topic("__mirror_state", 1, 1, {{"cleanup.policy", "compact"}});
  const auto store = [&](const auto& key, const auto& value) {
    const auto text = [](const mapping::Bytes& bytes) {
      return std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    };
    REQUIRE(pair.a.produce("User:admin", {"__mirror_state", 0},
                           {{pair.clock.timestamp(), text(encode(key)), text(encode(value))}}));
  };
  // A third cluster owns the destination's region, so the destination's producers have salts.
  const auto own = proxy::natural_source(pair.b.id());
  for (const auto& id : {std::string("third"), own.cluster_id})
    store(mapping::RegistrationKey{own.region, id, {}}, mapping::RegistrationValue{1, {}});
  const mapping::SaltKey narrow{pair.a.topic_id("orders"), 0, own.cluster_id, {5}};
  const mapping::SaltKey wide{narrow.topic_id, 0, own.cluster_id, {std::int64_t{1} << 40}};
  store(wide, mapping::SaltValue{99, "third", {}});
  const auto slot = [&](const mapping::SaltKey& key, std::int64_t salt) {
    return mapping::layout::pack(mapping::salted(own.region, salt), key.original_pid).value;
  };
  pair.write_batches(pair.a, orders, 2, slot(narrow, 0));
  const auto of_third = merged_keys(pair.a, orders);
  pair.write_batches(pair.a, orders, 2, slot(narrow, mapping::draw_salt(narrow, 0)));
  pair.write_batches(pair.a, orders, 2, slot(wide, 99));
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == of_third);
}

TEST_CASE("a merge splits batches that the destination finds too large") {
  Merging pair;
  pair.create_orders();
  pair.fill(pair.a, orders, 20, {}, 1000);
  pair.b.create_topic("orders", 1, 1, {{"max.message.bytes", "3000"}});
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
}

TEST_CASE("what the destination refuses fails a merge, until the remedy is applied") {
  Merging pair(secured, secured);
  pair.create_orders();
  pair.b.create_topic("orders", 1, 1);
  const auto follow = [&](const char* remedy, const char* key, const char* low, const char* high) {
    pair.b.alter_config("orders", {{{key, low}}});
    CHECK(pair.merge_once() == 1);
    CHECK(pair.has_logged(remedy));
    pair.b.alter_config("orders", {{{key, high}}});
  };
  SECTION("a large record") {
    pair.fill(pair.a, orders, 1, {}, 5000);
    follow("It takes 5072 bytes. Raise max.message.bytes of the topic there, which is 3000", "max.message.bytes",
           "3000", "9000");
  }
  SECTION("an old record") {
    pair.run_for(1min);
    follow("Raise message.timestamp.before.max.ms", "message.timestamp.before.max.ms", "1000", "86400000");
  }
  SECTION("a principal without Write") {
    const auto acl = allow(mirror_user, Operation::write, "*");
    pair.b.remove_acl(acl);
    CHECK(pair.merge_once() == 1);
    CHECK(pair.has_logged("--operation Write"));
    pair.b.add_acl(acl);
  }
  REQUIRE(pair.merge_once() == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
}

TEST_CASE("a record without a key from before its topic became compacted is merged after the printed remedy") {
  Merging pair({.cleaner_interval = 1h});
  pair.forth.maps_ids = true;
  pair.create_orders();
  REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), std::nullopt, "v"}}));
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact"}}});
  pair.start_merge();
  pair.run_for(1min);
  REQUIRE(pair.findings() == Codes{"blocked"});
  CHECK_THAT(pair.mirror->status().findings.at(0).text(),
             mentions("Set cleanup.policy=delete, retention.ms=-1 and retention.bytes=-1") && !mentions("proxy"));
  pair.b.alter_config("orders", {{{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}}});
  CHECK(pair.has_merged());
  pair.b.alter_config("orders", {{{"cleanup.policy", "compact"}}});
  pair.fill(pair.a, orders, 10);
  pair.run_for(1min);
  CHECK(pair.status_codes().empty());
  CHECK(pair.b.log_end(orders) == 21);
}

TEST_CASE("a merge does not copy a topic into itself, or succeed without a topic") {
  Merging pair;
  pair.create_orders();
  pair.forth.to = &pair.a;
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("would be copied into itself"));
  pair.options().into = "again";
  pair.forth.merge->topics = {"ordres"};
  CHECK(pair.merge_once() == 1);
  pair.forth.merge->topics = {"orders"};
  CHECK(pair.merge_once() == 0);
  CHECK(merged_keys(pair.a, {"again", 0}) == merged_keys(pair.a, orders));
}

}  // namespace standby
