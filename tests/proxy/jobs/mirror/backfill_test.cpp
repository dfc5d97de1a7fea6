// The first copy of a history with many holes, from its plan until all replicas are in sync.
#include "proxy/jobs/mirror/sync/backfill.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"
#include "proxy/jobs/mirror/preflight/estimate.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

using proxy::verification::BacklogPath;
using Nodes = std::vector<std::int32_t>;

const TopicPartition plain_orders{"orders", 1};

// Partition 0 has a history of transactions, and partition 1 has no holes. The destination asks for two replicas.
struct History : Pair {
  explicit History(int transactions = 100, const kafka::Configs& configs = {}, int brokers = 3)
      : Pair({}, {.brokers = brokers, .topic_defaults = {{"min.insync.replicas", "2"}}, .has_authorizer = true}) {
    create_orders(configs, 2, 3);
    fill(a, plain_orders, 10);
    commit(transactions);
    forth.config.backfill = config::Backfill::always;
  }

  void commit(int transactions) {
    for (int i = 0; i < transactions; ++i) {
      const std::vector<codec::Record> records{{clock.timestamp(), std::to_string(++keys), "value"}};
      REQUIRE(a.produce_in_transaction(app, "history", orders, records));
      REQUIRE(a.end_transaction("history", true));
    }
  }

  bool is_shrunk() { return b.has_topic("orders") && b.replicas(orders).size() == 1; }

  void start_backfill() {
    mirror = start_mirror(*this, forth);
    REQUIRE(run_until([&] { return is_shrunk(); }, 1min));
  }

  void check_restored() {
    CHECK(b.replicas(orders) == Nodes{1, 2, 3});
    CHECK_FALSE(b.topic_config("orders").overrides.contains("min.insync.replicas"));
    CHECK_FALSE(record(b, "orders").value().replicas);
  }

  void check_finished() {
    REQUIRE(has_copy(a, b));
    check_restored();
    run_for(5s);
    expect_status({});
    CHECK(verify(forth) == 0);
  }

  BacklogPath predicted_path() {
    Clients clients(*this, forth);
    const std::vector<proxy::SelectedTopic> topics{{.name = "orders", .destination_name = "orders", .partitions = 2}};
    for (auto* client : {&clients.source, &clients.destination}) {
      const auto refresh = client->refresh_metadata();
      REQUIRE(run_until([&] { return refresh.is_done(); }));
    }
    auto task = proxy::verification::estimate_topics(forth.config, clients.source, clients.destination, topics,
                                                     proxy::verification::Extent::existing_records);
    REQUIRE(run_until([&] { return task.is_done(); }));
    return task.result().topics.at(0).backlog;
  }
};

}  // namespace

TEST_CASE("a backfill takes the followers of the partition with holes, and is not ready until they are in sync") {
  History pair;
  pair.start_backfill();
  CHECK(pair.b.replicas(plain_orders).size() == 3);
  CHECK(pair.b.topic_config("orders").value("min.insync.replicas") == "1");
  pair.mirror.reset();
  CHECK_THAT(pair.status(pair.forth).text, mentions("lack replicas"));
  pair.expect(3, Verb::promote, pair.forth);
  pair.mirror = start_mirror(pair, pair.forth);
  pair.check_finished();
}

TEST_CASE("the dry run and the mirror choose a backfill by the number of holes") {
  const bool has_many = GENERATE(false, true);
  History pair(has_many ? 3500 : 1000);
  pair.forth.config.backfill = config::Backfill::automatic;
  CHECK((pair.predicted_path() == BacklogPath::backfill) == has_many);
  CHECK(pair.copy_once(pair.forth) == 0);
  CHECK(pair.has_logged("backfill") == has_many);
  pair.check_restored();
  CHECK(has_all_records(pair.a, pair.b, "orders"));
}

TEST_CASE("another instance resumes a backfill after a crash at any time") {
  History pair;
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(GENERATE(range(0, 24)) * GENERATE(30ms, 400ms));
  pair.mirror.reset();
  pair.mirror = start_mirror(pair, pair.forth);
  const auto second = start_mirror(pair, pair.forth);
  pair.check_finished();
}

TEST_CASE("a failover during a backfill gives the replicas back") {
  History pair;
  pair.start_backfill();
  if (GENERATE(false, true)) pair.mirror.reset();
  pair.a.stop();
  pair.expect(1, Verb::failover, pair.forth);
  CHECK(pair.state(pair.b, "orders") == State::promoted);
  pair.run_for(20s);
  pair.check_restored();
}

TEST_CASE("after a failover during a backfill, no single replica acknowledges a record") {
  Pair pair(secured, {.topic_defaults = {{"min.insync.replicas", "2"}}, .has_authorizer = true});
  pair.create_orders({}, 1, 3);
  pair.forth.config.backfill = config::Backfill::always;
  for (int i = 0; i < 3000; ++i) {
    pair.fill(pair.a, orders, 1);
    pair.a.append_aborted(orders, 1);
  }
  pair.network.latency_min = pair.network.latency_max = 20ms;
  pair.mirror = start_mirror(pair, pair.forth);
  REQUIRE(pair.run_until([&] { return pair.b.has_topic("orders") && pair.b.log_end(orders) > 100; }));
  REQUIRE(pair.b.replicas(orders).size() == 1);
  pair.a.stop();
  const auto command = start_command(pair, Verb::failover, pair.forth);
  while (!pair.b.may(app, Acl::Resource::topic, "orders", Operation::write)) {
    REQUIRE_FALSE(command->outcome());
    pair.run_for(5ms);
  }
  CHECK(pair.b.topic_config("orders").value("min.insync.replicas") == "2");
}

TEST_CASE("with a follower down, a backfill ends as an ordinary under-replicated copy") {
  History pair;
  pair.start_backfill();
  pair.b.stop_broker(3);
  SECTION("the mirror") {
    REQUIRE(pair.has_copy(pair.a, pair.b));
  }
  SECTION("a failover, which says that the end was not confirmed") {
    pair.mirror.reset();
    pair.a.stop();
    CHECK_THAT(pair.expect(1, Verb::failover, pair.forth), mentions("may be at wrong offsets"));
  }
  CHECK(pair.b.accepts_writes("User:admin", orders));
  CHECK(pair.b.topic_config("orders").value("min.insync.replicas") == "2");
  CHECK(pair.b.replicas(orders) == Nodes{1, 2, 3});
}

TEST_CASE("a backfill ends without its source, and its end stays unconfirmed until that returns") {
  History pair(3000);
  pair.network.latency_min = pair.network.latency_max = 50ms;
  pair.start_backfill();
  REQUIRE(pair.run_until([&] { return pair.b.log_end(orders) > 100; }));
  const bool is_whole = GENERATE(false, true);
  is_whole ? pair.a.stop() : pair.a.stop_broker(pair.a.leader(orders));
  if (is_whole && GENERATE(false, true)) pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(7min);
  pair.check_restored();
  if (!is_whole) return;
  CHECK(pair.status(pair.forth).reasons.contains("unconfirmed_end"));
  pair.network.latency_min = pair.network.latency_max = 1ms;
  pair.a.start();
  pair.check_finished();
  CHECK_FALSE(pair.record(pair.b, "orders").value().is_end_unconfirmed);
}

TEST_CASE("a backfill whose only replica is down is stuck, and names the remedy") {
  History pair;
  pair.start_backfill();
  const auto only = pair.b.leader(orders);
  pair.b.stop_broker(only);
  pair.run_for(12min);
  CHECK(pair.mirror->status().stuck_backfills == Codes{"orders"});
  CHECK_THAT(pair.status(pair.forth).text, mentions("--election-type unclean"));
  pair.mirror->faults->decide = [](const config::HostPort&, std::string_view api) {
    return api == "Metadata" ? memory::Fault::lose_request : memory::Fault::none;
  };
  CHECK_FALSE(pair.run_until([&] { return pair.mirror->status().stuck_backfills.empty(); }, 1min));
  pair.mirror->faults->decide = nullptr;
  pair.b.start_broker(only);
  pair.check_finished();
  pair.run_for(20s);
  CHECK(pair.mirror->status().stuck_backfills.empty());
}

TEST_CASE("the replicas after a backfill keep the operator's placement, and prefer running brokers") {
  const auto placed = [](Nodes present, const Nodes& running) {
    return proxy::placement_after_backfill(std::move(present), {1, 2, 3}, running, 0);
  };
  CHECK(placed({1}, {1, 2, 3, 4}) == Nodes{1, 2, 3});
  CHECK(placed({1}, {1, 2}) == Nodes{1, 2, 3});
  CHECK(placed({1}, {1, 2, 4}) == Nodes{1, 2, 4});
  CHECK(placed({4}, {1, 2, 3, 4}) == Nodes{4, 2, 3});
  CHECK(placed({1, 4}, {1, 2, 3, 4}) == Nodes{1, 4, 2});
  CHECK(placed({4, 1}, {1, 2, 3, 4}) == Nodes{4, 2, 3});  // the move is in progress
  CHECK(placed({2}, {1, 2, 3, 4}) == Nodes{2, 3, 4});
  CHECK(placed({4, 5, 6}, {1, 2, 3, 4}) == Nodes{4, 5, 6});
}

TEST_CASE("a backfill is chosen by the time that it saves") {
  CHECK(proxy::saves_time({3100, 1e6}, 0));
  CHECK_FALSE(proxy::saves_time({2900, 1e6}, 0));
  CHECK_FALSE(proxy::saves_time({3100, 500e9}, 0));
  CHECK(proxy::saves_time({2e6, 500e9}, 0));
  CHECK_FALSE(proxy::saves_time({3100, 500e6}, 1 << 20));
}

TEST_CASE("a destination that refuses reassignments gets a pipelined backlog") {
  History pair(3500);
  pair.network.latency_min = pair.network.latency_max = 5ms;
  pair.b.refused_apis["AlterPartitionReassignments"] = kafka::Code::cluster_authorization_failed;
  CHECK(pair.predicted_path() == BacklogPath::pipelined);
  pair.start();
  CHECK(pair.has_logged("not backfilled"));
  CHECK(pair.mirror->status().total.pipelined > 2500);
  pair.check_finished();
}

TEST_CASE("a backfill ends early if it is refused, ignored, undone or turned off") {
  History pair;
  SECTION("refused") {
    pair.b.topic_policy = [](const std::string&, const kafka::Configs& configs) {
      return configs.contains("min.insync.replicas") ? std::optional<std::string>("fixed") : std::nullopt;
    };
    pair.mirror = start_mirror(pair, pair.forth);
  }
  SECTION("ignored") {
    pair.b.ignored_settings = {"min.insync.replicas"};
    pair.start_backfill();
  }
  SECTION("undone") {
    pair.commit(3000);
    pair.network.latency_min = pair.network.latency_max = 50ms;
    pair.start_backfill();
    REQUIRE(pair.run_until([&] { return pair.b.log_end(orders) > 100; }));
    pair.b.add_replicas(orders);
    pair.network.latency_min = pair.network.latency_max = 1ms;
  }
  SECTION("turned off") {
    pair.start_backfill();
    pair.mirror.reset();
    pair.forth.config.backfill = config::Backfill::never;
    pair.mirror = start_mirror(pair, pair.forth);
  }
  REQUIRE(pair.run_until([&] { return pair.state(pair.b, "orders") == State::mirroring; }));
  pair.check_finished();
  CHECK(pair.has_logged("the backfill ends early"));
}

TEST_CASE("a backfill gives the replicas back to a copy that cannot finish") {
  const bool is_once = GENERATE(false, true);
  History pair;
  pair.start_backfill();
  pair.mirror.reset();
  SECTION("another producer has written") {
    pair.fill(pair.b, orders, 1);
    pair.commit(100);
  }
  SECTION("the source was recreated") {
    pair.a.delete_topic("orders");
    pair.create_orders({}, 2, 3);
  }
  SECTION("the source was recreated with fewer partitions") {
    pair.a.delete_topic("orders");
    pair.create_orders({}, 1, 3);
  }
  if (is_once) {
    CHECK(pair.copy_once(pair.forth) != 0);
  } else {
    pair.mirror = start_mirror(pair, pair.forth);
    pair.run_for(2min);
  }
  pair.check_restored();
  CHECK_FALSE(pair.status(pair.forth).is_ready());
}

TEST_CASE("a backfill gives the replicas back when its topic is deleted or excluded") {
  History pair;
  pair.start_backfill();
  if (GENERATE(false, true))
    pair.a.delete_topic("orders");
  else
    pair.forth.config.exclude = {"orders"};
  pair.mirror.reset();
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(6min);
  pair.check_restored();
  CHECK(pair.has_logged("the backfill ends early"));
}

TEST_CASE("a short run ends the backfill of a topic that no instance selects any more") {
  History pair;
  pair.start_backfill();
  pair.mirror.reset();
  pair.run_for(1min);
  pair.a.create_topic("other", 1, 1);
  pair.forth.config.exclude = {"orders"};
  CHECK(pair.copy_once(pair.forth) == 0);
  pair.check_restored();
}

TEST_CASE("no backfill begins while a broker of the copy is down") {
  History pair;
  pair.b.create_topic("orders", 2, 3);
  pair.b.stop_broker(3);
  pair.run_for(30s);
  CHECK(pair.copy_once(pair.forth) == 0);
  CHECK(pair.has_logged("not backfilled, because of a replica that is not in sync"));
}

TEST_CASE("a mirror that takes over the end of a chain finishes its backfill") {
  History pair;
  auto& c = pair.add(named("c"));
  auto onward = route(c, pair.b);
  onward.config.backfill = config::Backfill::always;
  REQUIRE(pair.copy_once(route(pair.a, c)) == 0);
  pair.mirror = start_mirror(pair, onward);
  REQUIRE(pair.run_until([&] { return pair.is_shrunk(); }, 1min));
  pair.mirror = start_mirror(pair, pair.forth);
  pair.check_finished();
}

TEST_CASE("the operator can move the single replica, and retire its broker") {
  History pair(100, {}, 4);
  pair.start_backfill();
  const auto retired = pair.b.leader(orders);
  pair.b.reassign(orders, {4, retired});
  pair.b.stop_broker(retired);
  pair.b.reassign(orders, {4});
  REQUIRE(pair.has_copy(pair.a, pair.b));
  CHECK(pair.b.replicas(orders).size() == 3);
  CHECK(std::ranges::count(pair.b.replicas(orders), retired) == 0);
}

TEST_CASE("a replica that the operator has added while no mirror ran stays") {
  History pair(100, {}, 4);
  pair.start_backfill();
  pair.mirror.reset();
  pair.b.reassign(orders, {1, 4});
  CHECK(pair.copy_once(pair.forth) == 0);
  CHECK(pair.b.replicas(orders) == Nodes{1, 4, 2});
}

TEST_CASE("a backfill gives a prepared topic its own min.insync.replicas back") {
  History pair;
  pair.b.create_topic("orders", 2, 3, {{"min.insync.replicas", "3"}});
  pair.start_backfill();
  REQUIRE(pair.has_copy(pair.a, pair.b));
  CHECK(pair.b.topic_config("orders").value("min.insync.replicas") == "3");
}

TEST_CASE("partitions and chained copies that are created during a backfill get all replicas") {
  History pair;
  auto& c = pair.add(named("c"));
  pair.start_backfill();
  const auto next = start_mirror(pair, route(pair.b, c));
  pair.a.add_partitions("orders", 3);
  REQUIRE(pair.run_until([&] { return pair.b.partitions("orders") == 3; }));
  CHECK(pair.b.replicas({"orders", 2}).size() == 3);
  CHECK(c.replicas(orders).size() == 3);
  pair.check_finished();
}

TEST_CASE("a compacted topic is padded, and then backfilled") {
  History pair(100, {{"cleanup.policy", "compact,delete"}});
  pair.a.delete_records(orders, 10);
  pair.start_backfill();
  CHECK(pair.b.log_start(orders) == 10);
  pair.check_finished();
}

}  // namespace standby
