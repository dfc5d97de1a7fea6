#include "proxy/jobs/switching/handover/handover_rules.hpp"

#include <algorithm>
#include <utility>

#include "proxy/jobs/switching/journal/finding_types.hpp"

namespace proxy::switching {
namespace {

// Whether this is a member of the consumer or streams protocol that has no partitions in a stable group. It has nothing
// to lose, and would not acknowledge an empty assignment, so the switch must not wait for it.
bool is_idle(const MovingGroup& group, const kafka::GroupMember& member) {
  return !member.is_classic && !member.has_assignment && group.old.is_stable;
}

}  // namespace

bool MovingGroup::has_classic_members() const {
  return std::ranges::any_of(old.members, &kafka::GroupMember::is_classic);
}

bool MovingGroup::is_clean() const {
  return late.empty() && has_returned && !is_revoking() && (is_carried() || old.members.empty());
}

bool is_exactly_once_streams(const MovingGroup& group, const std::set<std::string>& transactional_ids) {
  const auto prefix = group.group.id + "-";
  const auto first = transactional_ids.lower_bound(prefix);
  return group.protocol.name == "stream" && first != transactional_ids.end() && first->starts_with(prefix);
}

// The placeholder of a consumer or streams group gets a protocol type of its own. With the type `consumer`, the
// coordinator would convert the group as soon as a member joins, and assign it partitions that others still own.
void update(MovingGroup& group, ActiveGroup seen) {
  const bool was_classic = group.is_classic();
  group.group = seen.group;
  if (was_classic != group.is_classic() && !std::exchange(group.protocol, {}).name.empty())
    group.obstacle = "it has changed its protocol during the switch";
  if (!group.is_classic()) group.protocol = {std::string(kafka::placeholder_instance_id), "none"};
  if (!seen.description.protocol.name.empty()) group.protocol = seen.description.protocol;
  group.old = std::move(seen.description);
}

void note_gone(MovingGroup& group, const kafka::GroupDescription& now, const MemberHistory& history) {
  std::set<std::string_view> ids;
  for (const auto& member : now.members) ids.insert(member.id);
  for (const auto& member : group.old.members)
    if (!ids.contains(member.id) && (group.carries(member) || !history.held.contains(member_hash(member.id))))
      group.gone[member.id] = name_of(member, group.group);
}

void note_lost(MovingGroup& group, const MemberHashes& left, std::chrono::milliseconds longest_poll) {
  const bool is_patient = group.poll_timeout > longest_poll;
  for (const auto& entry : group.gone)
    if (!is_patient || !left.contains(member_hash(entry.first))) group.late.insert(entry);
  for (const auto& member : group.old.members)
    if (!is_patient && left.contains(member_hash(member.id))) group.late[member.id] = name_of(member, group.group);
}

std::map<std::string, std::string> late_members(const MovingGroup& group, const MemberHistory& history) {
  std::map<std::string, std::string> late;
  for (const auto& member : group.old.members) {
    const auto hash = member_hash(member.id);
    const bool is_ready =
        is_idle(group, member) || (group.carries(member) ? !history.is_silent(hash) : history.held.contains(hash));
    if (!is_ready && !history.has_left(member)) late[member.id] = name_of(member, group.group);
  }
  return late;
}

std::set<std::uint64_t> revoking_groups(const MovingGroups& groups) {
  std::set<std::uint64_t> hashes;
  for (const auto& [id, group] : groups)
    if (group.is_revoking()) hashes.insert(member_hash(id));
  return hashes;
}

std::set<std::uint64_t> awaited_groups(const MovingGroups& groups) {
  std::set<std::uint64_t> hashes;
  for (const auto& [id, group] : groups)
    if (group.is_carried() && !group.is_classic()) hashes.insert(member_hash(id));
  return hashes;
}

std::size_t dynamic_members(const MovingGroup& group) {
  return static_cast<std::size_t>(std::ranges::count(group.old.members, "", &kafka::GroupMember::instance_id));
}

PreparedGroup prepared(const MovingGroup& group, const MemberHistory& history) {
  PreparedGroup result{group.group.id, group.placeholder.value(), {}, group.reserved_ids, group.is_classic()};
  for (const auto& member : group.old.members) {
    const auto hash = member_hash(member.id);
    if (!group.carries(member) || is_idle(group, member) || history.is_silent(hash) || history.has_left(member))
      continue;
    if (!member.is_classic) {
      result.members.push_back({hash, member.id, {}, member.epoch});
      continue;
    }
    auto& carried = result.members.emplace_back(CarriedMember{hash, {}, member.instance_id});
    if (carried.is_static()) continue;
    carried.reserved_id = result.spare_ids.at(result.spare_ids.size() - 1);
    result.spare_ids.pop_back();
  }
  return result;
}

std::vector<CarriedMember> absent_members(const PreparedGroup& group, const kafka::GroupDescription& there,
                                          const MemberHashes& done) {
  std::set<std::string_view> ids, instance_ids;
  for (const auto& member : there.members) {
    ids.insert(member.id);
    instance_ids.insert(member.instance_id);
  }
  std::vector<CarriedMember> absent;
  for (const auto& member : group.members)
    if (!done.contains(member.former_id) &&
        !(member.is_static() ? instance_ids.contains(member.instance_id) : ids.contains(member.reserved_id)))
      absent.push_back(member);
  return absent;
}

MemberHashes replaced_members(const PreparedGroup& group, const kafka::GroupDescription& before,
                              const kafka::GroupDescription& after) {
  std::map<std::string_view, std::set<std::string_view>> ids;  // by instance id
  for (const auto* description : {&before, &after})
    for (const auto& member : description->members) ids[member.instance_id].insert(member.id);
  MemberHashes replaced;
  for (const auto& member : group.members)
    if (member.is_static() && ids[member.instance_id].size() > 1) replaced.insert(member.former_id);
  return replaced;
}

std::vector<std::string> unused_ids(const PreparedGroup& group, const kafka::GroupDescription& there) {
  auto ids = group.spare_ids;
  for (const auto& member : absent_members(group, there, {}))
    if (group.is_classic && !member.is_static()) ids.push_back(member.reserved_id);
  return ids;
}

GroupTally tally_of(const MovingGroups& groups) {
  // The names of the unclean groups are limited, because the tally is part of the journal's state, which is one record.
  constexpr std::size_t names_max = 100, name_size_max = 255;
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
      report.refuse(found::member_late, {entry.second},
                    "has expired, has not rebalanced in time, or may have left because it could not poll. It loses its "
                    "partitions, and what it has not committed is read again",
                    "If it is still running, raise --settle, or its session.timeout.ms and max.poll.interval.ms");
    if (group.is_revoking() || (!group.is_carried() && !group.old.members.empty()))
      report.refuse(found::not_handed_over, {id},
                    "members that keep their partitions during a rebalance lose them, because " +
                        (!group.obstacle.empty() ? group.obstacle
                         : group.is_carried()    ? "it mixes two protocols"
                                                 : "it was in a rebalance all the time"));
    if (!group.has_returned && group.late.empty())
      report.refuse(found::not_rejoined, {id}, "its members have not been seen at the new cluster yet");
  }
}

}  // namespace proxy::switching
