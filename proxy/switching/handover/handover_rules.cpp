#include "proxy/switching/handover/handover_rules.hpp"

#include <algorithm>

#include "proxy/switching/journal/finding_types.hpp"

namespace proxy::switching {

bool MovingGroup::has_classic_members() const {
  return std::ranges::any_of(old.members, &kafka::GroupMember::is_classic);
}

bool MovingGroup::is_clean() const {
  return late.empty() && has_returned && (carries_members() || !has_classic_members());
}

bool is_exactly_once_streams(const ActiveGroup& group, const std::set<std::string>& transactional_ids) {
  const auto prefix = group.group.id + "-";
  const auto first = transactional_ids.lower_bound(prefix);
  return group.description.protocol.name == "stream" && first != transactional_ids.end() && first->starts_with(prefix);
}

std::set<std::string> late_members(const MovingGroup& group, const std::set<std::uint64_t>& held) {
  std::set<std::string> late;
  if (group.is_deferred) return late;
  for (const auto& member : group.old.members) {
    const bool is_idle = !member.is_classic && !member.has_assignment && group.old.is_stable;  // so it says nothing
    if (!is_idle && !held.contains(member_hash(member.id))) late.insert(member.id);
  }
  return late;
}

std::set<std::uint64_t> still_held(const MovingGroups& groups, const std::set<std::uint64_t>& held) {
  std::set<std::uint64_t> kept;
  for (const auto& [id, group] : groups)
    for (const auto& member : group.old.members)
      if (const auto hash = member_hash(member.id); !member.is_classic && held.contains(hash)) kept.insert(hash);
  return kept;
}

bool have_carried_members_joined(const MovingGroup& group, const kafka::GroupDescription& there) {
  std::multiset<std::string> carried, joined;
  for (const auto& member : group.old.members)
    if (group.carries_members() && !group.late.contains(member.id)) carried.insert(member.client_id);
  for (const auto& member : there.members)
    if (!is_placeholder(member)) joined.insert(member.client_id);
  return std::ranges::includes(joined, carried);
}

bool has_rebalanced(const MovingGroup& group, const kafka::GroupDescription& there) {
  return group.old.members.empty() || (there.is_stable && there.members.size() >= group.old.members.size() &&
                                       std::ranges::none_of(there.members, kafka::is_placeholder));
}

void limit_carried_members(MovingGroups& groups, std::size_t members_max) {
  for (auto& [id, group] : groups) {
    if (!group.carries_members()) continue;
    if (group.old.members.size() > members_max)
      group.obstacle = "the groups have too many members";
    else
      members_max -= group.old.members.size();
  }
}

GroupOrders orders_for(const MovingGroups& groups) {
  GroupOrders orders;
  for (const auto& [id, group] : groups) {
    if (group.is_deferred) orders.deferred_groups.insert(member_hash(id));
    for (const auto& member : group.old.members)
      if (group.carries_members() && !group.late.contains(member.id))
        orders.carried_members.insert(member_hash(member.id));
  }
  return orders;
}

GroupTally tally_of(const MovingGroups& groups) {
  constexpr std::size_t names_max = 100, name_size_max = 255;  // they are part of the journal's state
  GroupTally tally;
  for (const auto& [id, group] : groups) {
    if (group.old.members.empty()) continue;
    ++(group.is_clean() ? tally.clean : tally.unclean);
    if (!group.is_clean() && tally.unclean_names.size() < names_max && id.size() <= name_size_max)
      tally.unclean_names.insert(id);
  }
  return tally;
}

void report_groups(const MovingGroups& groups, cutover::Report& report) {
  const auto tally = tally_of(groups);
  report.group_handover = {tally.clean, tally.unclean};
  for (const auto& [id, group] : groups) {
    for (const auto& member : group.old.members)
      if (group.late.contains(member.id))
        report.warn(found::member_late, {name_of(member, group.group)},
                    "has not rebalanced within --settle, so it loses its partitions, and what it has not committed is "
                    "read again",
                    "Give the next switch a longer --settle");
    if (group.has_classic_members() && !group.carries_members())
      report.warn(found::not_handed_over, {id},
                  "members that keep their partitions during a rebalance lose them, because " +
                      (group.group.type == kafka::GroupType::classic ? group.obstacle : "it mixes two protocols"));
    if (!group.has_returned && group.late.empty())
      report.warn(found::not_rejoined, {id}, "not all members have rejoined yet");
  }
}

}  // namespace proxy::switching
