// Which journal is a deployment's own, its end, and its upgrade.
#include <boost/json.hpp>

#include "proxy/jobs/switching/journal/formats.hpp"
#include "tests/proxy/jobs/switching/expectations.hpp"
#include "tests/proxy/jobs/switching/incidents.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;

namespace {

// As release 0.3 has left it.
void remove_pairing(Deployment& world) {
  for (auto* cluster : world.sites) append(world, *cluster, proxy::switch_journal_name, "pairing", "{}");
}

void stop_instances(Deployment& world) {
  for (std::size_t index = 0; index < world.instances.size(); ++index) world.kill_instance(index);
}

}  // namespace

TEST_CASE("an instance does not follow the journal of an earlier migration, and starts once that has ended") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  expect_command(world, 0, SwitchVerb::move, 1);
  auto& next = add_stranger(world);
  world.file.clusters = {&next, &world.b};
  CHECK_THAT(expect_problem(world, "replicas_running", SwitchVerb::end), mentions("instance-"));
  stop_instances(world);
  if (GENERATE(false, true)) remove_pairing(world);

  SimulatedInstance instance(world, world.file, world.oracle);
  world.run_for(1min);
  CHECK_FALSE(instance.has_started());
  CHECK(instance.status().is_refused);
  CHECK_THAT(instance.status().problem, mentions("began at cluster a") && mentions("now use b-1:9092") &&
                                            mentions("as `destination`") && mentions("mirrorpid switch end"));
  CHECK(next.topics() == std::vector<std::string>{"theirs"});
  CHECK_THAT(expect_command(world, 1, SwitchVerb::status), mentions("does not match this file"));

  SECTION("it ends") {
    expect_command(world, 0, SwitchVerb::end);
    REQUIRE(world.run_until([&] { return instance.forwarding() != nullptr; }, 1min));
    CHECK(instance.forwarding()->site == 0);
    CHECK(world.run_until([&] { return world.b.has_topic("theirs"); }, 1min));
    CHECK_FALSE(next.has_topic(topic_name));
  }
  SECTION("it moves on") {
    auto& third = world.add({.name = "c"});
    SimulatedInstance continuing(world, {{&world.b, &third}}, world.oracle);
    REQUIRE(world.run_until([&] { return third.has_topic(topic_name); }, 1min));
    CHECK(continuing.forwarding()->view.translation->term().value == 1);
  }
}

TEST_CASE("a journal that switch end could not reach does not take the clients of the next deployment") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  // Either the stale journal is behind, or it is ahead and has the same first cluster.
  const bool is_behind = GENERATE(true, false);
  auto &kept = is_behind ? world.b : world.a, &gone = is_behind ? world.a : world.b;
  if (is_behind) gone.stop();
  expect_command(world, 0, is_behind ? SwitchVerb::failover : SwitchVerb::move, 1);
  stop_instances(world);
  world.file.clusters = {&kept};
  CHECK_THAT(expect_command(world, 0, SwitchVerb::end), mentions("is not in this file, and keeps its journal"));
  gone.start();
  const bool has_begun = GENERATE(false, true);
  if (has_begun) {
    const SimulatedInstance alone(world, world.file, world.oracle);
    world.run_for(1min);
  }

  SimulatedInstance instance(world, {{&kept, &gone}}, world.oracle);
  SECTION("the destination responds") {
    world.run_for(1min);
    CHECK(instance.has_started() == has_begun);
    CHECK_THAT(instance.status().problem, mentions("mirrorpid switch end"));
    world.file.clusters = {&gone};
    expect_command(world, 0, SwitchVerb::end);
    REQUIRE(world.run_until([&] { return instance.forwarding() != nullptr; }, 1min));
    CHECK(instance.forwarding()->site == 0);
  }
  SECTION("it responds late") {
    instance.cut_off({&kept});
    world.run_for(10s);
    instance.cut_off({});
    world.run_for(10s);
    CHECK(instance.forwarding() == nullptr);
    CHECK_THAT(instance.status().problem, mentions("Restart this instance"));
  }
}

TEST_CASE("the journal of a retired cluster does not displace that of the next deployment") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  expect_command(world, 0, SwitchVerb::move, 1);
  stop_instances(world);
  world.file.clusters = {&world.b};
  expect_command(world, 0, SwitchVerb::end);
  const SimulatedInstance alone(world, world.file, world.oracle);
  world.run_for(1min);
  SimulatedInstance instance(world, {{&world.b, &world.a}}, world.oracle);
  REQUIRE(world.run_until([&] { return instance.forwarding() != nullptr; }, 1min));
  CHECK(instance.forwarding()->view.translation->term().value == 0);
  CHECK_THAT(instance.status().problem, mentions("a-1:9092 has the"));
}

TEST_CASE("a standby that began late is healthy, and the history stays through a switch and back") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  const kafka::TopicPartition events{"events", 0};
  stop_instances(world);
  world.a.create_topic("events", 1, 3);
  REQUIRE(world.a.produce("User:admin", events, {{world.clock.timestamp(), "key", "old"}}));
  world.file.start.kind = config::Start::Kind::latest;
  for (std::size_t i = 0; i < world.instances.size(); ++i) world.start_instance(i);
  world.run_for(1min);
  REQUIRE(world.b.log_start(events) == 1);
  expect_command(world, 0, SwitchVerb::status);
  CHECK_THAT(expect_command(world, 0, SwitchVerb::move, 1), mentions("began late"));
  expect_command(world, 0, SwitchVerb::reverse);
  world.run_for(2min);
  expect_command(world, 0, SwitchVerb::move, 0);
  CHECK(world.a.read(events).size() == 1);
}

TEST_CASE("after switch end, a new deployment has to begin at the active cluster, and reverse gives it its standby") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  expect_command(world, 0, SwitchVerb::move, 1);
  stop_instances(world);
  CHECK_THAT(expect_command(world, 0, SwitchVerb::end), mentions("needs b-1:9092 as its `destination`"));
  world.start_instance(0);
  world.run_for(20s);
  CHECK_THAT(world.instances[0]->status().problem, mentions("Name b-1:9092 as `destination`"));
  world.kill_instance(0);

  world.file.clusters = {&world.b, &world.a};
  const SimulatedInstance instance(world, world.file, world.oracle);
  world.run_for(20s);
  expect_problem(world, "diverged", SwitchVerb::status);
  expect_command(world, 0, SwitchVerb::reverse);
  world.run_for(1min);
  expect_command(world, 0, SwitchVerb::status);
  expect_command(world, 0, SwitchVerb::move, 1);
}

TEST_CASE("a copy of the journal that release 0.3 has made gets the deployment's id, so that a failover is followed") {
  Deployment world;
  auto copy = world.latest();
  stop_instances(world);
  copy.deployment.clear();
  world.b.delete_topic(proxy::switch_journal_name);
  world.b.create_topic(proxy::switch_journal_name, 1, 3);
  append(world, world.b, proxy::switch_journal_name, "state/0/0/0", switching::serialize(copy));
  world.start_instance(0);
  expect_clients_at(world, 0);
  world.run_for(70s);
  world.a.stop();
  expect_command(world, 0, SwitchVerb::failover, 1);
  expect_clients_at(world, 1);
}

TEST_CASE("with a silent destination, a journal without addresses is followed only if its topics came from there") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  expect_command(world, 0, SwitchVerb::move, 1);
  stop_instances(world);
  remove_pairing(world);
  auto& next = add_stranger(world);
  next.stop();
  SimulatedInstance instance(world, {{&next, &world.b}}, world.oracle);
  world.run_for(1min);
  CHECK_FALSE(instance.has_started());
  CHECK_THAT(instance.status().problem, mentions("name the active one as `destination`"));
  world.a.stop();
  const SimulatedInstance continuing(world, world.file, world.oracle);
  CHECK(world.run_until([&] { return continuing.has_started(); }, 1min));
}

TEST_CASE("an operator's own limit is no fence of the deployment") {
  Deployment world;
  world.a.create_topic("frozen", 1, 3);
  world.run_for(30s);
  if (GENERATE(false, true))
    for (const std::size_t target : {1U, 0U}) {
      expect_command(world, 0, SwitchVerb::move, target);
      expect_command(world, 0, SwitchVerb::reverse);
      world.run_for(1min);
    }
  world.a.alter_config("frozen", {{{"max.message.bytes", "0"}}});
  CHECK_FALSE(codes_of(world.command(SwitchVerb::status), proxy::Severity::problem).contains("left_fenced"));
  CHECK_THAT(expect_command(world, 0, SwitchVerb::cancel), mentions("No switch is under way"));
  CHECK(world.a.topic_config("frozen").value("max.message.bytes") == "0");
}

TEST_CASE("switch end removes a damaged journal too") {
  Deployment world;
  stop_instances(world);
  append(world, world.b, proxy::switch_journal_name, "state/0/9/0", "damaged");
  expect_command(world, 0, SwitchVerb::end);
  for (auto* cluster : world.sites) CHECK_FALSE(cluster->has_topic(proxy::switch_journal_name));
}

TEST_CASE("switch end removes both journals, but not in the middle of a switch") {
  Deployment world;
  auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::hold));
  command.reset();
  stop_instances(world);
  expect_problem(world, "switch_under_way", SwitchVerb::end);
  world.start_instance(0);
  expect_clients_at(world, 0);
  stop_instances(world);
  CHECK_THAT(expect_command(world, 0, SwitchVerb::end), mentions("b-1:9092 is not the active cluster"));
  for (auto* cluster : world.sites) CHECK_FALSE(cluster->has_topic(proxy::switch_journal_name));
  CHECK_THAT(expect_command(world, 0, SwitchVerb::end), mentions("no journal"));
}

TEST_CASE("a journal without addresses continues in term 2, also beside a rebuilt destination") {
  Deployment world;
  for (const std::size_t target : {1U, 0U, 1U}) {
    stop_instances(world);
    remove_pairing(world);
    world.start_instance(0);
    world.run_for(1min);
    expect_command(world, 0, SwitchVerb::move, target);
    expect_command(world, 0, SwitchVerb::reverse);
  }
  stop_instances(world);
  remove_pairing(world);
  world.rebuild(world.a, "a2");
  world.start_instance(0);
  expect_clients_at(world, 1);
  CHECK(world.run_until([&] { return world.a.has_topic(topic_name); }, 1min));
}

TEST_CASE("an instance with another selection that starts during a switch cancels it") {
  Deployment world;
  world.options.settle = 6s;
  const auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::settle));
  const SimulatedInstance other(world, {world.sites, {".*"}, {topic_name}}, world.oracle);
  CHECK_THAT(world.finish(*command).error, mentions("cancelled") && mentions("`switch.exclude` differ"));
  expect_clients_at(world, 0);
}

TEST_CASE("a transactional id that has only been initialised at the standby is refused after an earlier attempt too") {
  Deployment world;
  const auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::settle));
  expect_command(world, 0, SwitchVerb::cancel);
  world.finish(*command);
  REQUIRE(world.a.add_to_transaction(standby::app, "moved", {topic_name, 0}));
  REQUIRE(world.a.end_transaction("moved", true));
  world.run_for(2min);
  standby::Clients clients(world, standby::route(world.a, world.b));
  world.clock.run(clients.destination.connect(kafka::Use::write));
  world.clock.run(clients.destination.init_producer_id("moved", 60'000, nullptr));
  CHECK_THAT(expect_problem(world, "transaction_used", SwitchVerb::move, 1), mentions("transactional id moved:"));
}

TEST_CASE("a transactional id that has moved by hand is refused before it is fenced, and can be left alone") {
  Deployment world;
  world.file.exclude = {"theirs"};
  for (const std::size_t index : {0U, 1U}) world.restart_instance(index);
  const auto transact = [&](Cluster& cluster, const char* topic) {
    REQUIRE(cluster.add_to_transaction(standby::app, "moved", {topic, 0}));
    REQUIRE(cluster.end_transaction("moved", true));
    world.run_for(10s);
  };
  transact(world.a, topic_name);
  const auto cancel_attempt = [&] {
    const auto command = world.begin(SwitchVerb::move, 1);
    REQUIRE(world.reach(SwitchPhase::settle));
    expect_command(world, 0, SwitchVerb::cancel);
    world.finish(*command);
    world.run_for(30s);
  };
  if (GENERATE(false, true)) cancel_attempt();  // it has moved the id too
  world.b.create_topic("theirs", 1, 3);
  transact(world.b, "theirs");
  standby::Clients clients(world, standby::route(world.a, world.b));
  world.clock.run(clients.destination.connect(kafka::Use::read));
  const auto producer = [&] { return world.clock.run(clients.destination.transaction("moved")).producer; };
  const auto before = producer();

  CHECK_THAT(expect_problem(world, "transaction_used", SwitchVerb::move, 1), mentions("transactional id moved:"));
  world.options.accepted = {"transaction_used"};
  cancel_attempt();
  world.options.accepted = {};
  expect_problem(world, "transaction_used", SwitchVerb::move, 1);
  world.options.accepted = {"transaction_used"};
  expect_command(world, 0, SwitchVerb::move, 1);
  CHECK(producer() == before);
  expect_clients_at(world, 1);
}

}  // namespace switch_simulation
