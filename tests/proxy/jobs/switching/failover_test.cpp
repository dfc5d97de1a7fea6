// A failover does what it can, and its exit code says what it could not.
#include "tests/proxy/jobs/switching/expectations.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;
using standby::app;
using standby::orders;

TEST_CASE("a failover needs only the standby, and the former cluster is fenced when it returns") {
  Deployment world;
  world.a.stop();
  CHECK_THAT(expect_command(world, 1, SwitchVerb::move, 1), mentions("use --failover"));
  expect_command(world, 0, SwitchVerb::failover, 1);
  expect_clients_at(world, 1);
  CHECK(world.instances[0]->forwarding()->view.translation->has_failed_over_since({}));

  world.start_instance(0);
  expect_clients_at(world, 1);
  world.a.start();
  CHECK(world.run_until([&] { return !world.a.accepts_writes(app, orders); }, 2min));
  expect_command(world, 0, SwitchVerb::reverse);
  world.run_for(1min);
  expect_command(world, 0, SwitchVerb::move, 0);
  expect_clients_at(world, 0);
}

TEST_CASE("a failover without an instance says which consumers must stop, and rewinds none past the copied records") {
  Deployment world;
  world.a.create_topic("clicks", 1, 1);
  for (int i = 0; i < 5; ++i) append(world, world.a, "clicks", "key", "old");
  world.a.commit("slow one", {"clicks", 0}, 2);
  world.run_for(1min);
  const std::size_t target = GENERATE(1U, 0U);
  if (target == 0) expect_command(world, 0, SwitchVerb::move, 1);
  world.sites.at(1 - target)->stop();
  world.kill_instance(1);
  CHECK_THAT(expect_problem(world, "stop_consumers", SwitchVerb::failover, target),
             mentions("instance instance-") && mentions("aiokafka") && mentions("--accept stop_consumers"));
  CHECK(world.active() != target);
  world.options.accepted = {"stop_consumers"};
  const auto fail_over = [&] {
    const auto outcome = world.command(SwitchVerb::failover, target);
    CHECK(outcome.exit_code == 0);
    std::string text;
    for (const auto& finding : outcome.report.findings.all()) text += finding.text() + '\n';
    return text;
  };
  CHECK_THAT(fail_over(), mentions("every consumer that neither") && !mentions("DNS") &&
                              mentions("' clicks,0,2 > positions.csv") && mentions("--group='slow one' "));

  auto& active = *world.sites.at(target);
  for (int i = 0; i < 9; ++i) append(world, active, "clicks", "key", "new");
  active.commit("slow one", {"clicks", 0}, 12);
  CHECK_THAT(fail_over(), mentions("' clicks,0,5 > positions.csv"));
  world.options.accepted.clear();
  expect_problem(world, "stop_consumers", SwitchVerb::failover, target);
}

TEST_CASE("a failover does not fail for an instance's problem that has ended while it ran") {
  Deployment world;
  world.instances[0]->faults->decide = [&world](const config::HostPort& to, std::string_view api) {
    const auto is_asked = [&](std::int32_t node) { return to == world.b.address(node); };
    const bool fails = api == "Metadata" && std::ranges::any_of(world.b.nodes(), is_asked);
    return fails ? memory::Fault::unreachable : memory::Fault::none;
  };
  world.run_for(40s);
  expect_problem(world, "replica_problem", SwitchVerb::status);
  world.a.stop();
  const auto command = world.begin(SwitchVerb::failover, 1);
  REQUIRE(world.run_until([&] { return world.has_logged("making the topics writable"); }));
  world.instances[0]->cut_off({});
  const auto outcome = world.finish(*command);
  INFO(outcome.text());
  CHECK(outcome.exit_code == 0);
}

TEST_CASE("a failover takes the clients back if the new cluster dies after the decision") {
  Deployment world;
  auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::commit));
  command.reset();
  world.b.stop();
  world.run_for(1min);
  CHECK(world.latest().phase == SwitchPhase::commit);
  expect_command(world, 0, SwitchVerb::failover, 0);
  expect_clients_at(world, 0);
  world.b.start();
  world.run_for(1min);
  expect_clients_at(world, 0);
}

TEST_CASE("a switch's failover does not warn of a missing fence, and names its own way without loss") {
  Deployment world;
  const auto outcome = world.command(SwitchVerb::failover, 1);
  REQUIRE(outcome.exit_code == 0);
  const auto codes = codes_of(outcome, proxy::Severity::warning);
  CHECK(codes.contains("data_loss"));
  CHECK_FALSE(codes.contains("fence_risk"));
  CHECK_THAT(outcome.text(), mentions("the source responds: without --failover, nothing would be lost"));
}

TEST_CASE("a failover to the former cluster is possible until reverse, and restores its own settings") {
  Deployment world(1, standby::secured, standby::secured);
  world.a.alter_config(topic_name, {{{"max.message.bytes", "5000000"}}});
  world.run_for(30s);
  if (GENERATE(false, true)) {
    expect_command(world, 0, SwitchVerb::move, 1);
  } else {
    expect_command(world, 0, SwitchVerb::failover, 1);
    REQUIRE(world.run_until([&] { return world.latest().is_former_fenced; }));
  }
  world.run_for(2min);
  world.b.stop();
  CHECK_THAT(expect_command(world, 0, SwitchVerb::failover, 0), mentions("since the switch are missing"));
  expect_clients_at(world, 0);
  CHECK(world.a.topic_config(topic_name).value("max.message.bytes") == "5000000");

  world.b.start();
  world.b.delete_topic(topic_name);
  world.run_for(45s);  // `cancel` waits 20 s at most here for a transaction, which times out after 60 s
  expect_command(world, 0, SwitchVerb::cancel);
  world.run_for(3min);
  expect_command(world, 0, SwitchVerb::move, 1);
}

TEST_CASE("a failover names the topics that were not copied again after a failover back") {
  Deployment world;
  expect_command(world, 0, SwitchVerb::move, 1);
  world.b.stop();
  expect_command(world, 0, SwitchVerb::failover, 0);
  world.b.start();
  world.a.create_topic("later", 1, 3);
  world.run_for(3min);
  CHECK_THAT(expect_problem(world, "promoted", SwitchVerb::status), mentions("mirrorpid switch cancel"));
  world.a.stop();
  CHECK_THAT(expect_problem(world, "diverged", SwitchVerb::failover, 1), mentions("topic orders: lacks all records"));
}

TEST_CASE("a failover names the copies that its file does not select, and a repeat promotes them") {
  Deployment world;
  world.a.create_topic("events", 1, 3);
  world.run_for(1min);
  world.a.stop();
  world.file.exclude = {"events"};
  CHECK_THAT(expect_problem(world, "unselected", SwitchVerb::failover, 1), mentions("topic events:"));
  expect_clients_at(world, 1);
  world.file.exclude = {};
  world.a.start();
  REQUIRE(world.run_until([&] { return world.latest().is_former_fenced; }));
  expect_problem(world, "unselected", SwitchVerb::status);
  expect_command(world, 0, SwitchVerb::failover, 1);
  CHECK(world.run_until([&] { return !world.a.accepts_writes(app, {"events", 0}); }, 2min));
  CHECK(world.state(world.b, "events") == standby::State::promoted);
  CHECK(world.latest().rank.term.value == 1);
}

TEST_CASE("a failover works although the lost cluster has been rebuilt") {
  Deployment world;
  world.rebuild(world.a, "a2");
  world.run_for(10s);
  expect_command(world, 0, SwitchVerb::failover, 1);
  expect_clients_at(world, 1);
}

TEST_CASE("a partition without a leader holds up only its own promotion, which the instances finish") {
  Deployment world;
  world.a.create_topic("single", 1, 1);
  append(world, world.a, "single", "key", "value");
  world.run_for(30s);
  const auto node = world.b.leader({"single", 0});
  world.a.stop();
  world.b.stop_broker(node);
  world.options.accepted = {"stop_consumers"};  // see gaps_test.cpp
  const auto began_at = world.clock.now();
  CHECK_THAT(expect_problem(world, "unfinished", SwitchVerb::failover, 1), mentions("topic single:"));
  CHECK(world.clock.now() < began_at + 1min);
  expect_clients_at(world, 1);
  expect_problem(world, "unfinished", SwitchVerb::failover, 1);
  expect_problem(world, "unfinished", SwitchVerb::status);

  world.b.start_broker(node);
  CHECK(world.run_until([&] { return world.state(world.b, "single") == standby::State::promoted; }, 2min));
  expect_command(world, 0, SwitchVerb::failover, 1);
  CHECK(world.b.read({"single", 0}).size() == 1);
}

TEST_CASE("an instance that returns together with the lost cluster waits for the standby's journal") {
  Deployment world;
  world.kill_instance(0);
  world.kill_instance(1);
  world.a.stop();
  world.options.accepted = {"stop_consumers"};
  expect_command(world, 0, SwitchVerb::failover, 1);
  world.a.start();
  world.start_instance(0);
  world.instances[0]->cut_off({&world.b});
  CHECK_FALSE(world.run_until([&] { return world.instances[0]->has_started(); }, 3s));
  world.instances[0]->cut_off({});
  REQUIRE(world.run_until([&] { return world.instances[0]->has_started(); }, 3s));
  CHECK(world.instances[0]->forwarding()->site == 1);
}

TEST_CASE("a failover names a topic that reverse has left diverged, and switch cancel opens it") {
  Deployment world;
  world.a.create_topic("events", 1, 3);
  world.run_for(30s);
  if (GENERATE(false, true))  // then its record says that it was promoted
    for (const std::size_t target : {1U, 0U}) {
      expect_command(world, 0, SwitchVerb::move, target);
      expect_command(world, 0, SwitchVerb::reverse);
      world.run_for(1min);
    }
  expect_command(world, 0, SwitchVerb::move, 1);
  world.b.delete_topic("events");
  world.b.create_topic("events", 1, 3);
  append(world, world.b, "events", "key", "new");
  const auto size_limit = world.a.topic_config("events").value("max.message.bytes");
  world.a.alter_config("events", {{}, {"max.message.bytes"}});
  append(world, world.a, "events", "key", "old");
  world.a.alter_config("events", {{{"max.message.bytes", size_limit}}});
  expect_command(world, 0, SwitchVerb::reverse_without_recopy);
  world.run_for(30s);
  CHECK_THAT(expect_problem(world, "diverged", SwitchVerb::status), mentions("topic events:"));

  world.b.stop();
  CHECK_THAT(expect_problem(world, "left_fenced", SwitchVerb::failover, 0),
             mentions("topic events:") && mentions("mirrorpid switch cancel"));
  expect_clients_at(world, 0);
  CHECK_FALSE(world.a.accepts_writes(app, {"events", 0}));
  world.b.start();
  REQUIRE(world.run_until([&] { return world.latest().is_former_fenced; }));
  world.run_for(2min);
  expect_problem(world, "left_fenced", SwitchVerb::status);
  expect_command(world, 0, SwitchVerb::cancel);
  CHECK(world.a.accepts_writes(app, {"events", 0}));
  expect_command(world, 0, SwitchVerb::failover, 0);
}

TEST_CASE("switch status has problems only while something is wrong, such as a commit that holds the clients") {
  Deployment world;
  expect_command(world, 0, SwitchVerb::status);
  auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::commit));
  command.reset();
  for (const auto& instance : world.instances)
    instance->faults->decide = [](const auto&, std::string_view api) {
      return api == "DescribeConfigs" ? memory::Fault::lose_request : memory::Fault::none;
    };
  world.run_for(20s);
  expect_problem(world, "clients_held", SwitchVerb::status);
  for (const auto& instance : world.instances) instance->cut_off({});
  expect_clients_at(world, 1);
  expect_command(world, 0, SwitchVerb::status);
}

}  // namespace switch_simulation
