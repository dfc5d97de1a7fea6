// Which journal is a deployment's own, its end, and its upgrade.
#include <boost/json.hpp>

#include "proxy/switching/formats.hpp"
#include "tests/standby/pair.hpp"
#include "tests/switching/expectations.hpp"
#include "tests/switching/incidents.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;

namespace {

// As release 0.3 has left it.
void remove_pairing(Deployment& world) {
  for (auto* cluster : world.sites) append(world, *cluster, proxy::switch_journal_name, "pairing", "{}");
}

void stop_replicas(Deployment& world) {
  for (std::size_t index = 0; index < world.replicas.size(); ++index) world.kill_replica(index);
}

}  // namespace

TEST_CASE("a replica does not follow the journal of an earlier migration, and starts once that has ended") {
  Deployment world(1, {}, {}, {.idempotent_producers = 0, .has_transactions = false});
  expect_command(world, 0, SwitchVerb::move, 1);
  auto& next = add_stranger(world);
  world.file.clusters = {&next, &world.b};
  CHECK_THAT(expect_problem(world, "replicas_running", SwitchVerb::end), mentions("replica-"));
  stop_replicas(world);
  if (GENERATE(false, true)) remove_pairing(world);

  SimulatedReplica replica(world, world.file, world.oracle);
  world.run_for(1min);
  CHECK_FALSE(replica.has_started());
  CHECK(replica.status().is_refused);
  CHECK_THAT(replica.status().problem, mentions("began at cluster a") && mentions("now use b-1:9092") &&
                                           mentions("as `destination`") && mentions("mirrorpid switch end"));
  CHECK(next.topics() == std::vector<std::string>{"theirs"});
  CHECK_THAT(expect_command(world, 1, SwitchVerb::status), mentions("does not match this file"));

  SECTION("it ends") {
    expect_command(world, 0, SwitchVerb::end);
    REQUIRE(world.run_until([&] { return replica.forwarding() != nullptr; }, 1min));
    CHECK(replica.forwarding()->site == 0);
    CHECK(world.run_until([&] { return world.b.has_topic("theirs"); }, 1min));
    CHECK_FALSE(next.has_topic(topic_name));
  }
  SECTION("it moves on") {
    auto& third = world.add({.name = "c"});
    SimulatedReplica continuing(world, {{&world.b, &third}}, world.oracle);
    REQUIRE(world.run_until([&] { return third.has_topic(topic_name); }, 1min));
    CHECK(continuing.forwarding()->view.translation->term().value == 1);
  }
}

TEST_CASE("switch end removes both journals, but not in the middle of a switch") {
  Deployment world;
  auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::hold));
  command.reset();
  stop_replicas(world);
  expect_problem(world, "switch_under_way", SwitchVerb::end);
  world.start_replica(0);
  expect_clients_at(world, 0);
  stop_replicas(world);
  CHECK_THAT(expect_command(world, 0, SwitchVerb::end), mentions("b-1:9092 is not the active cluster"));
  for (auto* cluster : world.sites) CHECK_FALSE(cluster->has_topic(proxy::switch_journal_name));
  CHECK_THAT(expect_command(world, 0, SwitchVerb::end), mentions("no journal"));
}

TEST_CASE("a journal without addresses continues in term 2, also beside a rebuilt destination") {
  Deployment world;
  for (const std::size_t target : {1U, 0U, 1U}) {
    stop_replicas(world);
    remove_pairing(world);
    world.start_replica(0);
    world.run_for(1min);
    expect_command(world, 0, SwitchVerb::move, target);
    expect_command(world, 0, SwitchVerb::reverse);
  }
  stop_replicas(world);
  remove_pairing(world);
  world.rebuild(world.a, "a2");
  world.start_replica(0);
  expect_clients_at(world, 1);
  CHECK(world.run_until([&] { return world.a.has_topic(topic_name); }, 1min));
}

TEST_CASE("no switch begins beside a replica of release 0.3, whose command sees a problem in every later one") {
  Deployment world;
  auto heartbeat =
      boost::json::parse(switching::serialize(switching::Member{.id = "old", .name = "old/1"})).as_object();
  CHECK_FALSE(heartbeat.at("problems").as_array().empty());
  heartbeat.erase("selection");
  heartbeat["problems"] = boost::json::array();
  const auto command = world.begin(SwitchVerb::move, 1);
  for (; !command->outcome(); world.run_for(1s))
    append(world, world.a, proxy::switch_journal_name, "member/old", boost::json::serialize(heartbeat));
  CHECK(codes_of(*command->outcome(), proxy::Severity::problem).contains("old_replica"));
  expect_command(world, 0, SwitchVerb::move, 1);
}

TEST_CASE("a replica with another selection that starts during a switch cancels it") {
  Deployment world;
  world.options.settle = 6s;
  const auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::settle));
  const SimulatedReplica other(world, {world.sites, {".*"}, {topic_name}}, world.oracle);
  CHECK_THAT(world.finish(*command).error, mentions("cancelled") && mentions("`switch.exclude` differ"));
  expect_clients_at(world, 0);
}

TEST_CASE("a transactional id that has moved by hand is refused before it is fenced, and can be left alone") {
  Deployment world;
  world.file.exclude = {"theirs"};
  for (const std::size_t index : {0U, 1U}) world.restart_replica(index);
  const auto transact = [&](Cluster& cluster, const char* topic) {
    REQUIRE(cluster.add_to_transaction(standby::app, "moved", {topic, 0}));
    REQUIRE(cluster.end_transaction("moved", true));
    world.run_for(10s);
  };
  transact(world.a, topic_name);
  if (GENERATE(false, true)) {  // an earlier attempt has moved the id too
    const auto command = world.begin(SwitchVerb::move, 1);
    REQUIRE(world.reach(SwitchPhase::settle));
    expect_command(world, 0, SwitchVerb::cancel);
    world.finish(*command);
    world.run_for(30s);
  }
  world.b.create_topic("theirs", 1, 3);
  transact(world.b, "theirs");
  standby::Clients clients(world, standby::route(world.a, world.b));
  world.clock.run(clients.destination.connect(kafka::Use::read));
  const auto producer = [&] { return world.clock.run(clients.destination.transaction("moved")).producer; };
  const auto before = producer();

  CHECK_THAT(expect_problem(world, "transaction_used", SwitchVerb::move, 1), mentions("transactional id moved:"));
  world.options.accepted = {"transaction_used"};
  expect_command(world, 0, SwitchVerb::move, 1);
  CHECK(producer() == before);
  expect_clients_at(world, 1);
}

}  // namespace switch_simulation
