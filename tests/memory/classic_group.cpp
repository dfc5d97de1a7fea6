#include "tests/memory/classic_group.hpp"

#include <algorithm>

#include "tests/memory/subscription.hpp"

namespace memory {
namespace {

constexpr std::chrono::seconds initial_rebalance_delay{3};

template <typename T>
void fail_waiting(std::optional<proxy::Promise<T>>& request, kafka::Code error) {
  if (request) request->fail(std::make_exception_ptr(kafka::broker_error(error)));
  request.reset();
}

}  // namespace

void ClassicGroup::Member::fail(kafka::Code error) {
  fail_waiting(joining, error);
  fail_waiting(syncing, error);
}

proxy::Promise<ClassicGroup::Joined> ClassicGroup::join(Join request, const std::string& unique, Time now) {
  const proxy::Promise<Joined> result;
  if (!is_empty()) {
    const auto& common = members_.front().request.protocol;
    if (common.type != request.protocol.type || common.name != request.protocol.name)
      refuse(kafka::Code::inconsistent_group_protocol);
  }
  const bool is_static = !request.instance_id.empty(), is_new = request.member_id.empty();
  const auto known = is_static ? std::ranges::find(members_, request.instance_id, &Member::instance_id)
                               : std::ranges::find(members_, request.member_id, &Member::id);
  if (is_new)
    request.member_id = (is_static ? request.instance_id : request.client_id) + "-" + unique;
  else if (known == members_.end() && pending_.erase(request.member_id) == 0)
    refuse(kafka::Code::unknown_member_id);
  else if (known != members_.end() && known->id() != request.member_id)
    refuse(Code::fenced_instance_id);

  if (is_new && !is_static && request.requires_member_id) {
    pending_[request.member_id] = now + request.session_timeout;
    result.set({request.member_id});
    return result;
  }
  if (known == members_.end()) {
    has_new_member_ = true;
    members_.push_back({std::move(request), now, {}, result});
    rebalance(now);
    return result;
  }
  // A static member that has restarted gets its assignment back, and does not learn that it leads.
  const bool was_leader = known->id() == leader_;
  const bool is_same = !is_new && known->request.protocol.metadata == request.protocol.metadata;
  const bool keeps_generation =
      phase_ == Phase::stable ? is_new || (is_same && !was_leader) : phase_ == Phase::completing && is_same;
  known->fail(is_new ? Code::fenced_instance_id : Code::rebalance_in_progress);
  known->request = std::move(request);
  known->seen_at = now;
  if (keeps_generation) result.set(result_for(*known));
  if (was_leader) leader_ = known->id();
  if (keeps_generation) return result;
  known->joining = result;
  rebalance(now);
  return result;
}

ClassicGroup::Joined ClassicGroup::result_for(const Member& member) const {
  Joined joined{member.id(), generation_, leader_};
  if (member.id() == leader_)
    for (const auto& one : members_) joined.metadata[one.id()] = one.request.protocol.metadata;
  return joined;
}

void ClassicGroup::rebalance(Time now) {
  if (phase_ != Phase::preparing) {
    is_initial_ = phase_ == Phase::empty;
    has_new_member_ = false;
    phase_ = Phase::preparing;
    join_deadline_ = now;
    for (auto& member : members_) {
      fail_waiting(member.syncing, Code::rebalance_in_progress);
      join_deadline_ = std::max(join_deadline_, now + member.request.rebalance_timeout);
    }
    if (is_initial_) join_deadline_ = now + initial_rebalance_delay;
  }
  const auto has_joined = [](const Member& member) { return member.joining.has_value(); };
  if (is_empty() || (!is_initial_ && pending_.empty() && std::ranges::all_of(members_, has_joined))) complete_join(now);
}

// Static members stay in the group without having joined.
void ClassicGroup::complete_join(Time now) {
  members_.remove_if([](const Member& member) { return !member.joining && member.instance_id().empty(); });
  auto leader = std::ranges::find(members_, leader_, &Member::id);
  if (leader == members_.end() || !leader->joining)
    leader = std::ranges::find_if(members_, [](const Member& member) { return member.joining.has_value(); });
  is_initial_ = false;
  if (leader == members_.end() && !is_empty()) return;
  ++generation_;
  phase_ = is_empty() ? Phase::empty : Phase::completing;
  leader_ = is_empty() ? "" : leader->id();
  for (auto& member : members_) {
    member.seen_at = now;
    if (member.joining) std::exchange(member.joining, std::nullopt)->set(result_for(member));
  }
}

ClassicGroup::Member& ClassicGroup::current(const kafka::Membership& sender) {
  const auto member = std::ranges::find(members_, sender.member_id, &Member::id);
  if (member == members_.end()) refuse(kafka::Code::unknown_member_id);
  if (sender.generation != generation_) refuse(Code::illegal_generation);
  return *member;
}

proxy::Promise<std::string> ClassicGroup::sync(const kafka::Membership& sender, const ByMember& assignments, Time now) {
  heartbeat(sender, now);
  const proxy::Promise<std::string> result;
  current(sender).syncing = result;
  if (phase_ == Phase::completing && sender.member_id == leader_) {
    phase_ = Phase::stable;
    for (auto& member : members_)
      member.assignment = assignments.contains(member.id()) ? assignments.at(member.id()) : "";
  }
  for (auto& member : members_) {
    if (phase_ != Phase::stable || !member.syncing) continue;
    member.seen_at = now;
    std::exchange(member.syncing, std::nullopt)->set(member.assignment);
  }
  return result;
}

void ClassicGroup::heartbeat(const kafka::Membership& sender, Time now) {
  current(sender).seen_at = now;
  if (phase_ == Phase::preparing) refuse(Code::rebalance_in_progress);
}

kafka::Code ClassicGroup::commit_error(const kafka::Membership& sender) const {
  if (sender.generation < 0 && is_empty()) return kafka::Code::none;
  if (std::ranges::count(members_, sender.member_id, &Member::id) == 0) return kafka::Code::unknown_member_id;
  if (sender.generation != generation_) return Code::illegal_generation;
  return phase_ == Phase::completing ? Code::rebalance_in_progress : kafka::Code::none;
}

void ClassicGroup::remove_if(const std::function<bool(const Member&)>& condition, Time now) {
  const auto removed = members_.remove_if([&](Member& member) {
    if (!condition(member)) return false;
    member.fail(kafka::Code::unknown_member_id);
    return true;
  });
  if (removed > 0 || phase_ == Phase::preparing) rebalance(now);
}

void ClassicGroup::leave(const std::string& instance_id, const std::vector<std::string>& member_ids, Time now) {
  for (const auto& id : member_ids) pending_.erase(id);
  const auto is_named = [&](const Member& member) {
    return (!instance_id.empty() && member.instance_id() == instance_id) ||
           std::ranges::count(member_ids, member.id()) > 0;
  };
  remove_if(is_named, now);
}

void ClassicGroup::expire(Time now) {
  std::erase_if(pending_, [&](const auto& entry) { return entry.second <= now; });
  const auto is_silent = [&](const Member& member) {
    return !member.joining && !member.syncing && member.seen_at + member.request.session_timeout <= now;
  };
  remove_if(is_silent, now);
  if (phase_ != Phase::preparing || now < join_deadline_) return;
  if (is_initial_ && std::exchange(has_new_member_, false))
    join_deadline_ = now + initial_rebalance_delay;
  else
    complete_join(now);
}

void ClassicGroup::reload(Time now) {
  pending_.clear();
  for (auto& member : members_) {
    member.fail(Code::not_coordinator);
    member.seen_at = now;
  }
}

// Kafka describes the members' metadata only in a stable group.
kafka::GroupDescription ClassicGroup::describe() const {
  kafka::GroupDescription described{};
  described.is_stable = phase_ == Phase::stable;
  if (described.is_stable) described.protocol = members_.front().request.protocol;
  for (const auto& member : members_) {
    auto& one =
        described.members.emplace_back(kafka::GroupMember{member.request.client_id, member_host, {}, member.id()});
    one.instance_id = member.instance_id();
    if (described.is_stable && member.request.protocol.type == "consumer")
      one.topics = std::set{Subscription::parse(member.request.protocol.metadata).topic};
  }
  return described;
}

}  // namespace memory
