// `switch status` and a failover say what `status` says about the standby.
#include "tests/proxy/jobs/switching/expectations.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;

TEST_CASE("an unfinished first copy fails switch status and a failover") {
  Deployment world;
  for (const auto index : {0U, 1U}) world.kill_instance(index);
  world.a.create_topic("large", 1, 1);
  append(world, world.a, "large", "k", "v");
  append(world, world.a, "large", "k", std::string(5000, 'v'));
  world.b.create_topic("large", 1, 1, {{"max.message.bytes", "2000"}});
  world.b.topic_policy = [](const std::string& name, const kafka::Configs& configs) {
    const auto size = configs.find("max.message.bytes");
    return name == "large" && size != configs.end() && size->second != "2000"
               ? std::optional<std::string>("max.message.bytes is fixed")
               : std::nullopt;
  };
  for (const auto index : {0U, 1U}) world.start_instance(index);
  world.run_for(1min);
  expect_problem(world, "incomplete_copy", SwitchVerb::status);
  world.a.stop();
  expect_problem(world, "incomplete_copy", SwitchVerb::failover, 1);
}

TEST_CASE("a group whose first offset is held fails switch status and a failover") {
  Deployment world;
  world.a.create_topic("output", 1, 1);
  world.a.produce_in_transaction("User:admin", "hung", {"output", 0}, {{world.clock.timestamp(), "k", "v"}});
  world.a.commit("newcomer", {topic_name, 0}, 1);
  world.run_for(20s);
  expect_problem(world, "group_behind", SwitchVerb::status);
  world.a.stop();
  CHECK_THAT(expect_problem(world, "group_behind", SwitchVerb::failover, 1), mentions("newcomer"));
  expect_clients_at(world, 1);
}

TEST_CASE("a topic that is deleted during switch status hides no finding") {
  Deployment world;
  world.a.create_topic("output", 1, 1);
  world.a.create_topic("nightly", 1, 1);
  world.a.produce_in_transaction("User:admin", "hung", {"output", 0}, {{world.clock.timestamp(), "k", "v"}});
  world.a.commit("newcomer", {topic_name, 0}, 1);
  world.run_for(20s);
  const auto command = world.begin(SwitchVerb::status);
  command->faults->decide = [&](const config::HostPort&, std::string_view api) {
    if (api == "DescribeConfigs" && world.a.has_topic("nightly")) world.a.delete_topic("nightly");
    return memory::Fault::none;
  };
  const auto outcome = world.finish(*command);
  INFO(outcome.text());
  REQUIRE_FALSE(world.a.has_topic("nightly"));
  CHECK(codes_of(outcome, proxy::Severity::problem).contains("group_behind"));
  CHECK_THAT(outcome.text(), !mentions("cannot be checked"));
}

TEST_CASE("switch status lists an instance that has lost the active cluster") {
  Deployment world;
  world.instances[1]->cut_off({&world.a});
  world.run_for(10s);
  const auto command = world.begin(SwitchVerb::status);
  CHECK(codes_of(world.finish(*command), proxy::Severity::problem).contains("no_route"));
  CHECK(command->overview.instances.size() == 2);
}

TEST_CASE("an instance that confirms a switch a few seconds late is not reported") {
  Deployment world;
  const auto command = world.begin(SwitchVerb::move, 1);
  REQUIRE(world.reach(SwitchPhase::commit));
  world.instances[1]->cut_off({&world.a, &world.b});
  world.run_for(4s);
  world.instances[1]->cut_off({});
  CHECK_THAT(world.finish(*command).text(), !mentions("not followed"));
  expect_clients_at(world, 1);
}

}  // namespace switch_simulation
