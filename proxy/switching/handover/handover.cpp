#include "proxy/switching/handover/handover.hpp"

#include <algorithm>
#include <utility>

#include "proxy/filters/switch/client_usage.hpp"
#include "proxy/switching/handover/transaction_listing.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

namespace {

Async<> remove_if_present(kafka::Client& cluster, kafka::Group group) {
  if (group.is_empty || group.type != kafka::GroupType::classic) co_return;
  const auto description = co_await cluster.describe_group(group);
  if (std::ranges::any_of(description.members, kafka::is_placeholder)) co_await cluster.remove_placeholder(group.id);
}

}  // namespace

Async<> Handover::find_groups() {
  auto& source = journal_.site().client;
  const auto active = co_await find_application_groups(source);
  const auto transactions = co_await list_transactions(source);
  std::set<std::string> transactional_ids;
  for (const auto& one : transactions) transactional_ids.insert(one.id);
  for (const auto& one : active) {
    groups_[one.group.id] = {one.group, one.description, is_exactly_once_streams(one, transactional_ids)};
    if (!one.description.protocol.name.empty()) waiting_.push_back(one.group.id);
  }
}

Async<> Handover::add_placeholders(std::chrono::milliseconds session_timeout, kafka::SendGuard guard) {
  constexpr std::size_t connections_max = 250;
  std::vector<std::string> ids;
  for (; !waiting_.empty() && ids.size() < connections_max; waiting_.pop_back()) ids.push_back(waiting_.back());
  auto adding = cutover::for_each(
      ids, [&](const std::string& id) { return add_placeholder(groups_.at(id), session_timeout, guard); });
  co_await adding;
}

Async<> Handover::add_placeholder(MovingGroup& group, std::chrono::milliseconds session_timeout,
                                  kafka::SendGuard guard) {
  try {
    co_await target_.add_placeholder(group.group.id, group.old.protocol, session_timeout, guard);
    group.has_placeholder = true;
    group.obstacle.clear();
    co_return;
  } catch (const kafka::Error& error) {
    group.obstacle = std::string("the destination has refused a placeholder: ") + error.what();
  }
  // It may have joined. If it stays, the group's offsets cannot be set, and that cancels the switch.
  try {
    co_await target_.remove_placeholder(group.group.id);
  } catch (const kafka::Error& error) {
    log::warn(error.what());
  }
}

bool Handover::needs_alert() const {
  return std::ranges::any_of(groups_,
                             [](const auto& entry) { return entry.second.group.type != kafka::GroupType::classic; });
}

// The instances let nobody join from now on, so the members are those that the coordinators have at the beginning.
Async<> Handover::await_held(Scheduler::Time deadline) {
  auto& scheduler = target_.scheduler();
  const auto active = co_await find_application_groups(journal_.site().client);
  for (auto& entry : groups_) entry.second.old = {};
  for (const auto& one : active) {
    auto& group = groups_.try_emplace(one.group.id, MovingGroup{one.group}).first->second;
    group.group = one.group;
    group.old = one.description;
  }
  std::set<std::uint64_t> held;
  for (auto next_look = scheduler.now() + 1s;; co_await scheduler.sleep(20ms)) {
    if (scheduler.now() >= next_look) {
      std::vector<Async<>> looking;
      for (auto& entry : groups_)
        if (!entry.second.late.empty()) looking.push_back(forget_departed(entry.second));
      for (auto& one : looking) co_await one;
      next_look = scheduler.now() + 1s;
    }
    held = still_held(groups_, held);
    for (auto& instance : journal_.members(running_silence)) held.merge(instance.held);
    bool are_all_held = true;
    for (auto& entry : groups_) {
      entry.second.late = late_members(entry.second, held);
      are_all_held = are_all_held && entry.second.late.empty();
    }
    if (are_all_held || scheduler.now() >= deadline) co_return;
  }
}

// A held member sends no heartbeats. It stays even if its session expires, because nobody can take its partitions.
Async<> Handover::forget_departed(MovingGroup& group) {
  const auto current = co_await journal_.site().client.describe_group(group.group);
  std::erase_if(group.old.members, [&](const kafka::GroupMember& member) {
    return group.late.contains(member.id) &&
           std::ranges::count(current.members, member.id, &kafka::GroupMember::id) == 0;
  });
}

Async<> Handover::close() {
  std::vector<Async<>> closing;
  for (auto& entry : groups_) closing.push_back(close(entry.second));
  for (auto& one : closing) co_await one;
  limit_carried_members(groups_, ClientUsage::held_max);
}

Async<> Handover::close(MovingGroup& group) {
  if (group.is_deferred) group.old = co_await journal_.site().client.describe_group(group.group);
  if (!group.carries_members()) co_return;
  const auto there = co_await target_.describe_group(group.group);
  if (there.members.size() != 1 || !is_placeholder(there.members.front()))
    group.obstacle = "its placeholder is no longer the only member at the destination";
}

// Fetch responses stay empty if a group is not clean, so such a group gets only the time for one heartbeat.
Async<> Handover::await_return(Scheduler::Time opened_at) {
  std::vector<Async<>> waiting;
  for (auto& entry : groups_)
    waiting.push_back(
        await_return(entry.second, opened_at + (entry.second.is_clean() ? rejoin_max : member_heartbeat_time)));
  for (auto& one : waiting) co_await one;
}

Async<> Handover::await_return(MovingGroup& group, Scheduler::Time deadline) {
  auto& scheduler = target_.scheduler();
  for (;; co_await scheduler.sleep_until(scheduler.next_tick(50ms))) {
    group.has_returned = false;
    try {
      const auto there = co_await target_.describe_group(group.group);
      group.has_returned = has_rebalanced(group, there);
      if (std::ranges::any_of(there.members, kafka::is_placeholder) && have_carried_members_joined(group, there))
        co_await target_.remove_placeholder(group.group.id);
    } catch (const kafka::Error& error) {
      if (scheduler.now() >= deadline) log::warn(error.what());
    }
    if (group.has_returned || scheduler.now() >= deadline) break;
  }
  // librdkafka has commits with the former member id waiting behind its JoinGroup and SyncGroup, so it stays carried.
  if (group.has_returned && group.carries_members()) co_await scheduler.sleep(2s);
}

Async<> remove_placeholders(kafka::Client& cluster) {
  const auto listing = co_await cluster.list_groups();
  auto removing =
      cutover::for_each(listing.groups, [&](const kafka::Group& group) { return remove_if_present(cluster, group); });
  co_await removing;
}

}  // namespace proxy::switching
