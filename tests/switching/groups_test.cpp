// A switch as a rebalance of the groups in group_application.hpp.
#include "tests/switching/expectations.hpp"

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;

// Each group has a member at each instance.
class GroupDeployment : public Deployment {
 public:
  GroupDeployment()
      : Deployment(1, {}, {}, {.has_transactions = false, .has_groups = true, .has_pinned_members = true}) {}

  void expect_undisturbed_at(std::size_t site) {
    expect_clients_at(*this, site);
    CHECK(oracle.counts["groups disturbed with an excuse"] == 0);
  }
};

}  // namespace

TEST_CASE_METHOD(GroupDeployment, "members at both instances are handed over, and settle ends once they are held") {
  options.settle = 20s;
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::settle));
  const auto began_at = clock.now();
  REQUIRE(reach(SwitchPhase::drain));
  CHECK(clock.now() - began_at < 4s);  // a heartbeat's interval, and the commit
  const auto outcome = finish(*moving);
  INFO(outcome.text());
  REQUIRE(outcome.exit_code == 0);
  CHECK(clock.now() - began_at < 10s);
  REQUIRE(outcome.report.group_handover);
  CHECK((outcome.report.group_handover->clean == 4 && outcome.report.group_handover->unclean == 0));
  expect_undisturbed_at(1);
}

TEST_CASE_METHOD(GroupDeployment, "a member that does not poll is named, and the other groups are handed over") {
  const std::string group = GENERATE("billing", "search", "alerts");
  stalled() = {group + "-1"};
  const auto outcome = command(SwitchVerb::move, 1);
  INFO(outcome.text());
  REQUIRE(outcome.exit_code == 0);
  CHECK(codes_of(outcome, proxy::Severity::warning).contains("member_late"));
  CHECK_THAT(outcome.text(), mentions(group + "-1 at /10.0.0.1 in group " + group) && !mentions(group + "-2 at"));
  CHECK(latest().attempt.handover == switching::GroupTally{3, 1, {group}});
  stalled() = {};
  expect_clients_at(*this, 1);
  CHECK(has_logged(group + "-1 has lost its partitions"));
  CHECK_FALSE(has_logged(group + "-2 has lost its partitions"));
}

TEST_CASE_METHOD(GroupDeployment, "a cancelled switch is a rebalance at the old cluster") {
  const auto phase = GENERATE(SwitchPhase::settle, SwitchPhase::drain, SwitchPhase::hold);
  CAPTURE(phase);
  const auto moving = begin(SwitchVerb::move, 1);
  REQUIRE(reach(SwitchPhase::settle));
  // Each phase is made to last: by a member that does not poll, an open transaction, or a slow destination.
  if (phase == SwitchPhase::settle) stalled() = {"search-1"};
  if (phase == SwitchPhase::drain) REQUIRE(a.add_to_transaction(proxied_user, "open", {topic_name, 0}));
  REQUIRE(reach(phase));
  if (phase == SwitchPhase::hold) moving->cut_off({&b});
  run_for(phase == SwitchPhase::settle ? 4s : 1s);
  REQUIRE(latest().phase == phase);
  const auto cancelling = begin(SwitchVerb::cancel);
  REQUIRE(run_until([&] { return !latest().attempt.cancelled.empty(); }));
  moving->cut_off({});
  stalled() = {};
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
  expect_undisturbed_at(phase == SwitchPhase::open ? 1 : 0);
}

}  // namespace switch_simulation
