#include "proxy/switching/handover/handover_rules.hpp"

#include <algorithm>

#include "proxy/switching/journal/finding_types.hpp"

namespace proxy::switching {

bool MovingGroup::has_classic_members() const {
  return std::ranges::any_of(old.members, &kafka::GroupMember::is_classic);
}

bool MovingGroup::is_clean() const {
  return late.empty() && has_returned && (is_carried() || !has_classic_members());
}

bool is_exactly_once_streams(const MovingGroup& group, const std::set<std::string>& transactional_ids) {
  const auto prefix = group.group.id + "-";
  const auto first = transactional_ids.lower_bound(prefix);
  return group.protocol.name == "stream" && first != transactional_ids.end() && first->starts_with(prefix);
}

void note_expelled(MovingGroup& group, const kafka::GroupDescription& now, const MemberHistory& history) {
  std::set<std::string_view> ids;
  for (const auto& member : now.members) ids.insert(member.id);
  for (const auto& member : group.old.members)
    if (!ids.contains(member.id) && (group.is_carried() || !history.held.contains(member_hash(member.id))))
      group.expelled[member.id] = name_of(member, group.group);
  // The news of a LeaveGroup can arrive after the coordinator has acted on it.
  std::erase_if(group.expelled, [&](const auto& entry) { return history.left.contains(member_hash(entry.first)); });
}

std::map<std::string, std::string> late_members(const MovingGroup& group, const MemberHistory& history) {
  std::map<std::string, std::string> late;
  for (const auto& member : group.old.members) {
    const auto hash = member_hash(member.id);
    const bool is_idle = !member.is_classic && !member.has_assignment && group.old.is_stable;  // so it says nothing
    const bool is_ready = group.is_carried() ? !history.is_silent(hash) : is_idle || history.held.contains(hash);
    if (!is_ready && !history.left.contains(hash)) late[member.id] = name_of(member, group.group);
  }
  return late;
}

MemberHashes still_held(const MovingGroups& groups, const MemberHashes& held) {
  MemberHashes kept;
  for (const auto& [id, group] : groups)
    for (const auto& member : group.old.members)
      if (const auto hash = member_hash(member.id); !member.is_classic && held.contains(hash)) kept.insert(hash);
  return kept;
}

std::set<std::uint64_t> revoking_groups(const MovingGroups& groups) {
  std::set<std::uint64_t> hashes;
  for (const auto& [id, group] : groups)
    if (!group.is_carried() && group.has_classic_members()) hashes.insert(member_hash(id));
  return hashes;
}

std::size_t dynamic_members(const MovingGroup& group) {
  return static_cast<std::size_t>(std::ranges::count(group.old.members, "", &kafka::GroupMember::instance_id));
}

PreparedGroup prepared(const MovingGroup& group, const MemberHistory& history) {
  PreparedGroup result{group.group.id, group.placeholder.value(), {}, group.reserved_ids};
  if (!group.is_carried()) return result;
  for (const auto& member : group.old.members) {
    const auto hash = member_hash(member.id);
    if (history.is_silent(hash) || history.left.contains(hash)) continue;
    auto& carried = result.members.emplace_back(CarriedMember{hash, {}, member.instance_id});
    if (carried.is_static()) continue;
    carried.reserved_id = result.spare_ids.at(result.spare_ids.size() - 1);
    result.spare_ids.pop_back();
  }
  return result;
}

std::vector<CarriedMember> absent_members(const PreparedGroup& group, const kafka::GroupDescription& there,
                                          const MemberHashes& left) {
  std::set<std::string_view> ids, instance_ids;
  for (const auto& member : there.members) {
    ids.insert(member.id);
    instance_ids.insert(member.instance_id);
  }
  std::vector<CarriedMember> absent;
  for (const auto& member : group.members)
    if (!left.contains(member.former_id) &&
        !(member.is_static() ? instance_ids.contains(member.instance_id) : ids.contains(member.reserved_id)))
      absent.push_back(member);
  return absent;
}

std::vector<std::string> unused_ids(const PreparedGroup& group, const kafka::GroupDescription& there) {
  auto ids = group.spare_ids;
  for (const auto& member : absent_members(group, there, {}))
    if (!member.is_static()) ids.push_back(member.reserved_id);
  return ids;
}

GroupTally tally_of(const MovingGroups& groups) {
  constexpr std::size_t names_max = 100, name_size_max = 255;  // they are part of the journal's state
  GroupTally tally;
  for (const auto& [id, group] : groups) {
    if (group.old.members.empty() && group.late.empty()) continue;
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
    for (const auto& entry : group.late)
      report.warn(found::member_late, {entry.second},
                  "has expired or not rebalanced in time, so it loses its partitions, and what it has not committed is "
                  "read again",
                  "If it is still running, raise --settle or its session.timeout.ms");
    if (group.has_classic_members() && !group.is_carried())
      report.warn(found::not_handed_over, {id},
                  "members that keep their partitions during a rebalance lose them, because " +
                      (!group.is_classic()      ? "it mixes two protocols"
                       : group.obstacle.empty() ? "it was in a rebalance all the time"
                                                : group.obstacle));
    if (!group.has_returned && group.late.empty())
      report.warn(found::not_rejoined, {id}, "its members have not been seen at the new cluster yet");
  }
}

}  // namespace proxy::switching
