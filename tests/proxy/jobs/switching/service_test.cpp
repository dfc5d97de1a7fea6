// Whether a cluster can serve the clients: in the preflight, after a failover, in `switch status` and in readiness.
#include "tests/proxy/jobs/switching/expectations.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;
using AclResource = kafka::Acl::Resource;

namespace {

// The preflight takes a client without SASL for mirrorpid's own principal, and skips its ACLs, unless a source has a
// `destination_certificate`. The simulated clients have no SASL, so this pretends that their source has one.
void use_certificates(Deployment& world) {
  world.file.has_other_certificates = true;
}

}  // namespace

TEST_CASE("an authorizer that would lock the clients out is a problem of each command, until they have ACLs") {
  Deployment world(1, {}, {.has_authorizer = true}, {.has_transactions = false});
  use_certificates(world);
  // The certificate's principal is unknown, and could be that of the mirror's ACLs. So access is untested, not denied.
  CHECK_THAT(expect_problem(world, "login_untested", SwitchVerb::move, 1), mentions("Write on topic orders"));
  CHECK(codes_of(world.command(SwitchVerb::status), proxy::Severity::warning).contains("login_untested"));
  world.b.add_acl(standby::allow("User:*", kafka::Permission::write, topic_name));
  CHECK_THAT(world.command(SwitchVerb::move, 1).text(), !mentions("Write on topic orders"));
}

TEST_CASE("the access of a user is judged by ACLs, by what moves with the switch, and by its own login") {
  using switching::Access;
  const switching::NeededAccess need{"app", AclResource::topic, "orders", kafka::Permission::write};
  const auto grant = standby::allow("User:app", kafka::Permission::all, "orders");
  switching::AccessFacts facts{.needs = {need}};
  CHECK(judge_need(facts, need) == Access::allowed);
  facts.target = {kafka::Acls{standby::allow("User:other", kafka::Permission::write, "*")}};
  CHECK(judge_need(facts, need) == Access::denied);
  SECTION("an ACL at the target") {
    facts.target->acls->insert(grant);
    CHECK(judge_need(facts, need) == Access::allowed);
    facts.target->acls->insert(standby::deny("User:*", kafka::Permission::write, "orders"));
    CHECK(judge_need(facts, need) == Access::denied);
  }
  SECTION("an ACL at the source") {
    facts.source = {kafka::Acls{grant}};
    CHECK(judge_need(facts, need) == Access::denied);
    facts.moves_acls = true;
    CHECK(judge_need(facts, need) == Access::allowed);
    facts.target->acls->insert(standby::deny("User:app", kafka::Permission::all, "*"));
    CHECK(judge_need(facts, need) == Access::denied);
  }
  SECTION("perhaps a super user") {
    facts.source = {kafka::Acls()};
    CHECK(judge_need(facts, need) == Access::unknown);
    const bool is_allowed = facts.tested[need] = GENERATE(false, true);
    CHECK(judge_need(facts, need) == (is_allowed ? Access::allowed : Access::denied));
  }
  SECTION("ACLs that may not be described") {
    facts.target->acls.reset();
    CHECK(judge_need(facts, need) == Access::unknown);
  }
}

TEST_CASE("an ACL for a pattern is named until the standby has it") {
  Deployment world(1, standby::secured, standby::secured);
  use_certificates(world);
  auto prefixed = standby::allow(proxied_user, kafka::Permission::create, "app-");
  prefixed.pattern = kafka::Acl::Pattern::prefixed;
  world.a.add_acl(prefixed);
  world.run_for(10s);
  CHECK_THAT(expect_problem(world, "acl_pattern", SwitchVerb::move, 1), mentions("User:app Create"));
  expect_problem(world, "acl_pattern", SwitchVerb::status);
  world.b.add_acl(prefixed);
  expect_command(world, 0, SwitchVerb::move, 1);
  expect_clients_at(world, 1);
}

TEST_CASE("a limit of the standby's brokers that a client exceeds is a problem, unless it is accepted") {
  const auto [key, value, is_seen_by_instances] = GENERATE(table<std::string, std::string, bool>({
      {"group.max.session.timeout.ms", "30000", true},
      {"group.min.session.timeout.ms", "60000", true},
      {"socket.request.max.bytes", "50", true},
      {"group.max.size", "1", false},
  }));
  Deployment world(1, {}, {}, {.has_transactions = false, .has_groups = true});
  world.b.set_broker_default(2, key, value);
  CHECK_THAT(expect_problem(world, "broker_limit", SwitchVerb::move, 1), mentions(key));
  expect_problem(world, "broker_limit", SwitchVerb::status);
  if (!is_seen_by_instances) {
    CHECK(codes_of(world.command(SwitchVerb::failover, 1), proxy::Severity::warning).contains("broker_limit"));
    return;
  }
  const bool is_accepted = GENERATE(false, true);
  if (is_accepted) world.options.accepted = {"broker_limit"};
  world.a.stop();
  CHECK_THAT(expect_command(world, is_accepted ? 0 : 3, SwitchVerb::failover, 1),
             mentions(key) && !mentions("--accept"));
}

TEST_CASE("a default that differs at the standby is a warning") {
  Deployment world;
  for (const auto node : world.a.nodes()) world.a.set_broker_default(node, "auto.create.topics.enable", "true");
  for (const auto node : world.b.nodes()) world.b.set_broker_default(node, "auto.create.topics.enable", "false");
  CHECK_THAT(expect_command(world, 0, SwitchVerb::status), mentions("auto.create.topics.enable: is false"));
  CHECK_THAT(expect_command(world, 0, SwitchVerb::move, 1), mentions("auto.create.topics.enable: is false"));
}

TEST_CASE("a broker of the active cluster that only one instance cannot forward to makes it unready") {
  Deployment world;
  const bool lacks_port = GENERATE(false, true);
  auto& instance = *world.instances[0];
  instance.route_faults[0] = {{1, "node 1 cannot be used", lacks_port}};
  world.run_for(34s);
  // The other instances get 20 s to report the same fault. A failed connection counts only after 20 s more, because a
  // crashed broker stays in the metadata for almost that long.
  CHECK(instance.status().outage.empty() != lacks_port);
  world.run_for(22s);
  CHECK(instance.status().outage == "node 1 cannot be used");
  CHECK(world.instances[1]->status().outage.empty());
  CHECK_THAT(expect_problem(world, "no_route", SwitchVerb::status), mentions("node 1 cannot be used"));
  instance.route_faults[0].clear();
  world.run_for(3s);
  CHECK(instance.status().outage.empty());
  expect_command(world, 0, SwitchVerb::status);
}

TEST_CASE("a broker that no instance can forward to is a problem, but leaves them ready") {
  Deployment world(1, {.brokers = 3});
  const bool lacks_port = GENERATE(false, true);
  for (const auto& instance : world.instances) instance->route_faults[0] = {{1, "node 1 cannot be used", lacks_port}};
  const auto is_unready = [](const auto& instance) { return !instance->status().outage.empty(); };
  CHECK_FALSE(world.run_until([&] { return std::ranges::any_of(world.instances, is_unready); }, 70s));
  for (const auto& instance : world.instances) CHECK(instance->status().problem == "node 1 cannot be used");

  for (const auto& instance : world.instances)
    for (const auto node : world.a.nodes()) instance->route_faults[0].push_back({node, "no connection"});
  CHECK(world.run_until([&] { return std::ranges::all_of(world.instances, is_unready); }, 30s));
}

TEST_CASE("an instance that cannot log in for a user at the standby is named by each judgement") {
  Deployment world;
  auto& logins = world.instances[1]->logins;
  logins.failures = {{"billing", "login refused"}};
  CHECK_THAT(expect_problem(world, "login_refused", SwitchVerb::status), mentions("cannot log in for user billing"));
  logins = {.users = "2 users (0000abcd)", .untested = 2};
  world.run_for(3s);
  for (const auto* code : {"users_differ", "login_untested"}) expect_problem(world, code, SwitchVerb::move, 1);
  logins = {.failures = {{"billing", "login refused"}}};
  world.run_for(3s);
  world.a.stop();
  expect_problem(world, "login_refused", SwitchVerb::failover, 1);
}

TEST_CASE("a failover to a cluster with a broker that has no port moves the clients, and exits with 3") {
  Deployment world;
  world.instances[0]->route_faults[1] = {{1, "node 1 has no port", true}};
  world.a.stop();
  CHECK_THAT(expect_problem(world, "no_route", SwitchVerb::failover, 1), mentions("node 1 has no port"));
  CHECK(world.active() == 1);
}

TEST_CASE("a failover during a backfill or before a late start names the topic, also when it is repeated") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  for (const std::size_t index : {0U, 1U}) world.kill_instance(index);
  world.a.create_topic("history", 1, 3);
  for (int i = 0; i < 80; ++i) {
    REQUIRE(world.a.produce_in_transaction(standby::app, "old", {"history", 0}, {{world.clock.timestamp(), "k", "v"}}));
    REQUIRE(world.a.end_transaction("old", true));
  }
  if (GENERATE(false, true))
    world.file.backfill = config::Backfill::always;
  else
    world.file.start.kind = config::Start::Kind::latest;
  world.start_instance(0);
  while (!world.b.has_topic("history") || !world.record(world.b, "history")) world.run_for(1ms);
  world.a.stop();
  world.kill_instance(0);
  world.start_instance(0);
  REQUIRE(world.b.log_end({"history", 0}) < 160);
  world.options.accepted = {"stop_consumers"};  // of the killed instances
  for (int run = 0; run < 2; ++run)
    CHECK_THAT(expect_problem(world, "incomplete_copy", SwitchVerb::failover, 1), mentions("topic history:"));
}

}  // namespace switch_simulation
