#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "proxy/switching/handover/client_watch.hpp"
#include "proxy/switching/journal/state.hpp"

// What the command decides about the groups of a planned switch, without I/O.
namespace proxy::switching {

struct MovingGroup {
  kafka::Group group;
  kafka::GroupDescription old = {};  // at the cluster that the clients leave
  bool is_deferred = false;          // see GroupOrders
  bool has_placeholder = false;
  // Why it has no placeholder, or its members are not carried for another reason.
  std::string obstacle = "it had no stable members when the switch began";
  std::set<std::string> late = {};  // the ids of the members that are not held
  bool has_returned = true;         // false: its rebalance at the new cluster has not ended

  // A member of the other protocols owns nothing when it moves.
  bool has_classic_members() const;
  bool carries_members() const { return has_placeholder && obstacle.empty(); }
  bool is_clean() const;
};
using MovingGroups = std::map<std::string, MovingGroup>;  // by id

// Streams begins each transactional id with its group's.
bool is_exactly_once_streams(const ActiveGroup& group, const std::set<std::string>& transactional_ids);

// `held`: what the instances report.
std::set<std::string> late_members(const MovingGroup& group, const std::set<std::uint64_t>& held);

// Those that stay held without another report. A member of the newer protocols gets nothing back during `settle`, and
// may be between two connections, because its heartbeats time out.
std::set<std::uint64_t> still_held(const MovingGroups& groups, const std::set<std::uint64_t>& held);

// Whether the placeholder may leave. The members have new ids, so they are counted by their client ids.
bool have_carried_members_joined(const MovingGroup& group, const kafka::GroupDescription& there);
bool has_rebalanced(const MovingGroup& group, const kafka::GroupDescription& there);

// Gives the groups an obstacle whose members no longer fit into the journal's state.
void limit_carried_members(MovingGroups& groups, std::size_t members_max);
GroupOrders orders_for(const MovingGroups& groups);
GroupTally tally_of(const MovingGroups& groups);
void report_groups(const MovingGroups& groups, cutover::Report& report);

}  // namespace proxy::switching
