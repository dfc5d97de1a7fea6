// The remedies of everyday findings, each followed until the standby is ready.
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

// A standby that is ready, and has no running mirror.
struct Copied : Pair {
  Copied() : Pair(secured, secured) {
    create_orders();
    a.commit("billing", orders, 5);
    copy();
  }

  void copy() { REQUIRE(copy_once(forth) == 0); }

  void expect_reason(const std::string& code, const std::string& remedy) {
    const auto result = status(forth);
    INFO(result.text);
    REQUIRE(result.reasons.contains(code));
    REQUIRE_THAT(result.text, mentions(remedy));
  }

  void expect_note(const std::string& code, const std::string& remedy) {
    const auto result = status(forth);
    INFO(result.text);
    REQUIRE(result.notes.contains(code));
    REQUIRE_THAT(result.text, mentions(remedy));
  }
};

}  // namespace

TEST_CASE("a mirror's run remedies what it has not copied yet") {
  Copied pair;
  SECTION("a topic") {
    pair.a.create_topic("invoices", 1, 1);
    pair.expect_reason("missing", "Start `mirrorpid mirror`");
  }
  SECTION("a partition") {
    pair.a.add_partitions("orders", 2);
    pair.expect_reason("partition_count", "Start `mirrorpid mirror`");
  }
  SECTION("records") {
    pair.fill(pair.a, orders, 1);
    pair.expect_reason("not_running", "Start `mirrorpid mirror`");
  }
  SECTION("a commit") {
    pair.a.commit("billing", orders, 7);
    pair.expect_reason("group_behind", "Run `mirrorpid mirror`");
  }
  SECTION("an ACL") {
    pair.a.add_acl(allow("User:reader", Operation::read, "orders"));
    pair.expect_reason("acls", "with --acls");
  }
  SECTION("a quota") {
    pair.forth.config.quotas = true;
    for (auto* cluster : {&pair.a, &pair.b})
      cluster->add_acl(allow(mirror_user, Operation::alter_configs, "kafka-cluster", Acl::Resource::cluster));
    pair.a.quotas()[{{{"user", "app"}}, "producer_byte_rate"}] = 1000;
    pair.expect_reason("quotas", "with --quotas");
  }
  SECTION("a topic record") {
    pair.b.delete_topic(proxy::records_topic_name);
    pair.expect_reason("unrecorded", "run `mirrorpid mirror`");
  }
  SECTION("a setting") {
    pair.b.alter_config("orders", {{{"retention.ms", "3600000"}}});
    pair.expect_reason("settings", "A running mirror corrects that");
  }
  pair.copy();
  pair.expect_status({});
}

TEST_CASE("a forgotten mirror leaves a promoted topic alone after the topic records are deleted") {
  Copied pair;
  const bool is_reversed = GENERATE(false, true);
  pair.expect(0, Verb::promote, pair.forth);
  if (is_reversed) pair.expect(0, Verb::reverse, pair.back);
  pair.b.delete_topic(proxy::records_topic_name);
  pair.b.commit("billing", orders, 2);
  pair.b.alter_config("orders", {{{"retention.ms", "2592000000"}}});
  pair.run_for(2s);

  CHECK(pair.copy_once(pair.forth) == (is_reversed ? 0 : 1));
  CHECK(pair.b.topic_config("orders").value("retention.ms") == "2592000000");
  CHECK(pair.b.committed("billing", orders) == 2);
  CHECK(pair.b.accepts_writes(app, orders));
}

TEST_CASE("a copy follows once a long transaction has ended") {
  Copied pair;
  pair.start();
  pair.a.add_acl(allow(app, Operation::write, "pay", Acl::Resource::transactional_id));
  REQUIRE(pair.a.produce_in_transaction(app, "pay", orders, {{pair.clock.timestamp(), "k", "v"}}));
  CHECK(pair.status(pair.forth).notes.contains("open_transaction"));
  REQUIRE(pair.a.end_transaction("pay", GENERATE(true, false)));
  pair.run_for(1s);
  CHECK_FALSE(pair.status(pair.forth).notes.contains("open_transaction"));
}

TEST_CASE("a topic that may not be described is granted or excluded") {
  Copied pair;
  pair.a.create_topic("invoices", 1, 1);
  pair.copy();
  auto& cluster = GENERATE(true, false) ? pair.a : pair.b;
  const auto acl = deny(mirror_user, Operation::all, "invoices");
  cluster.add_acl(acl);
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("Grant Describe, or exclude it"));
  if (GENERATE(true, false))
    cluster.remove_acl(acl);
  else
    pair.forth.config.exclude = {"invoices"};
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("each state of a cutover names the next command") {
  Copied pair;
  CHECK_THAT(pair.expect(3, Verb::commit, pair.forth), mentions("--prepare"));
  pair.expect(0, Verb::prepare, pair.forth);
  pair.expect_reason("unfinished_command", "--commit finishes it");
  pair.expect(0, Verb::commit, pair.forth);
  pair.expect_reason("promoted", "run `mirrorpid reverse`");
  CHECK_THAT(pair.expect(3, Verb::cancel, pair.forth), mentions("run `reverse` and promote in the other direction"));
  CHECK_THAT(pair.status(pair.back).text, mentions("mirrorpid reverse"));
  pair.expect(0, Verb::reverse, pair.back);
  pair.expect_reason("reversed", "that has the original as --from");
  REQUIRE(pair.copy_once(pair.back) == 0);
  CHECK(pair.status(pair.back).is_ready());
  pair.expect(0, Verb::promote, pair.back);
  CHECK_THAT(pair.expect(3, Verb::reverse, pair.back), mentions("that the applications use as --from"));
  pair.expect(0, Verb::reverse, pair.forth);
  pair.copy();
  pair.expect_status({});
}

TEST_CASE("a source that may not be altered is promoted without the fence") {
  Copied pair;
  pair.a.remove_acl(allow(mirror_user, Operation::alter_configs, "*"));
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("--no-fence"));
  pair.expect(0, Verb::promote_unfenced, pair.forth);
  CHECK(pair.b.accepts_writes(app, orders));
}

TEST_CASE("a weaker copy gets more replicas") {
  Copied pair;
  pair.a.add_replicas(orders);
  pair.expect_note("weaker_copy", "kafka-reassign-partitions.sh adds replicas");
  pair.b.add_replicas(orders);
  CHECK_FALSE(pair.status(pair.forth).notes.contains("weaker_copy"));
}

TEST_CASE("a group that is ahead at the destination is deleted there, and synced again") {
  Copied pair;
  if (GENERATE(true, false)) pair.start();
  pair.b.commit("billing", orders, 9);
  pair.expect_reason("group_ahead", "delete the group there");
  pair.b.delete_group("billing");
  if (!pair.mirror) pair.copy();
  REQUIRE(pair.run_until([&] { return pair.b.committed("billing", orders) == 5; }, 3min));
  pair.expect_status({});
}

TEST_CASE("groups that were never selected are selected") {
  Pair pair;
  pair.create_orders();
  pair.a.commit("billing", orders, 5);
  pair.forth.config.groups.clear();
  REQUIRE(pair.copy_once(pair.forth) == 0);
  CHECK_THAT(pair.status(pair.forth).text, mentions("`groups` is empty"));
  pair.forth.config.groups = {"billing"};
  REQUIRE(pair.copy_once(pair.forth) == 0);
  CHECK_FALSE(pair.status(pair.forth).notes.contains("no_groups"));
  CHECK(pair.b.committed("billing", orders) == 5);
}

TEST_CASE("a share group that the destination has no API for is left out") {
  Pair pair({}, memory::as_kafka_3_9({}));
  pair.create_orders();
  pair.a.commit("billing", orders, 5);
  pair.a.commit("workers", orders, 5);
  pair.a.set_members("workers", {}, kafka::GroupType::share);
  pair.start();
  CHECK_THAT(pair.expect_status({"unchecked"}), mentions("leave the group out of --groups"));
  pair.forth.config.groups = {"billing"};
  pair.start();
  pair.expect_status({});
}

TEST_CASE("a missing SCRAM user is created") {
  Copied pair;
  pair.a.scram_users().emplace("app", "SCRAM-SHA-512");
  pair.expect_note("scram_users", "Create them with kafka-configs.sh");
  pair.b.scram_users().emplace("app", "SCRAM-SHA-512");
  CHECK_FALSE(pair.status(pair.forth).notes.contains("scram_users"));
}

TEST_CASE("a topic with a reserved name at the destination is excluded, or gets another prefix") {
  Pair pair;
  pair.create_orders();
  pair.a.create_topic("_audit", 1, 1);
  pair.forth.config.topic_prefix = "_";
  CHECK_THAT(pair.status(pair.forth).text, mentions("Exclude it, or use another prefix"));
  if (GENERATE(true, false))
    pair.forth.config.exclude = {"_audit"};
  else
    pair.forth.config.topic_prefix = "a.";
  REQUIRE(pair.copy_once(pair.forth) == 0);
  pair.expect_status({});
}

TEST_CASE("a pattern that matches nothing is corrected") {
  Copied pair;
  pair.forth.config.topics = {"ordres"};
  pair.expect_reason("unmatched", "Check the pattern");
  pair.forth.config.topics = {"orders"};
  pair.expect_status({});
}

TEST_CASE("failover among the copies of several clusters takes those that are named") {
  Copied pair;
  auto& c = pair.add(named("c", secured));
  c.create_topic("invoices", 1, 1);
  REQUIRE(pair.copy_once(route(c, pair.b)) == 0);
  pair.forth.config.source.bootstrap_servers = {{"forgotten", 9092}};
  CHECK_THAT(pair.expect(3, Verb::failover, pair.forth), mentions("Name or exclude topics"));
  if (GENERATE(true, false))
    pair.forth.config.topics = {"orders"};
  else
    pair.forth.config.exclude = {"invoices"};
  pair.expect(0, Verb::failover, pair.forth);
  CHECK(pair.state(pair.b, "orders") == State::promoted);
  CHECK(pair.state(pair.b, "invoices") == State::mirroring);
}

TEST_CASE("the topics of two mirrors are promoted one mirror at a time") {
  Copied pair;
  pair.a.create_topic("invoices", 1, 1);
  auto other = pair.forth;
  other.config.topics = {"invoices"};
  other.config.group = "mirrorpid.other";
  REQUIRE(pair.copy_once(other) == 0);
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("mirror"));
  pair.forth.config.topics = {"orders"};
  pair.expect(0, Verb::promote, pair.forth);
  pair.expect(0, Verb::promote, other);
}

TEST_CASE("a promoted topic that was deleted is excluded, or its promotion is discarded") {
  Copied pair;
  pair.a.create_topic("invoices", 1, 1);
  pair.copy();
  auto one = pair.forth;
  one.config.topics = {"invoices"};
  pair.expect(0, Verb::forced_failover, one);
  pair.b.delete_topic("invoices");
  pair.expect_reason("promoted", "Exclude it, or discard the promotion");
  if (GENERATE(true, false))
    pair.forth.config.exclude = {"invoices"};
  else
    pair.expect(0, Verb::cancel, one);
  pair.copy();
  pair.expect_status({});
}

TEST_CASE("a transaction that is open for over five minutes is ended") {
  Pair pair({.transaction_timeout = 15min});
  pair.create_orders();
  pair.start();
  REQUIRE(pair.a.produce_in_transaction(app, "pay", orders, {{pair.clock.timestamp(), "k", "v"}}));
  pair.run_for(6min);
  CHECK_THAT(pair.expect_status({"open_transaction"}), mentions("let it commit or abort it"));
  REQUIRE(pair.a.end_transaction("pay", GENERATE(true, false)));
  pair.expect_status({});
}

TEST_CASE("a mirror that lags is waited for") {
  Copied pair;
  pair.start();
  pair.mirror->faults->decide = [](const config::HostPort&, std::string_view api) {
    return api == "Produce" ? memory::Fault::delay : memory::Fault::none;
  };
  pair.fill(pair.a, orders, 10'000, {}, 2000);
  pair.expect_reason("lagging", "Wait for the mirror");
  REQUIRE(pair.has_copy(pair.a, pair.b));
  pair.expect_status({});
}

TEST_CASE("a killed cancellation is repeated") {
  Copied pair;
  pair.expect(0, Verb::prepare, pair.forth);
  pair.interrupt(Verb::cancel, pair.forth, [&] { return pair.state(pair.b, "orders") == State::cancelling; });
  pair.expect_reason("unfinished_command", "repeat `mirrorpid promote --cancel`");
  pair.expect(0, Verb::cancel, pair.forth);
  CHECK(pair.a.accepts_writes(app, orders));
  pair.copy();
  pair.expect_status({});
}

TEST_CASE("a killed recopy is repeated with --recopy") {
  Copied pair;
  pair.expect(0, Verb::forced_failover, pair.forth);
  pair.fill(pair.a, orders, 1);
  auto command = start_command(pair, Verb::recopy, pair.back);
  command->faults->decide = [](const config::HostPort&, std::string_view api) {
    return api == "DeleteTopics" ? memory::Fault::lose_request : memory::Fault::none;
  };
  REQUIRE(pair.run_until([&] { return pair.state(pair.a, "orders") == State::recopying; }));
  command.reset();
  CHECK_THAT(pair.status(pair.back).text, mentions("repeat it with --recopy"));
  CHECK_THAT(pair.expect(3, Verb::reverse, pair.back), mentions("Repeat the command with --recopy"));
  pair.expect(0, Verb::recopy, pair.back);
  CHECK(pair.status(pair.back).is_ready());
}

TEST_CASE("reverse to the wrong cluster is pointed at the right one") {
  Copied pair;
  auto& c = pair.add(named("c", secured));
  c.create_topic("orders", 1, 1);
  pair.fill(c, orders, 3);
  pair.expect(0, Verb::promote, pair.forth);
  CHECK_THAT(pair.expect(3, Verb::recopy, route(pair.b, c)), mentions("Check --to"));
  CHECK(c.read(orders).size() == 3);
  pair.expect(0, Verb::reverse, pair.back);
}

TEST_CASE("the end of a chain is taken over by a mirror from its beginning") {
  Copied pair;
  auto& c = pair.add(named("c", secured));
  REQUIRE(pair.copy_once(route(pair.b, c)) == 0);
  const auto direct = route(pair.a, c);
  CHECK_THAT(pair.status(direct).text, mentions("let a mirror from this source take it over"));
  REQUIRE(pair.copy_once(direct) == 0);
  CHECK(pair.status(direct).is_ready());
}

TEST_CASE("a source that may be a copy is promoted once its topic records may be read") {
  Copied pair;
  auto& c = pair.add(named("c", secured));
  const auto onward = route(pair.b, c);
  pair.expect(0, Verb::promote, pair.forth);
  REQUIRE(pair.copy_once(onward) == 0);
  const auto acl = deny(mirror_user, Operation::read, proxy::records_topic_name);
  pair.b.add_acl(acl);
  CHECK_THAT(pair.expect(3, Verb::promote, onward), mentions("Grant Read on __mirrorpid_topics"));
  pair.b.remove_acl(acl);
  pair.expect(0, Verb::promote, onward);
}

}  // namespace standby
