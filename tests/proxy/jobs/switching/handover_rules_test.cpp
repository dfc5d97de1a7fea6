// What the command decides about groups, and how the journal keeps it.
#include "proxy/jobs/switching/handover/handover_rules.hpp"

#include "proxy/jobs/switching/journal/formats.hpp"
#include "proxy/relay/filters/switch/client_usage.hpp"
#include "tests/support/catch.hpp"

namespace proxy::switching {
namespace {

kafka::GroupMember member_of(const std::string& client_id, const std::string& id) {
  return {client_id, "/10.0.0.1", std::nullopt, id};
}

MovingGroup with_placeholder(const std::string& id) {
  return {.group = {id},
          .old = {{member_of("app", id + "-1"), member_of("app", id + "-2")}, true},
          .placeholder = kafka::Membership{"placeholder", 1},
          .reserved_ids = {"r-1", "r-2", "r-3"}};
}

MemberHistory history_with_heard(MemberHashes heard) {
  MemberHistory history;
  history.first = {member_hash("g-1"), member_hash("g-2")};
  history.heard = std::move(heard);
  return history;
}

}  // namespace

TEST_CASE("only a Streams group with transactional ids of its own is exactly-once") {
  MovingGroup group{.group = {"orders"}, .protocol = {"consumer", "stream", ""}};
  CHECK(is_exactly_once_streams(group, {"billing-1", "orders-5f1c-1"}));
  CHECK_FALSE(is_exactly_once_streams(group, {"orders", "orders2-1", "payments-1"}));
  group.protocol.name = "range";
  CHECK_FALSE(is_exactly_once_streams(group, {"orders-5f1c-1"}));
}

TEST_CASE("a silent member is not carried, and one that has joined since the switch began is") {
  auto group = with_placeholder("g");
  group.old.members.push_back(member_of("app", "g-3"));
  const auto history = history_with_heard({member_hash("g-1")});
  CHECK(late_members(group, history) == std::map<std::string, std::string>{{"g-2", "app at /10.0.0.1 in group g"}});
  const auto carried = prepared(group, history);
  CHECK(carried.members == std::vector<CarriedMember>{{member_hash("g-1"), "r-3"}, {member_hash("g-3"), "r-2"}});
  CHECK(carried.spare_ids == std::vector<std::string>{"r-1"});
}

TEST_CASE("without a placeholder, a member is late unless it is held, has left, or has nothing to give up") {
  auto group = with_placeholder("g");
  group.placeholder.reset();
  auto history = history_with_heard({member_hash("g-1"), member_hash("g-2")});
  history.held = {member_hash("g-1")};
  CHECK(late_members(group, history).contains("g-2"));
  group.old.members[1].has_assignment = false;
  CHECK(late_members(group, history).size() == 1);  // a classic member rejoins all the same
  SECTION("the consumer protocol") {
    group.old.members[1].is_classic = false;
  }
  SECTION("LeaveGroup") {
    history.left = {member_hash("g-2")};
  }
  CHECK(late_members(group, history).empty());
}

TEST_CASE(
    "members of the newer protocols are carried with their ids and epochs, and classic ones beside them are not") {
  auto group = with_placeholder("g");
  auto seen = group.old;
  seen.members[1].is_classic = false;
  seen.members[1].epoch = 7;
  update(group, {{"g", kafka::GroupType::consumer}, seen});
  CHECK(group.protocol.type != "consumer");
  CHECK(prepared(group, {}).members == std::vector<CarriedMember>{{member_hash("g-2"), "g-2", "", 7}});
  MemberHistory returned;
  returned.left = {member_hash("g-2")};
  CHECK(prepared(group, returned).members.size() == 1);
  CHECK((group.is_revoking() && !group.is_clean()));
  CHECK(awaited_groups({{"g", group}}) == std::set{member_hash("g")});
  update(group, {{"g"}, seen});
  CHECK_FALSE(group.is_carried());
}

TEST_CASE("a member that leaves is late unless its poll timeout is known to outlast the pause") {
  using namespace std::chrono_literals;
  const auto lost = [](std::optional<std::chrono::milliseconds> poll_timeout, const MemberHashes& left) {
    auto group = with_placeholder("g");
    group.poll_timeout = poll_timeout;
    group.gone["g-0"] = "app";
    note_lost(group, left, 10s);
    return group.late.size();
  };
  const MemberHashes left{member_hash("g-0"), member_hash("g-1")};
  CHECK(lost(300s, left) == 0);
  CHECK(lost(300s, {}) == 1);
  CHECK(lost(10s, left) == 2);
  CHECK(lost(std::nullopt, left) == 2);
}

TEST_CASE("new members with the same client id do not stand for carried ones") {
  const PreparedGroup group{"g", {}, {{1, "r-1"}, {2, "r-2"}, {3, "", "pod-3"}}, {"r-4"}};
  kafka::GroupDescription there{{member_of("app", "new-1"), member_of("app", "new-2"), member_of("app", "r-1")}};
  CHECK(absent_members(group, there, {}).size() == 2);
  CHECK(unused_ids(group, there) == std::vector<std::string>{"r-4", "r-2"});
  there.members.front().instance_id = "pod-3";
  CHECK(absent_members(group, there, {2}).empty());
}

TEST_CASE("a group is clean only if it was carried, has no late member and has returned") {
  MovingGroups groups;
  for (const auto* id : {"a", "b", "c", "d"}) groups[id] = with_placeholder(id);
  groups["empty"] = {.group = {"empty"}};
  groups["b"].late = {{"b-1", "app"}};
  groups["c"].obstacle = "refused";
  groups["d"].has_returned = false;
  CHECK(tally_of(groups) == GroupTally{1, 3, {"b", "c", "d"}});
}

TEST_CASE("the journal keeps the groups of a switch and the instances' news of their members") {
  State state;
  state.first_cluster = state.active = "a";
  CHECK(parse_switch_state(serialize(state)) == state);
  state.attempt.groups = GroupPlan{{1, UINT64_MAX}, std::chrono::seconds(20), {2}};
  state.attempt.handover = GroupTally{3, 1, {"a \"group\""}};
  state.attempt.members = state.attempt.standby_transactions = Blob{{1}, "name", 1, 7};
  state.attempt.fenced_topics = {"orders"};
  state.attempt.stops_copying = state.is_recent = true;
  state.obsolete["gone"] = {"b", {{std::byte{1}}}, std::chrono::hours(1)};
  CHECK(parse_switch_state(serialize(state)) == state);

  Member instance;
  instance.news = {{7, UINT64_MAX}, {8}, {9}, {10}};
  instance.faults = {"no port"};
  CHECK(parse_member(serialize(instance)) == instance);

  const PreparedGroups groups{{"g", {"placeholder", 3}, {{UINT64_MAX, "r-1"}, {2, "", "pod", 5}}, {"r-2"}}};
  const auto read = parse_prepared_groups(serialize(groups)).value().at(0);
  CHECK(
      (read.members == groups[0].members && read.spare_ids == groups[0].spare_ids && read.placeholder.generation == 3));
}

}  // namespace proxy::switching
