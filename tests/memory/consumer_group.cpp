#include "tests/memory/consumer_group.hpp"

#include <algorithm>

namespace memory {

ConsumerGroup::Reply ConsumerGroup::heartbeat(const Heartbeat& request, std::int32_t partitions, Time now) {
  const auto& [id, epoch] = request.sender;
  if (epoch == 0 && members_.try_emplace(id, Member{request.client_id}).second) ++epoch_;
  if (!members_.contains(id)) refuse(kafka::Code::unknown_member_id);
  auto& member = members_.at(id);
  const bool has_missed_response =
      epoch == member.previous_epoch && request.owned && std::ranges::includes(member.assigned, *request.owned);
  if (epoch != 0 && epoch != member.epoch && !has_missed_response) refuse(Code::fenced_member_epoch);
  member.seen_at = now;
  const auto before = member.assigned;
  reconcile(request, partitions);
  if (epoch == 0 || request.is_full || member.assigned != before) return {member.epoch, member.assigned};
  return {member.epoch};
}

// A member reaches the group's epoch once it has given up what is no longer its own, and gets each new partition once
// its former owner has.
void ConsumerGroup::reconcile(const Heartbeat& request, std::int32_t partitions) {
  const auto found = members_.find(request.sender.member_id);
  auto& member = found->second;
  const auto may_own = [&](std::int32_t partition) { return !request.owned || request.owned->contains(partition); };
  const auto is_target = [&](std::int32_t partition) {
    return partition % std::ssize(members_) == std::distance(members_.begin(), found);
  };
  if (std::ranges::any_of(member.revoking, may_own)) return;
  member.revoking = member.assigned;
  std::erase_if(member.revoking, is_target);
  std::erase_if(member.assigned, std::not_fn(is_target));
  if (std::ranges::any_of(member.revoking, may_own)) return;
  member.revoking.clear();
  if (member.epoch != epoch_) member.previous_epoch = std::exchange(member.epoch, epoch_);
  for (std::int32_t partition = 0; partition < partitions; ++partition) {
    const auto holds = [&](const auto& entry) {
      return entry.second.assigned.contains(partition) || entry.second.revoking.contains(partition);
    };
    if (is_target(partition) && std::ranges::none_of(members_, holds)) member.assigned.insert(partition);
  }
}

kafka::Code ConsumerGroup::commit_error(const kafka::Membership& sender) const {
  if (sender.generation < 0 && is_empty()) return kafka::Code::none;
  if (!members_.contains(sender.member_id)) return kafka::Code::unknown_member_id;
  return members_.at(sender.member_id).epoch == sender.generation ? kafka::Code::none : Code::stale_member_epoch;
}

void ConsumerGroup::expire(Time now) {
  if (std::erase_if(members_, [&](const auto& entry) { return entry.second.seen_at + session_timeout <= now; }) > 0)
    ++epoch_;
}

void ConsumerGroup::reload(Time now) {
  for (auto& entry : members_) entry.second.seen_at = now;
}

kafka::GroupDescription ConsumerGroup::describe() const {
  kafka::GroupDescription described{};
  described.is_stable = !is_empty();
  for (const auto& [id, member] : members_) {
    described.members.push_back(
        {member.client_id, member_host, std::set{topic}, id, !member.assigned.empty(), false, {}, member.epoch});
    described.is_stable &= member.epoch == epoch_;
  }
  return described;
}

}  // namespace memory
