// `merge` between clusters in memory. No proxy is between them, so their batches have no producer IDs.
#include <random>

#include "tests/standby/pair.hpp"

namespace standby {
namespace {

using Keys = std::vector<std::string>;

Keys keys_of(const Cluster& cluster, const TopicPartition& partition) {
  Keys keys;
  if (!cluster.has_topic(partition.topic)) return keys;
  for (const auto& record : cluster.read(partition)) keys.push_back(record.key.value_or(""));
  return keys;
}

struct Merging : Pair {
  using Pair::Pair;

  void start_merge() { mirror = start_mirror(*this, merging()); }
  int merge_once() { return copy_once(merging()); }
  bool has_merged() {
    return run_until([&] { return keys_of(b, orders) == keys_of(a, orders); }, 3min);
  }
  Route merging() const {
    auto route = forth;
    route.merge = proxy::MergeOptions{into};
    return route;
  }

  std::string into;
};

}  // namespace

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
    pair.forth.config.topics = {"orders"};
    pair.into = "orders";
  }
  pair.a.append_aborted(orders, 5);
  pair.fill(pair.a, orders, 10);
  REQUIRE(pair.merge_once() == 0);
  CHECK(keys_of(pair.b, orders) == keys_of(pair.a, orders));
  CHECK(pair.b.log_end(orders) == 20);
}

TEST_CASE("several topics go into one, which gets as many partitions as the widest") {
  Merging pair;
  pair.create_orders();
  pair.a.create_topic("invoices", 2, 1);
  pair.fill(pair.a, {"invoices", 1}, 5);
  pair.into = "all";
  REQUIRE(pair.merge_once() == 0);
  CHECK(keys_of(pair.b, {"all", 0}) == keys_of(pair.a, orders));
  CHECK(keys_of(pair.b, {"all", 1}) == keys_of(pair.a, {"invoices", 1}));
}

TEST_CASE("topics with different cleanup go only into a topic that the operator has created") {
  Merging pair;
  pair.create_orders({{"cleanup.policy", "compact"}});
  pair.a.create_topic("invoices", 1, 1);
  pair.into = "all";
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("create all with the settings"));
  CHECK_FALSE(pair.b.has_topic("all"));
  pair.b.create_topic("all", 2, 1, {{"cleanup.policy", "compact"}, {"message.timestamp.type", "LogAppendTime"}});
  CHECK(pair.merge_once() == 0);
  for (const auto* warning : {"removes records that the source keeps", "has LogAppendTime", "has more partitions"})
    CHECK(pair.has_logged(warning));
}

TEST_CASE("lost requests, stopped brokers and kills lose no record of a merge, and change no order") {
  const auto seed = GENERATE(range(1U, 21U));
  CAPTURE(seed);
  std::mt19937 random(seed);
  Merging pair({}, {.default_replication_factor = 3});
  pair.create_orders({}, 1, 3);
  for (int step = 0; step < 30; ++step) {
    if (!pair.mirror || random() % 8 == 0) pair.start_merge();
    pair.mirror->faults->decide = [&](const config::HostPort&, std::string_view) {
      return random() % 20 == 0 ? static_cast<memory::Fault>(random() % 5) : memory::Fault::none;
    };
    pair.fill(pair.a, orders, 30);
    auto& cluster = random() % 2 == 0 ? pair.a : pair.b;
    const auto node = static_cast<std::int32_t>(1 + random() % 3);
    cluster.stop_broker(node);
    pair.run_for(random() % 3000 * 1ms);
    cluster.start_broker(node);
  }
  pair.mirror.reset();
  REQUIRE(pair.merge_once() == 0);
  Keys first_copies;
  std::set<std::string> seen;
  for (const auto& key : keys_of(pair.b, orders))
    if (seen.insert(key).second) first_copies.push_back(key);
  CHECK(first_copies == keys_of(pair.a, orders));
}

TEST_CASE("a merge begins again when either topic is recreated") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(5s);
  if (GENERATE(true, false)) pair.mirror.reset();
  auto expected = keys_of(pair.a, orders);
  if (GENERATE(true, false)) {
    pair.b.delete_topic("orders");
  } else {
    pair.a.delete_topic("orders");
    pair.create_orders();
    std::ranges::copy(keys_of(pair.a, orders), std::back_inserter(expected));
  }
  if (!pair.mirror) pair.start_merge();
  CHECK(pair.run_until([&] { return keys_of(pair.b, orders) == expected; }, 3min));
}

TEST_CASE("a merge reports the records that the source has deleted meanwhile") {
  Merging pair;
  pair.create_orders();
  REQUIRE(pair.merge_once() == 0);
  pair.fill(pair.a, orders, 10);
  pair.a.delete_records(orders, 15);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.has_logged("the source deleted records before they were copied"));
  CHECK(pair.b.log_end(orders) == 15);
}

TEST_CASE("a commit beyond the source's end stops a merge until the group is reset") {
  Merging pair;
  pair.create_orders();
  pair.forth.config.group = "merge";
  pair.a.commit("merge", orders, 50);
  if (GENERATE(true, false)) pair.start_merge();  // another instance has the partition
  pair.run_for(5s);
  CHECK(pair.merge_once() == 1);
  pair.mirror.reset();
  CHECK(pair.has_logged("--reset-offsets"));
  pair.a.commit("merge", orders, 4);
  REQUIRE(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 6);
}

TEST_CASE("partitions that the source adds wait for the destination's, and the others continue") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  const TopicPartition added{"orders", 1};
  pair.a.add_partitions("orders", 2);
  pair.fill(pair.a, added, 5);
  REQUIRE(pair.run_until([&] { return pair.has_logged("--partitions 2"); }));
  pair.fill(pair.a, orders, 5);
  CHECK(pair.has_merged());
  pair.b.add_partitions("orders", 2);
  CHECK(pair.run_until([&] { return keys_of(pair.b, added) == keys_of(pair.a, added); }, 1min));
}

TEST_CASE("a merge splits batches that the destination finds too large") {
  Merging pair;
  pair.create_orders();
  pair.fill(pair.a, orders, 20, {}, 1000);
  pair.b.create_topic("orders", 1, 1, {{"max.message.bytes", "3000"}});
  REQUIRE(pair.merge_once() == 0);
  CHECK(keys_of(pair.b, orders) == keys_of(pair.a, orders));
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
    follow("Raise max.message.bytes", "max.message.bytes", "3000", "9000");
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
  CHECK(keys_of(pair.b, orders) == keys_of(pair.a, orders));
}

TEST_CASE("a merge does not copy a topic into itself, or succeed without a topic") {
  Merging pair;
  pair.create_orders();
  pair.forth.to = &pair.a;
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("would be copied into itself"));
  pair.into = "again";
  pair.forth.config.topics = {"ordres"};
  CHECK(pair.merge_once() == 1);
  pair.forth.config.topics = {"orders"};
  CHECK(pair.merge_once() == 0);
  CHECK(keys_of(pair.a, {"again", 0}) == keys_of(pair.a, orders));
}

}  // namespace standby
