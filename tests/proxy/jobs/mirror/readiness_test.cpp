// Ready means that `failover` would work now.
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

const memory::Options two_in_sync{.topic_defaults = {{"min.insync.replicas", "2"}}, .default_replication_factor = 2};
const TopicPartition records_log{proxy::records_topic_name, 0};

std::int32_t replica_of(const Cluster& cluster, const TopicPartition& partition,
                        const std::vector<std::int32_t>& but_none_of) {
  for (const auto node : cluster.replicas(partition))
    if (std::ranges::count(but_none_of, node) == 0) return node;
  throw std::logic_error("the partitions have the same brokers");
}

}  // namespace

TEST_CASE("a new copy is as strong as its source, and promotion restores min.insync.replicas") {
  Pair pair;
  pair.create_orders({{"min.insync.replicas", "2"}}, 1, 2);
  pair.start();
  CHECK(pair.b.replicas(orders).size() == 2);
  CHECK_FALSE(pair.status(pair.forth).notes.contains("weaker_copy"));
  pair.expect(0, GENERATE(Verb::promote, Verb::forced_failover), pair.forth);
  CHECK(pair.b.topic_config("orders").value("min.insync.replicas") == "2");
}

TEST_CASE("a copy gets the destination's default replication factor if that is higher") {
  Pair pair({}, {.default_replication_factor = 3});
  pair.create_orders();
  pair.start();
  CHECK(pair.b.replicas(orders).size() == 3);
}

TEST_CASE("a weaker copy is reported, and stays writable after its promotion") {
  const bool is_chosen = GENERATE(true, false);
  Pair pair({}, {.brokers = is_chosen ? 3 : 1});
  if (is_chosen) pair.forth.config.replication_factor = 1;
  pair.create_orders({{"min.insync.replicas", "2"}}, 1, 3);
  CHECK_THAT(pair.dry_run(pair.forth).text(), mentions("3 at the source and 1 at the destination"));
  pair.start();
  CHECK(pair.status(pair.forth).notes.contains("weaker_copy"));
  CHECK_THAT(pair.expect(0, Verb::promote, pair.forth), mentions("min.insync.replicas is 1 instead of 2"));
  CHECK(pair.b.accepts_writes(app, orders));
}

TEST_CASE("a partition under min.insync.replicas is not ready, and failover opens the others") {
  auto options = two_in_sync;
  options.has_authorizer = true;
  Pair pair(secured, options);
  pair.create_orders({}, 2);
  pair.start();
  const TopicPartition healthy{"orders", 1};
  const auto node = replica_of(pair.b, orders, pair.b.replicas(healthy));
  pair.b.stop_broker(node);
  CHECK_THAT(pair.expect_status({"unavailable"}), mentions("orders-0"));
  pair.expect(3, Verb::promote, pair.forth);
  CHECK_THAT(pair.expect(1, Verb::forced_failover, pair.forth), mentions("orders-0"));
  CHECK(pair.b.accepts_writes(app, healthy));

  pair.b.start_broker(node);
  pair.expect(0, Verb::forced_failover, pair.forth);
  CHECK(pair.b.accepts_writes(app, orders));
}

TEST_CASE("topic records under min.insync.replicas are not ready, and failover names them") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.b.alter_config(records_log.topic, {{{"min.insync.replicas", "3"}}});
  const auto node = replica_of(pair.b, records_log, pair.b.replicas(orders));
  pair.b.stop_broker(node);
  pair.expect_status({"unavailable"});
  CHECK_THAT(pair.expect(3, Verb::forced_failover, pair.forth),
             mentions("__mirrorpid_topics") && mentions("NOT_ENOUGH_REPLICAS"));

  if (GENERATE(true, false))
    pair.b.start_broker(node);
  else
    pair.b.alter_config(records_log.topic, {{{"min.insync.replicas", "2"}}});
  pair.expect_status({});
  pair.expect(0, Verb::forced_failover, pair.forth);
}

TEST_CASE("a destination where groups cannot commit is not ready") {
  Pair pair;
  pair.create_orders({}, 1, 3);
  pair.a.commit("billing", orders, 5);
  pair.start();
  pair.b.alter_config("__consumer_offsets", {{{"min.insync.replicas", "3"}}});
  pair.b.stop_broker(1);
  CHECK_THAT(pair.expect_status({"unavailable"}), mentions("__consumer_offsets"));
  pair.b.start_broker(1);
  pair.expect_status({});
}

TEST_CASE("a copy with fewer replicas in sync than its source demands is not ready") {
  Pair pair;
  pair.create_orders({{"min.insync.replicas", "3"}}, 1, 3);
  pair.start();
  pair.b.stop_broker(1);
  CHECK(pair.status(pair.forth).reasons.contains("weaker_copy"));
  pair.b.start_broker(1);
  CHECK_FALSE(pair.status(pair.forth).reasons.contains("weaker_copy"));
}

TEST_CASE("an application's member in the mirror's group fails status and promote, but not a failover") {
  Pair pair;
  pair.create_orders();
  pair.start();
  const auto group = pair.record(pair.b, "orders").value().mirror.group;
  pair.mirror.reset();
  pair.a.set_members(group, {{"billing", "/127.0.0.1", std::set<std::string>{"other"}}});
  CHECK_FALSE(pair.status(pair.forth).reasons.contains("foreign_group"));
  pair.a.set_members(group, {{"billing", "/127.0.0.1", std::set<std::string>{"orders"}}});
  CHECK(pair.status(pair.forth).reasons.contains("foreign_group"));
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("an application's member"));
  pair.a.stop();
  pair.expect(0, Verb::failover, pair.forth);
}

TEST_CASE("an instance is not ready for a failover while an application is a member of its group") {
  Pair pair;
  pair.create_orders();
  pair.start();
  const auto group = pair.record(pair.b, "orders").value().mirror.group;
  const auto is_ready = [&] {
    pair.run_for(1min);
    Metrics metrics;
    pair.mirror->add_metrics(metrics);
    return metrics.sum("mirror_failover_ready") == 1;
  };
  REQUIRE(is_ready());
  pair.mirror.reset();
  pair.a.set_members(group, {{"billing", "/127.0.0.1", std::set<std::string>{"orders"}}});
  pair.mirror = start_mirror(pair, pair.forth);
  CHECK_FALSE(is_ready());
  CHECK(pair.has_logged("an application has joined"));
  pair.a.set_members(group, {pair.a.members(group).back()});
  CHECK(is_ready());
}

TEST_CASE("the dry run finds a policy that forbids the topic records") {
  Pair pair;
  pair.create_orders();
  pair.b.topic_policy = [](const std::string& topic, const kafka::Configs&) {
    return topic.starts_with("__") ? std::optional<std::string>("no leading underscores") : std::nullopt;
  };
  const auto outcome = pair.dry_run(pair.forth);
  CHECK(outcome.exit_code != 0);
  CHECK_THAT(outcome.text(), mentions("__mirrorpid_topics") && mentions("no leading underscores"));

  for (const auto* topic : {"__mirrorpid_topics", "__mirrorpid_group_offsets", "__mirrorpid_progress"})
    pair.b.create_topic(topic, 1, 3, {{"cleanup.policy", "compact"}});
  CHECK(pair.dry_run(pair.forth).exit_code == 0);
  pair.start();
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("ACLs that were never synced are not ready, and failover warns") {
  Pair pair(secured, secured);
  pair.create_orders();
  pair.a.remove_acl(allow(mirror_user, Operation::alter, "kafka-cluster", Acl::Resource::cluster));
  pair.forth.config.topics = {"orders"};  // without that permission, patterns could miss something
  pair.forth.config.groups = {"billing"};
  pair.start();
  CHECK(pair.status(pair.forth).reasons.contains("acls"));
  SECTION("as they are") {
    pair.a.stop();
    CHECK_THAT(pair.expect(0, Verb::failover, pair.forth), mentions("its ACLs have never been synced"));
  }
  SECTION("created by hand") {
    pair.b.add_acl(allow(app, Operation::write, "orders"));
    pair.forth.config.acls = false;
    pair.start();
    pair.run_for(15s);
    pair.expect_status({});
  }
}

TEST_CASE("an ACL that the destination does not know is skipped and named") {
  Pair pair(secured, memory::as_kafka_3_9(secured));
  pair.create_orders();
  pair.a.add_acl(allow(app, Operation::write, "pay", Acl::Resource::transactional_id));
  auto acl = allow(app, Operation::two_phase_commit, "pay", Acl::Resource::transactional_id);
  acl.permission = GENERATE(Acl::Permission::allow, Acl::Permission::deny);
  pair.a.add_acl(acl);
  pair.start();
  CHECK_THAT(pair.expect(0, GENERATE(Verb::promote, Verb::forced_failover), pair.forth), mentions("TwoPhaseCommit"));
  CHECK(pair.state(pair.b, "orders") == State::promoted);
  CHECK(pair.b.accepts_writes(app, orders));
  CHECK(pair.b.may(app, Acl::Resource::transactional_id, "pay", Operation::write));
}

TEST_CASE("an ALLOW is withheld if the destination cannot enforce the DENY that limits it") {
  Pair pair(secured, memory::as_kafka_3_9(secured));
  pair.create_orders();
  auto range = deny("User:reader", Operation::read, "orders");
  range.host = "127.0.0.0/8";
  pair.a.add_acl(range);
  pair.a.add_acl(allow("User:reader", Operation::read, "orders"));
  pair.start();
  CHECK_FALSE(pair.b.may("User:reader", Acl::Resource::topic, "orders", Operation::read));
  CHECK_THAT(pair.expect_status({"acls"}), mentions("127.0.0.0/8"));
  pair.expect(3, Verb::promote, pair.forth);

  pair.a.remove_acl(range);
  range.host = "127.0.0.1";
  pair.a.add_acl(range);
  pair.expect(0, Verb::promote, pair.forth);
  CHECK(pair.b.acls().contains(range));
  CHECK(pair.b.acls().contains(allow("User:reader", Operation::read, "orders")));
}

TEST_CASE("failover keeps failing for a withheld ACL until that access is granted") {
  Pair pair(secured, memory::as_kafka_3_9(secured));
  pair.create_orders();
  auto range = deny("User:reader", Operation::read, "orders");
  range.host = "127.0.0.0/8";
  pair.a.add_acl(range);
  pair.a.add_acl(allow("User:reader", Operation::read, "orders"));
  pair.start();
  pair.a.stop();
  for (int run = 0; run < 2; ++run) CHECK_THAT(pair.expect(1, Verb::failover, pair.forth), mentions("127.0.0.0/8"));
  CHECK(pair.b.accepts_writes(app, orders));
  pair.b.add_acl(allow("User:reader", Operation::read, "orders"));
  pair.expect(0, Verb::failover, pair.forth);
}

TEST_CASE("the ACLs of a recreated source do not open the old copy") {
  Pair pair(secured, secured);
  pair.create_orders();
  pair.a.add_acl(allow("User:old", Operation::read, "orders"));
  pair.start();
  pair.a.delete_topic("orders");
  pair.run_for(GENERATE(0s, 60s));
  pair.a.create_topic("orders", 1, 1);
  auto acl = allow("User:new", Operation::read, "orders");
  acl.pattern = GENERATE(Acl::Pattern::literal, Acl::Pattern::prefixed);
  pair.a.add_acl(acl);
  pair.run_for(3min);
  CHECK_FALSE(pair.b.may("User:new", Acl::Resource::topic, "orders", Operation::read));
  pair.expect(1, Verb::failover, pair.forth);
  CHECK_FALSE(pair.b.may("User:new", Acl::Resource::topic, "orders", Operation::read));
  CHECK(pair.b.may("User:old", Acl::Resource::topic, "orders", Operation::read));
}

TEST_CASE("a copy keeps its ACLs when the source topic is deleted with its own") {
  Pair pair(secured, secured);
  pair.create_orders();
  pair.start();
  pair.a.delete_topic("orders");
  pair.a.remove_acl(allow(app, Operation::write, "orders"));
  pair.run_for(2min);
  pair.expect(0, Verb::failover, pair.forth);
  CHECK(pair.b.accepts_writes(app, orders));
}

TEST_CASE("a failover that releases a DENY for its own principal finishes when a partition is back") {
  Pair pair(secured, secured);
  pair.create_orders({{"retention.ms", "86400000"}}, 2);
  pair.a.add_acl(deny(mirror_user, Operation::alter_configs, "orders"));
  pair.start();
  const auto node = pair.b.leader(orders);
  pair.b.stop_broker(node);
  pair.expect(1, Verb::forced_failover, pair.forth);
  pair.b.start_broker(node);
  pair.expect(0, Verb::forced_failover, pair.forth);
  CHECK(pair.b.topic_config("orders").value("retention.ms") == "86400000");
  CHECK(pair.b.acls().contains(deny(mirror_user, Operation::alter_configs, "orders")));
}

TEST_CASE("a partition that is added to a prepared topic is promoted with it") {
  Pair pair;
  pair.create_orders();
  pair.start();
  if (GENERATE(true, false)) pair.mirror.reset();
  pair.expect(0, Verb::prepare, pair.forth);
  pair.a.add_partitions("orders", 2);
  pair.expect(0, Verb::commit, pair.forth);
  CHECK(pair.b.partitions("orders") == 2);
  CHECK(pair.record(pair.b, "orders").value().cutover.offsets == std::vector<std::int64_t>{10, 0});
}

TEST_CASE("failover deletes the padding of an unfinished first copy") {
  Pair pair;
  pair.create_orders();
  pair.a.append_aborted(orders, 100'000);
  pair.a.delete_records(orders, pair.a.log_end(orders));
  pair.mirror = start_mirror(pair, pair.forth);
  pair.mirror->faults->decide = [&](const config::HostPort&, std::string_view api) {
    return api == "DeleteRecords" && pair.b.log_end(orders) > 0 ? memory::Fault::lose_request : memory::Fault::none;
  };
  REQUIRE(pair.run_until([&] { return pair.b.has_topic("orders") && pair.b.log_end(orders) > 0; }));
  pair.mirror.reset();
  REQUIRE_FALSE(pair.b.read(orders).empty());
  pair.expect(1, Verb::forced_failover, pair.forth);
  CHECK(pair.b.read(orders).empty());
}

TEST_CASE("failover moves the topics that have a copy, and names the other") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.a.stop();
  pair.forth.config.topics = {"orders", "invoices"};
  CHECK_THAT(pair.expect(1, Verb::failover, pair.forth), mentions("invoices"));
  CHECK(pair.state(pair.b, "orders") == State::promoted);
}

TEST_CASE("reverse finds the permissions that it lacks before it changes anything") {
  Pair pair(secured, secured);
  pair.create_orders();
  pair.start();
  pair.expect(0, Verb::promote, pair.forth);
  const auto acl = allow(mirror_user, GENERATE(Operation::create, Operation::alter_configs), "*");
  pair.a.remove_acl(acl);
  pair.expect(3, Verb::reverse, pair.back);
  pair.a.add_acl(acl);
  pair.expect(0, Verb::reverse, pair.back);
}

TEST_CASE("a principal that could not fail over is not ready") {
  Pair pair(secured, secured);
  pair.create_orders();
  pair.start();
  const auto acl = GENERATE(allow(mirror_user, Operation::alter_configs, "*"),
                            allow(mirror_user, Operation::alter, "kafka-cluster", Acl::Resource::cluster));
  pair.b.remove_acl(acl);
  CHECK(pair.status(pair.forth).reasons.contains("not_permitted"));
  pair.b.add_acl(acl);
  pair.expect_status({});
  pair.expect(0, Verb::forced_failover, pair.forth);
}

}  // namespace standby
