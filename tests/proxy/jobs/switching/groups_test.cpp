// A switch as a rebalance of the groups in group_application.hpp.
#include "tests/proxy/jobs/switching/consumer.hpp"
#include "tests/proxy/jobs/switching/expectations.hpp"

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;

// Each group has a member at each instance.
class GroupDeployment : public Deployment {
 public:
  GroupDeployment() : Deployment(1, {}, {}, {.partitions = 6, .has_groups = true, .has_pinned_members = true}) {}

  std::unique_ptr<Consumer> start_member(const std::string& group, std::size_t number) {
    const Consumer::Settings settings{.number = number, .commits_in_transactions = group == "books"};
    return start_classic_member(environment(), environment().ledgers.at(group), settings,
                                group == "billing" || group == "audit" ? Assignor::eager : Assignor::cooperative);
  }

  // Connects `client` to the group's coordinator, and returns its port.
  std::uint16_t connect_coordinator(NetworkClient& client, const std::string& group) {
    const auto request = wire::find_coordinator_request(group, kafka::CoordinatorType::group);
    const auto port = static_cast<std::uint16_t>(clock.run(client.call(std::nullopt, request)).value()["Port"].number);
    REQUIRE(clock.run(client.call(port, request)));
    return port;
  }

  void expect_all_clean(const SwitchProcess& command) {
    const auto outcome = finish(command);
    INFO(outcome.text());
    REQUIRE(outcome.exit_code == 0);
    CHECK(latest().attempt.handover == switching::GroupTally{5, 0});
    expect_undisturbed_at(1);
  }

  void expect_undisturbed_at(std::size_t site) {
    expect_clients_at(*this, site);
    for (const auto& entry : environment().ledgers) CHECK(entry.second.disturbances == 0);
  }
};

}  // namespace

TEST_CASE_METHOD(GroupDeployment, "members at both instances are handed over, and settle waits for none of them") {
  options.settle = 20s;
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::settle));
  const auto began_at = clock.now();
  REQUIRE(reach(SwitchPhase::drain));
  CHECK(clock.now() - began_at < 1s);
  const auto outcome = finish(*moving);
  INFO(outcome.text());
  REQUIRE(outcome.exit_code == 0);
  CHECK(clock.now() - began_at < 17s);
  REQUIRE(outcome.report.group_handover);
  CHECK((outcome.report.group_handover->clean == 5 && outcome.report.group_handover->unclean == 0));
  expect_undisturbed_at(1);
}

TEST_CASE_METHOD(GroupDeployment, "a member that does not poll is named, and the other groups are handed over") {
  const std::string group = GENERATE("billing", "search", "books", "alerts");
  stalled() = {group + "-1"};
  const auto outcome = command(SwitchVerb::move, 1);
  INFO(outcome.text());
  REQUIRE(outcome.exit_code == 3);
  CHECK(codes_of(outcome, proxy::Severity::problem).contains("member_late"));
  CHECK_THAT(outcome.text(), mentions("client app at /10.0.0.1 in group " + group));
  CHECK(latest().attempt.handover == switching::GroupTally{4, 1, {group}});
  stalled() = {};
  expect_clients_at(*this, 1);
  // The others give them up, and their commit is refused.
  if (group == "search" || group == "books") CHECK(has_logged(group + "-1 has lost its partitions"));
  CHECK_FALSE(has_logged(group + "-2 has lost its partitions"));
}

TEST_CASE_METHOD(GroupDeployment, "members with the same client id may start in any phase") {
  const auto phase = GENERATE(SwitchPhase::prepare, SwitchPhase::settle, SwitchPhase::hold, SwitchPhase::open);
  CAPTURE(phase);
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(phase));
  std::vector<std::unique_ptr<Consumer>> newcomers;
  for (const auto* group : {"billing", "search", "books"})
    for (const std::size_t number : {3U, 4U}) newcomers.push_back(start_member(group, number));
  expect_all_clean(*moving);
}

TEST_CASE_METHOD(GroupDeployment, "a member that stops in any phase commits, and its group does not wait for it") {
  const auto phase = GENERATE(SwitchPhase::prepare, SwitchPhase::settle, SwitchPhase::drain, SwitchPhase::open);
  CAPTURE(phase);
  const auto search = start_member("search", 3), books = start_member("books", 3);
  // No member may leave in the instant in which the connections move. It would not repeat its LeaveGroup, and be late.
  run_for(31s);
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(phase));
  search->close();
  books->close();
  REQUIRE(reach(SwitchPhase::open));
  const auto opened_at = clock.now();
  REQUIRE(reach(SwitchPhase::idle));
  CHECK(clock.now() - opened_at < 16s);
  expect_all_clean(*moving);
}

TEST_CASE("a member whose LeaveGroup is the last request before the hold is not late") {
  auto answered = 0ms;  // a binary search for the latest time at which it gets a response
  for (auto step = 128ms; step > 0ms; step /= 2) {
    const auto delay = answered + step;
    GroupDeployment world;
    auto member = world.start_member("audit", 2);
    world.run_for(30s);
    NetworkClient client(world.clock, world.dial, topic_name);
    const auto coordinator = world.connect_coordinator(client, "audit");
    const auto moving = world.begin(SwitchVerb::move, 1);
    REQUIRE(world.reach(SwitchPhase::drain));
    world.run_for(delay);
    member->die();
    member.reset();
    const wire::GroupSender sender{"audit", {world.a.members("audit").back().id}};
    if (!world.clock.run(client.call(coordinator, wire::leave_group_request(sender)))) continue;
    answered = delay;
    CAPTURE(delay.count());
    world.expect_all_clean(*moving);
  }
  CHECK(answered > 0ms);
}

TEST_CASE_METHOD(GroupDeployment, "a delayed JoinGroup of a static member") {
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::open));
  stalled() = {"billing-1"};
  REQUIRE(run_until([this] { return b.members("billing").size() == 2; }));
  NetworkClient killed_instance(clock, dial, topic_name);
  const auto coordinator = connect_coordinator(killed_instance, "billing");
  const auto join = wire::join_group_request({"billing", {}, "billing-2"},
                                             {"consumer", "range", memory::Subscription{topic_name}.serialize()});
  SECTION("does not end the member while its retry is pending") {
    REQUIRE(clock.run(killed_instance.call(coordinator, join)).value().error() == kafka::Code::fenced_instance_id);
    stalled() = {};
    expect_all_clean(*moving);
  }
  SECTION("is reported if it fences the member after the rebalance") {
    stalled() = {};
    REQUIRE(run_until([this] { return environment().ledgers.at("billing").has_owners(); }));
    REQUIRE(clock.run(killed_instance.call(coordinator, join)).value().error() == kafka::Code::none);
    CHECK(codes_of(finish(*moving), proxy::Severity::problem).contains("member_late"));
    CHECK(latest().attempt.handover == switching::GroupTally{4, 1, {"billing"}});
  }
}

TEST_CASE_METHOD(GroupDeployment, "a static member survives a failover to the cluster that it has just left") {
  expect_command(*this, 0, SwitchVerb::move, 1);
  if (GENERATE(false, true)) expect_command(*this, 0, SwitchVerb::reverse);
  REQUIRE(std::ranges::count(a.members("billing"), "billing-2", &kafka::GroupMember::instance_id) == 1);
  b.stop();
  expect_command(*this, 0, SwitchVerb::failover, 0);
  expect_clients_at(*this, 0);
}

TEST_CASE_METHOD(GroupDeployment, "the time to rejoin follows --settle, and no other group waits for a slow member") {
  const std::string slow = GENERATE("search", "alerts");
  options.settle = 20s;
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::hold));
  stalled() = {slow + "-1"};
  run_for(20s);
  for (const auto* group : {"billing", "search", "books", "alerts", "audit"}) {
    CHECK(std::ranges::any_of(b.members(group), kafka::is_placeholder) == (group == slow));
    CHECK((group == slow || environment().ledgers.at(group).has_owners()));
  }
  CHECK(instances[0]->forwarding()->gate < proxy::Gate::quiet);
  run_for(20s);
  stalled() = {};
  expect_all_clean(*moving);
}

TEST_CASE_METHOD(GroupDeployment, "a member that was killed before the command holds up no client") {
  auto member = start_member("search", 3);
  run_for(30s);
  member->die();
  member.reset();
  run_for(5s);
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::settle));
  const auto began_at = clock.now();
  REQUIRE(reach(SwitchPhase::idle));
  CHECK(clock.now() - began_at < 16s);
  CHECK(finish(*moving).exit_code == 3);
  CHECK(latest().attempt.handover == switching::GroupTally{4, 1, {"search"}});
  expect_undisturbed_at(1);
}

TEST_CASE_METHOD(GroupDeployment, "members whose sessions expire while the clients are held are not called clean") {
  options.timeout = 1min;
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::hold));
  moving->faults->decide = [](const auto&, std::string_view api) {
    return api == "DescribeGroups" ? memory::Fault::lose_request : memory::Fault::none;
  };
  expose_groups(because::command_fault);
  run_for(50s);
  moving->cut_off({});
  REQUIRE(finish(*moving).exit_code == 3);
  CHECK(latest().attempt.handover.value().unclean_names ==
        std::set<std::string>{"alerts", "audit", "billing", "books", "search"});
  expect_clients_at(*this, 1);
}

TEST_CASE_METHOD(GroupDeployment, "members keep their partitions although the new coordinator moves before the hold") {
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::settle));
  for (const auto node : b.nodes()) {
    b.stop_broker(node);
    b.start_broker(node);
  }
  expect_all_clean(*moving);
}

TEST_CASE_METHOD(GroupDeployment, "after a cancelled switch the groups go on at the old cluster") {
  const auto phase = GENERATE(SwitchPhase::settle, SwitchPhase::drain, SwitchPhase::hold);
  CAPTURE(phase);
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::settle));
  // Each phase is made to last: by an open transaction, or a slow destination.
  if (phase == SwitchPhase::drain) REQUIRE(a.add_to_transaction(proxied_user, "open", {topic_name, 0}));
  REQUIRE(reach(phase));
  if (phase != SwitchPhase::drain) moving->cut_off({&b});
  run_for(1s);
  REQUIRE(latest().phase == phase);
  const auto cancelling = begin(SwitchVerb::cancel);
  REQUIRE(run_until([&] { return !latest().attempt.cancelled.empty(); }));
  moving->cut_off({});
  a.end_transaction("open", false);
  CHECK(finish(*cancelling).exit_code == 0);
  CHECK_THAT(finish(*moving).error, mentions("cancelled"));
  expect_undisturbed_at(0);
}

TEST_CASE_METHOD(GroupDeployment, "the instances end the groups' rebalance if the command dies") {
  const auto phase = GENERATE(SwitchPhase::settle, SwitchPhase::open);
  CAPTURE(phase);
  auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(phase));
  moving.reset();
  expose_groups(because::command_fault);
  expect_undisturbed_at(phase == SwitchPhase::open ? 1 : 0);
}

TEST_CASE_METHOD(GroupDeployment, "a killed command's placeholders are removed although a listing of groups fails") {
  auto moving = begin(SwitchVerb::move, 1);
  const auto has_placeholder = [this] { return std::ranges::any_of(b.members("billing"), kafka::is_placeholder); };
  REQUIRE(run_until(has_placeholder));
  moving.reset();
  expose_groups(because::command_fault);
  for (const auto& instance : instances)
    instance->faults->decide = [](const auto&, std::string_view api) {
      return api == "ListGroups" ? memory::Fault::unreachable : memory::Fault::none;
    };
  REQUIRE(reach(SwitchPhase::cleanup));
  run_for(3s);
  REQUIRE(has_placeholder());
  for (const auto& instance : instances) instance->cut_off({});
  CHECK(run_until([&] { return !has_placeholder(); }, 20s));
}

}  // namespace switch_simulation
