// What the command decides about groups, and how the journal keeps it.
#include "proxy/switching/handover/handover_rules.hpp"

#include "proxy/filters/switch/client_usage.hpp"
#include "proxy/switching/journal/formats.hpp"
#include "tests/support/catch.hpp"

namespace proxy::switching {
namespace {

kafka::GroupMember member_of(const std::string& client_id, const std::string& id) {
  return {client_id, "/10.0.0.1", std::nullopt, id};
}

MovingGroup with_placeholder(const std::string& id) {
  return {.group = {id},
          .old = {{member_of("app", id + "-1"), member_of("app", id + "-2")}, true},
          .has_placeholder = true,
          .obstacle = ""};
}

}  // namespace

TEST_CASE("only a Streams group with transactional ids of its own is exactly-once") {
  ActiveGroup group{{"orders"}, {.protocol = {"consumer", "stream", ""}}};
  CHECK(is_exactly_once_streams(group, {"billing-1", "orders-5f1c-1"}));
  CHECK_FALSE(is_exactly_once_streams(group, {"orders", "orders2-1", "payments-1"}));
  group.description.protocol.name = "range";
  CHECK_FALSE(is_exactly_once_streams(group, {"orders-5f1c-1"}));
}

TEST_CASE("a member is late unless it is held, deferred, or has nothing to give up") {
  auto group = with_placeholder("g");
  const std::set held{member_hash("g-1")};
  CHECK(late_members(group, held) == std::set<std::string>{"g-2"});
  group.old.members[1].has_assignment = false;
  CHECK(late_members(group, held).size() == 1);  // a classic member rejoins all the same
  group.old.members[1].is_classic = false;
  CHECK(late_members(group, held).empty());
  group.is_deferred = true;
  CHECK(late_members(group, {}).empty());
}

TEST_CASE("a member of the consumer protocol stays held while it has no connection") {
  MovingGroups groups{{"g", with_placeholder("g")}};
  groups["g"].old.members[1].is_classic = false;
  CHECK(still_held(groups, {member_hash("g-1"), member_hash("g-2")}) == std::set{member_hash("g-2")});
  CHECK(still_held(groups, {}).empty());
}

TEST_CASE("the placeholder waits for each carried member, also of the same client id") {
  auto group = with_placeholder("g");
  const auto placeholder = member_of("app", std::string(kafka::placeholder_instance_id) + "-1");
  kafka::GroupDescription there{{placeholder, member_of("app", "new-1")}};
  CHECK_FALSE(have_carried_members_joined(group, there));
  group.late = {"g-2"};
  CHECK(have_carried_members_joined(group, there));
  there.is_stable = true;
  CHECK_FALSE(has_rebalanced(group, there));
  there.members.front() = member_of("app", "new-2");
  CHECK(has_rebalanced(group, there));
}

TEST_CASE("late members and groups beyond the limit are not carried, and count as unclean") {
  MovingGroups groups;
  for (const auto* id : {"a", "b", "c"}) groups[id] = with_placeholder(id);
  groups["empty"] = {.group = {"empty"}};
  groups["b"].late = {"b-1"};
  limit_carried_members(groups, 5);
  CHECK(orders_for(groups).carried_members == std::set{member_hash("a-1"), member_hash("a-2"), member_hash("b-2")});
  CHECK(tally_of(groups) == GroupTally{1, 2, {"b", "c"}});
}

TEST_CASE("the journal keeps the groups of a switch and the members that an instance holds") {
  State state;
  state.first_cluster = state.active = "a";
  CHECK(parse_switch_state(serialize(state)) == state);
  state.attempt.groups = GroupOrders{{1}, {2, UINT64_MAX}};
  state.attempt.handover = GroupTally{3, 1, {"a \"group\""}};
  CHECK(parse_switch_state(serialize(state)) == state);

  Member instance;
  instance.held = {7, UINT64_MAX};
  CHECK(parse_member(serialize(instance)).value().held == instance.held);
}

}  // namespace proxy::switching
