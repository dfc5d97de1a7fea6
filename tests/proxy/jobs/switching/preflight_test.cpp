// What the preflight refuses, and that its remedies and overrides lead to a switch.
#include "proxy/jobs/switching/journal/formats.hpp"
#include "tests/memory/wire/group_messages.hpp"
#include "tests/proxy/jobs/switching/client.hpp"
#include "tests/proxy/jobs/switching/expectations.hpp"
#include "tests/proxy/jobs/switching/group_application.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;
using standby::app;
using standby::orders;

namespace {

// A group whose one member sends its heartbeats through the instances, and never commits by itself.
class ProxiedGroup {
 public:
  ProxiedGroup(Deployment& world, const std::string& topic, kafka::GroupType type = kafka::GroupType::classic)
      : client_(world.clock, world.dial, topic), running_(run()) {
    world.a.set_members("readers", {{"app", "/10.0.0.1", std::set{topic}, "member-1"}}, type);
  }

 private:
  Async<> run() {
    const auto request = wire::heartbeat_request({"readers", {"member-1", 1}});
    for (;; co_await client_.clock.sleep(3s)) {
      auto calling = client_.call(std::nullopt, request);
      co_await calling;
    }
  }

  NetworkClient client_;
  Async<> running_;
};

// That member never rebalances, so the best that a switch can do is to move the clients and name it.
bool has_moved_without_member(const Outcome& outcome) {
  return outcome.exit_code == 3 && codes_of(outcome, proxy::Severity::problem) == std::set<std::string>{"member_late"};
}

// An idempotent producer that connects to the source's broker itself.
Async<> write_directly(Deployment& world, bool has_old_timestamps) {
  standby::Clients clients(world, standby::route(world.a, world.b));
  for (std::int32_t sequence = 0;; ++sequence) {
    const std::array records{codec::Record{has_old_timestamps ? 1 : world.clock.timestamp(), "key", "value"}};
    const auto batch = codec::build_batch(records, {77'000, 0, sequence});
    const kafka::TopicPartition partition{"direct", 0};
    const auto leader = co_await clients.source.leader(partition, kafka::Freshness::cached);
    co_await clients.source.produce(partition, leader, batch, nullptr);
    const auto pause = has_old_timestamps ? 200ms : 20'000ms;
    co_await world.clock.sleep(pause);
  }
}

}  // namespace

TEST_CASE("the remedy of each refusal leads to a switch") {
  Deployment world(1, {}, memory::as_kafka_3_9({}));
  std::string code, expected;
  std::function<void()> remedy;
  std::optional<ProxiedGroup> group;
  std::optional<SimulatedInstance> stray;
  const auto use_file = [&](std::vector<std::string> topics, std::vector<std::string> exclude) {
    world.file = {world.sites, std::move(topics), std::move(exclude)};
    for (const std::size_t index : {0U, 1U}) world.restart_instance(index);
  };
  SECTION("no instance") {
    world.kill_instance(0);
    world.kill_instance(1);
    code = "no_replicas";
    remedy = [&] { world.start_instance(0); };
  }
  SECTION("a missing instance") {
    world.options.instances = 3;
    code = "replica_count";
    expected = "--replicas is 3";
    remedy = [&] { stray.emplace(world, world.file, world.oracle); };
  }
  SECTION("an instance with another standby") {
    stray.emplace(world, SwitchFile{{&world.a, &world.add({.name = "c"})}}, world.oracle);
    code = "other_standby";
    remedy = [&] { stray.reset(); };
  }
  SECTION("a topic outside the selection") {
    use_file({topic_name}, {});
    world.a.create_topic("extra", 1, 3);
    code = "unselected";
    remedy = [&] { use_file({topic_name}, {"extra"}); };
  }
  SECTION("a deleted topic") {
    world.a.create_topic("gone", 1, 3);
    world.run_for(30s);
    world.a.delete_topic("gone");
    code = "source_deleted";
    remedy = [&] { world.b.delete_topic("gone"); };
  }
  SECTION("a topic that another command has promoted") {
    world.a.create_topic("early", 1, 3);
    world.run_for(30s);
    auto route = standby::route(world.a, world.b);
    route.config.topics = {"early"};
    REQUIRE(world.run(standby::Verb::forced_failover, route).exit_code == 0);
    code = "promoted";
    remedy = [&] { use_file({".*"}, {"early"}); };
  }
  SECTION("a share group") {
    world.a.set_members("jobs", {}, kafka::GroupType::share);
    code = "share_group";
    expected = "share group jobs";
    remedy = [&] { world.a.delete_group("jobs"); };
  }
  SECTION("a protocol that the destination lacks") {
    group.emplace(world, "none", kafka::GroupType::consumer);
    code = "group_protocol";
    expected = "group readers: the destination lacks its protocol";
    remedy = [&] { group.emplace(world, "none"); };
  }
  SECTION("a member that bypasses the proxy, on an instance's host") {
    world.a.set_members("readers", {{"app-2", "/127.0.0.1", std::set<std::string>(), "member-1"}});
    code = "bypass";
    expected = "client app-2 at /127.0.0.1 in group readers";
    remedy = [&] { group.emplace(world, "none"); };
  }
  SECTION("members at the destination") {
    world.a.commit("billing", orders, 1);
    world.b.set_members("billing", {{"app", "/127.0.0.1", {}}});
    code = "group_active";
    expected = "group billing: has members at the destination";
    remedy = [&] { world.b.set_members("billing", {}); };
  }
  SECTION("a partition with records and without a commit") {
    group.emplace(world, topic_name);
    world.a.commit("readers", orders, 1);
    code = "uncommitted";
    expected = "group readers in orders-1: has no committed offset";
    remedy = [&] { world.a.commit("readers", {topic_name, 1}, 1); };
  }
  SECTION("a group that is ahead at the destination") {
    world.a.commit("billing", orders, 1);
    world.run_for(20s);
    world.b.commit("billing", orders, 5);
    code = "group_ahead";
    expected = "group billing: has offsets at the destination";
    remedy = [&] { world.b.delete_group("billing"); };
  }
  SECTION("an old transaction") {
    REQUIRE(world.a.add_to_transaction(app, "flink", orders));
    world.run_for(20s);
    code = "open_transaction";
    expected = "transactional id flink";
    remedy = [&] { world.a.end_transaction("flink", true); };
  }
  SECTION("an open transaction at the destination") {
    world.b.create_topic("theirs", 1, 3);
    REQUIRE(world.b.add_to_transaction(app, "pay", {"theirs", 0}));
    code = "transaction_active";
    remedy = [&] { world.b.end_transaction("pay", false); };
  }
  SECTION("an under-replicated partition") {
    world.a.stop_broker(3);
    code = "under_replicated";
    expected = "under-replicated at the source";
    remedy = [&] { world.a.start_broker(3); };
  }
  SECTION("an internal topic with too few replicas") {
    world.b.create_topic("__mirrorpid_access", 1, 2);
    code = "weak_topic";
    expected = "topic __mirrorpid_access: has fewer than 3 replicas at the destination";
    remedy = [&] { world.b.add_replicas({"__mirrorpid_access", 0}); };
  }
  world.run_for(10s);
  CHECK_THAT(expect_problem(world, code, SwitchVerb::move, 1), mentions(expected));
  CHECK(world.latest().attempt.id.empty());
  remedy();
  world.run_for(70s);
  const auto outcome = world.command(SwitchVerb::move, 1);
  INFO(outcome.text());
  CHECK((group ? has_moved_without_member(outcome) : outcome.exit_code == 0));
}

TEST_CASE("a switch waits in prepare for a group's rebalance to end, and not for ever") {
  Deployment world;
  std::optional<ProxiedGroup> group(std::in_place, world, "none");
  world.a.set_members("readers", {{"app", "/10.0.0.1", std::nullopt, "member-1"}});
  world.run_for(10s);
  const auto command = world.begin(SwitchVerb::move, 1);
  world.run_for(40s);
  REQUIRE(world.latest().phase == SwitchPhase::prepare);
  const bool ends = GENERATE(false, true);
  if (ends) group.emplace(world, "none");
  const auto outcome = world.finish(*command);
  CHECK((ends ? has_moved_without_member(outcome) : outcome.exit_code == 1));
  if (!ends) CHECK_THAT(outcome.error, mentions("group readers: its coordinator does not tell its topics"));
}

TEST_CASE("a question that a broker does not answer is a finding") {
  const std::string api = GENERATE("ListGroups", "ListTransactions", "DescribeProducers");
  Deployment world;
  const auto command = world.begin(SwitchVerb::move, 1);
  command->faults->decide = [&](const config::HostPort& address, std::string_view asked) {
    return asked == api && address == world.a.address(1) ? memory::Fault::lose_request : memory::Fault::none;
  };
  const auto outcome = world.finish(*command);
  INFO(outcome.text());
  CHECK(outcome.exit_code == 3);
  CHECK(codes_of(outcome, proxy::Severity::problem).contains("unanswered"));
  expect_command(world, 0, SwitchVerb::move, 1);
}

TEST_CASE("a client whose API version the standby has dropped is refused by name, unless that is accepted") {
  Deployment world(1, memory::as_kafka_3_9({}), {.lowest_versions = {{0, 12}, {66, 0}}});
  CHECK_THAT(expect_problem(world, "api_version", SwitchVerb::move, 1),
             mentions("client app: uses Produce v11") && mentions("--accept api_version"));
  world.options.accepted = {"api_version"};
  const auto outcome = world.command(SwitchVerb::move, 1);
  CHECK(outcome.exit_code == 0);
  CHECK(codes_of(outcome, proxy::Severity::warning).contains("api_version"));
}

TEST_CASE("a source that cannot list transactions is refused only if it has some") {
  const bool has_transactions = GENERATE(false, true);
  Deployment world(1, memory::as_kafka_3_9({.lowest_versions = {}}), {}, {.has_transactions = has_transactions});
  CHECK_THAT(expect_command(world, has_transactions ? 3 : 0, SwitchVerb::move, 1),
             mentions("cannot list its transactional ids"));
}

TEST_CASE("an idempotent producer that bypasses the proxy stops the switch, whatever its timestamps") {
  const bool has_old_timestamps = GENERATE(false, true);
  Deployment world;
  world.a.create_topic("direct", 1, 3, {{"retention.ms", "-1"}});
  auto writing = write_directly(world, has_old_timestamps);
  world.run_for(30s);
  CHECK_THAT(expect_command(world, 3, SwitchVerb::move, 1),
             mentions("topic direct: has a producer that does not connect through the proxy"));
  REQUIRE_FALSE(writing.is_done());
  writing = {};
  world.run_for(125s);
  expect_command(world, 0, SwitchVerb::move, 1);
}

TEST_CASE("a switch right after a rollout accepts the members and producers that have kept running") {
  Deployment world(1, {}, {}, {.has_groups = true});
  for (const std::size_t index : {0U, 1U}) world.restart_instance(index);
  expect_command(world, 0, SwitchVerb::move, 1);
  expect_clients_at(world, 1);
}

TEST_CASE("a group of any protocol resumes at the start of a partition that was empty, unless its commit is usable") {
  const auto type = GENERATE(kafka::GroupType::classic, kafka::GroupType::consumer, kafka::GroupType::streams);
  const kafka::TopicPartition quiet{quiet_topic, 0};
  Deployment world;
  world.a.create_topic(quiet_topic, 1, 3);
  const ProxiedGroup group(world, quiet_topic, type);
  if (GENERATE(false, true)) {
    world.a.commit("readers", quiet, 0);
    append(world, world.a, quiet_topic, "key", "expired");
    world.a.delete_records(quiet, 1);
  }
  world.run_for(30s);
  const auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::settle));
  append(world, world.a, quiet_topic, "key", "value");
  REQUIRE(has_moved_without_member(world.finish(*command)));
  CHECK(world.b.committed("readers", quiet) == world.b.read(quiet).at(0).offset);
}

TEST_CASE("a group that starts during a switch without a commit cancels it, unless that is accepted") {
  const std::string code = GENERATE(as<std::string>{}, "uncommitted:read", "uncommitted:readers", "uncommitted");
  const bool is_accepted = code != "uncommitted:read";
  Deployment world;
  world.options.accepted = {code};
  const auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::settle));
  const ProxiedGroup group(world, topic_name);
  const auto outcome = world.finish(*command);
  CHECK((is_accepted ? has_moved_without_member(outcome) : outcome.exit_code == 1));
  if (!is_accepted) CHECK_THAT(outcome.error, mentions("cancelled") && mentions("group readers in orders-0"));
  CHECK(world.b.committed("readers", orders) == -1);
}

TEST_CASE("a refusal for missing commits names each group's override, which accepts no other group") {
  proxy::Findings findings;
  findings.add(switching::found::uncommitted, proxy::Severity::problem, {"a in b in t-0", "a in t-0", "a in t-1"}, "");
  const auto judged = switching::with_overrides(findings, {"uncommitted:a"});
  CHECK(judged.with(proxy::Severity::warning).at(0).subjects == std::set<std::string>{"a in t-0", "a in t-1"});
  CHECK_THAT(judged.with(proxy::Severity::problem).at(0).remedy,
             mentions("--accept 'uncommitted:a in b' proceeds anyway"));
  CHECK_FALSE(
      switching::with_overrides(findings, {"uncommitted:a", "uncommitted:a in b"}).has(proxy::Severity::problem));
}

TEST_CASE("after the last term, the deployment can be ended and begun again") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  auto state = world.latest();
  state.rank = {{mapping::Term::max}, 0};
  const auto tables = switching::serialize(mapping::Translation::Tables());
  state.tables = switching::describe_blob(state.rank.term, "tables", tables);
  append(world, world.a, proxy::switch_journal_name, "blob/255/" + state.tables->name + "/0", tables);
  append(world, world.a, proxy::switch_journal_name, "state/255/0/0", switching::serialize(state));
  CHECK_THAT(expect_problem(world, "term_limit", SwitchVerb::move, 1), mentions("mirrorpid switch end"));
  world.kill_instance(0);
  world.kill_instance(1);
  expect_command(world, 0, SwitchVerb::end);
  world.start_instance(0);
  world.run_for(1min);
  expect_command(world, 0, SwitchVerb::move, 1);
}

TEST_CASE("a switch advises for a foreign topic at the standby what its file allows, and that works") {
  Deployment world;
  for (auto* cluster : world.sites) {
    cluster->create_topic("visits", 1, 1);
    const std::vector<codec::Record> records{{world.clock.timestamp(), "key", cluster->id()}};
    REQUIRE(cluster->produce("User:admin", {"visits", 0}, records));
  }
  world.run_for(40s);
  const auto outcome = world.command(SwitchVerb::move, 1);
  CHECK(codes_of(outcome, proxy::Severity::problem).contains("diverged"));
  CHECK_THAT(outcome.text(), mentions("delete the topic at the standby"));
  CHECK_THAT(outcome.text(), !mentions("prefix") && !mentions("mirrorpid failover"));

  world.b.delete_topic("visits");
  world.run_for(60s);
  expect_command(world, 0, SwitchVerb::move, 1);
  CHECK(standby::has_all_records(world.a, world.b, "visits"));
}

}  // namespace switch_simulation
