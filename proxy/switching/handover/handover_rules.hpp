#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proxy/switching/handover/client_watch.hpp"
#include "proxy/switching/journal/prepared_groups.hpp"
#include "proxy/switching/journal/state.hpp"

// What is decided about the groups of a planned switch, without I/O. Members are named by member_hash().
namespace proxy::switching {

using MemberHashes = std::set<std::uint64_t>;

// What the instances have reported since the switch began, and whom the coordinators had then.
struct MemberHistory : MemberNews {
  MemberHashes first = {};

  // It may be dead, or have missed a rebalance. A member that has joined since has done neither.
  bool is_silent(std::uint64_t member) const { return first.contains(member) && !heard.contains(member); }
};

// A classic group with a placeholder is carried: its members keep their partitions, and rebalance at the new cluster.
// The members of any other group give up their partitions before they move.
struct MovingGroup {
  kafka::Group group;
  kafka::GroupDescription old = {};    // at the cluster that the clients leave
  kafka::GroupProtocol protocol = {};  // when it was last seen stable
  std::optional<kafka::Membership> placeholder = {};
  std::string obstacle = {};  // why a placeholder was refused, or is of no use
  std::vector<std::string> reserved_ids = {};
  std::map<std::string, std::string> late = {};      // the members that lose their partitions: their names by their ids
  std::map<std::string, std::string> expelled = {};  // likewise those that the old coordinator has lost since `settle`
  bool has_returned = true;                          // false: its members have not been seen at the new cluster

  bool is_classic() const { return group.type == kafka::GroupType::classic; }
  bool has_classic_members() const;
  bool lacks_placeholder() const { return is_classic() && !old.members.empty() && !placeholder && obstacle.empty(); }
  bool is_carried() const { return is_classic() && placeholder && obstacle.empty(); }
  bool is_clean() const;
};

using MovingGroups = std::map<std::string, MovingGroup>;  // by id

// Streams begins each transactional id with its group's.
bool is_exactly_once_streams(const MovingGroup& group, const std::set<std::string>& transactional_ids);

// Notes the members that the old coordinator no longer has, without their having given up their partitions.
void note_expelled(MovingGroup& group, const kafka::GroupDescription& now, const MemberHistory& history);
// The members that would lose their partitions if the clients moved now, as in MovingGroup::late.
std::map<std::string, std::string> late_members(const MovingGroup& group, const MemberHistory& history);
// Those that stay held without another report. A member of the newer protocols gets nothing back during `settle`, and
// may be between two connections, because its heartbeats time out.
MemberHashes still_held(const MovingGroups& groups, const MemberHashes& held);
std::set<std::uint64_t> revoking_groups(const MovingGroups& groups);
// How many of its members need a reserved id.
std::size_t dynamic_members(const MovingGroup& group);
// Gives the reserved ids to the members that are carried. The group must have a placeholder, and enough of them.
PreparedGroup prepared(const MovingGroup& group, const MemberHistory& history);

// Those that the new coordinator does not have, and that have not said that they leave.
std::vector<CarriedMember> absent_members(const PreparedGroup& group, const kafka::GroupDescription& there,
                                          const MemberHashes& left);
// The reserved ids that no member has at the new coordinator, which ends no rebalance while it remembers one.
std::vector<std::string> unused_ids(const PreparedGroup& group, const kafka::GroupDescription& there);

GroupTally tally_of(const MovingGroups& groups);
void report_groups(const MovingGroups& groups, cutover::Report& report);

}  // namespace proxy::switching
