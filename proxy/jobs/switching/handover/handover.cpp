#include "proxy/jobs/switching/handover/handover.hpp"

#include <algorithm>

#include "proxy/base/log.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

namespace {

Async<> release_group(kafka::Client& cluster, PreparedGroup prepared_group) {
  const kafka::Group group{prepared_group.id};
  const auto there = co_await cluster.describe_group(group);
  auto ids = unused_ids(prepared_group, there);
  if (std::ranges::any_of(there.members, kafka::is_placeholder)) co_await cluster.remove_placeholder(group.id, ids);
}

Async<> remove_static_members(kafka::Client& former, const PreparedGroup& moved) {
  MemberHashes static_members;
  for (const auto& member : moved.members)
    if (member.is_static()) static_members.insert(member.former_id);
  if (!moved.is_classic || static_members.empty()) co_return;
  const auto members = co_await former.members(moved.id);
  std::vector<std::string> ids;
  for (const auto& member : members)
    if (static_members.contains(member_hash(member.id))) ids.push_back(member.id);
  if (!ids.empty()) co_await former.remove_placeholder(moved.id, ids);
}

// A command that is killed early leaves placeholders that only the brokers' listing shows.
Async<> release_listed(kafka::Client& cluster, PreparedGroups groups, kafka::Freshness age) {
  if (age == kafka::Freshness::refreshed) co_await cluster.refresh_metadata();
  const auto listing = co_await cluster.list_groups();
  std::map<std::string, PreparedGroup> by_id;
  for (const auto& group : listing.groups)
    if (!group.is_empty && group.type == kafka::GroupType::classic) by_id[group.id] = {group.id};
  for (auto& group : groups) by_id[group.id] = std::move(group);
  co_await cutover::for_each(by_id, [&](const auto& entry) { return release_group(cluster, entry.second); });
  if (!listing.errors.empty()) throw kafka::Error(listing.errors.front());
}

}  // namespace

Async<> Handover::begin(Settings settings) {
  settings_ = std::move(settings);
  co_await look();
  for (const auto& entry : groups_)
    for (const auto& member : entry.second.old.members) history_.first.insert(member_hash(member.id));
  began_at_ = scheduler_.now();
  listening_ = listen();
}

// An instance repeats its news in several heartbeats.
void Handover::read_news() {
  history_.held.clear();
  for (auto& instance : journal_.members(running_silence)) {
    history_.held.merge(instance.news.held);
    history_.heard.merge(instance.news.heard);
    history_.left.merge(instance.news.left);
  }
}

Async<> Handover::listen() {
  for (;; co_await scheduler_.sleep(50ms)) read_news();
}

Async<> Handover::look() {
  auto active = co_await find_application_groups(journal_.site().client);
  std::map<std::string_view, const kafka::GroupDescription*> described;
  for (const auto& one : active) described[one.group.id] = &one.description;
  const kafka::GroupDescription empty;
  for (auto& [id, group] : groups_) {
    if (revoking_) note_gone(group, described.contains(id) ? *described.at(id) : empty, history_);
    group.old = {};
  }
  for (auto& one : active) {
    auto& group = groups_.try_emplace(one.group.id, MovingGroup{one.group}).first->second;
    update(group, std::move(one));
  }
}

void Handover::note_poll_timeouts(const ClientReport& seen) {
  for (auto& [id, group] : groups_)
    for (const auto& member : group.old.members) {
      const auto found = seen.poll_timeouts_ms.find(member_hash(member.id));
      const std::chrono::milliseconds timeout(found != seen.poll_timeouts_ms.end() ? found->second : 0);
      group.poll_timeout = std::min(group.poll_timeout.value_or(timeout), timeout);
    }
}

std::chrono::milliseconds Handover::lifetime() const {
  return settings_.settle + settings_.timeout + rejoin_time(settings_.settle) + 30s;
}

// ---- Placeholders and reserved ids

void Handover::start_placeholders() {
  for (auto& [id, group] : groups_)
    if (group.lacks_placeholder() && !group.protocol.name.empty() && !adding_.contains(id))
      adding_[id] = add_placeholder(group);
}

Async<> Handover::add_placeholders(Scheduler::Time deadline) {
  for (;; co_await scheduler_.sleep(100ms)) {
    co_await look();
    start_placeholders();
    const auto is_waiting = [&](const auto& entry) {
      return entry.second.lacks_placeholder() && (adding_.contains(entry.first) || scheduler_.now() < deadline);
    };
    if (std::ranges::none_of(groups_, is_waiting)) break;
  }
  co_await await_placeholders();
}

// Polls the tasks in `adding_` instead of awaiting them. They outlive a caller that is cancelled, and an awaited task
// would then resume a destroyed coroutine.
Async<> Handover::await_placeholders() {
  while (!std::ranges::all_of(adding_, [](const auto& entry) { return entry.second.is_done(); }))
    co_await scheduler_.sleep(10ms);
}

// A placeholder sends no heartbeats, so its session has to outlast the switch.
Async<> Handover::add_placeholder(MovingGroup& group) {
  const auto permit = co_await joining_.acquire(1);
  try {
    const auto session = std::min<std::chrono::milliseconds>(lifetime() + 2min, 5min);
    group.placeholder = co_await target_.add_placeholder(group.group.id, group.protocol, session, settings_.guard);
    co_return;
  } catch (const kafka::Error& error) {
    group.obstacle = std::string("the destination has refused a placeholder: ") + error.what();
  }
  // The placeholder may have joined despite the error. While it is a member, the coordinator refuses to set the group's
  // offsets, which would cancel the switch.
  try {
    co_await target_.remove_placeholder(group.group.id);
  } catch (const kafka::Error& error) {
    log::warn(error.what());
  }
}

Async<> Handover::await_heard() {
  const auto has_silent_member = [this](const auto& entry) {
    return std::ranges::any_of(entry.second.old.members,
                               [this](const auto& member) { return history_.is_silent(member_hash(member.id)); });
  };
  const auto deadline =
      began_at_ + std::max<std::chrono::milliseconds>(settings_.settle, member_heartbeat_time) + 2 * heartbeat_interval;
  while (scheduler_.now() < deadline && std::ranges::any_of(groups_, has_silent_member))
    co_await scheduler_.sleep(50ms);
}

// A coordinator keeps reserved ids only in its memory, so they are gone if a leader of this topic changes.
Async<std::vector<kafka::Leader>> Handover::find_coordinators() {
  try {
    const auto topic = co_await target_.topic("__consumer_offsets", kafka::Freshness::refreshed);
    co_return topic.leaders;
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition && !error.is_authorization_failure()) throw;
  }
  co_return std::vector<kafka::Leader>();
}

// Two spare ids are for members that join meanwhile, which would otherwise need a request while clients are held.
Async<> Handover::reserve_ids() {
  coordinators_ = co_await find_coordinators();
  std::vector<Async<>> reserving;
  for (auto& entry : groups_) reserving.push_back(reserve_ids(entry.second, dynamic_members(entry.second) + 2));
  for (auto& one : reserving) co_await one;
}

Async<> Handover::reserve_ids(MovingGroup& group, std::size_t count) {
  try {
    while (group.is_classic() && group.is_carried() && group.reserved_ids.size() < count)
      group.reserved_ids.push_back(
          co_await target_.reserve_member_id(group.group.id, group.protocol, lifetime(), settings_.guard));
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    group.obstacle = std::string("the destination has refused to reserve a member id: ") + error.what();
  }
}

PreparedGroups Handover::prepared_groups() const {
  PreparedGroups all;
  for (const auto& [id, group] : groups_) {
    if (!group.placeholder) continue;
    auto& one = all.emplace_back(PreparedGroup{id, *group.placeholder, {}, group.reserved_ids, group.is_classic()});
    if (closed_.contains(id)) one = closed_.at(id);
  }
  return all;
}

// ---- Phases `settle` and `hold`, while the switch can still be cancelled

// An exactly-once Streams group has to be stable before phase `drain`. Streams does not commit during a rebalance, and
// the rebalance cannot end while some members wait for a withheld EndTxn response, so the others' transactions would
// stay open.
bool Handover::is_settled(const MovingGroup& group, const std::set<std::string>& transactional_ids) const {
  if (group.lacks_placeholder() && !revoking_->contains(member_hash(group.group.id)))
    return false;  // the group has become active during `settle`, and has no placeholder yet
  if (!group.is_revoking())
    return group.old.is_stable || group.old.members.empty() || !is_exactly_once_streams(group, transactional_ids);
  return std::ranges::all_of(group.late,
                             [this](const auto& entry) { return history_.is_silent(member_hash(entry.first)); });
}

Async<> Handover::await_settled(Scheduler::Time deadline, std::set<std::string> transactional_ids) {
  revoking_ = revoking_groups(groups_);
  for (auto next_look = scheduler_.now();; co_await scheduler_.sleep(20ms)) {
    if (scheduler_.now() >= next_look) {
      co_await look();
      start_placeholders();
      next_look = scheduler_.now() + 250ms;
    }
    bool are_settled = true;
    for (auto& entry : groups_) {
      entry.second.late = late_members(entry.second, history_);
      are_settled = are_settled && is_settled(entry.second, transactional_ids);
    }
    if (are_settled || scheduler_.now() >= deadline) co_return;
  }
}

Async<> Handover::close() {
  co_await await_placeholders();
  auto finding = find_coordinators();
  co_await look();
  const auto coordinators = co_await finding;
  read_news();  // a member that left just before the hold is named by the heartbeat that confirms the hold
  std::vector<Async<>> closing;
  for (auto& entry : groups_)
    if (entry.second.placeholder) closing.push_back(close(entry.second, coordinators != coordinators_));
  for (auto& one : closing) co_await one;
  coordinators_ = coordinators;
  for (auto& entry : groups_) note_lost(entry.second, history_.left, settings_.settle);
}

// If a coordinator has moved, it may have forgotten the reserved ids, so each dynamic member gets a new one. The old
// ones stay in the list as spares, because prepared() hands out ids from its end.
Async<> Handover::close(MovingGroup& group, bool may_have_lost_ids) {
  auto reserving = reserve_ids(group, dynamic_members(group) + (may_have_lost_ids ? group.reserved_ids.size() : 0));
  const auto there = co_await target_.describe_group({group.group.id});
  co_await reserving;
  if (there.members.size() != 1 || there.members.front().id != group.placeholder->member_id)
    group.obstacle = "its placeholder is no longer the only member at the destination";
  if (group.is_carried()) group.late = late_members(group, history_);
  closed_[group.group.id] = prepared(group, history_);
}

// ---- After it

Async<> Handover::await_return(Rejoining& rejoining, std::chrono::milliseconds pause) {
  listening_ = {};
  std::vector<Async<>> waiting;
  for (auto& entry : groups_) waiting.push_back(await_return(entry.second, rejoining));
  for (auto& one : waiting) co_await one;
  history_.left.insert_range(rejoining.left());
  // While clients are held, so are their heartbeats and commits. A short session can then expire, and a poll loop that
  // waits for a commit can exceed max.poll.interval.ms, so the pause counts toward the longest time between polls.
  for (auto& entry : groups_) note_lost(entry.second, history_.left, pause + settings_.settle);
}

Async<> Handover::await_return(MovingGroup& group, Rejoining& rejoining) {
  if (group.placeholder) {
    const auto outcome = co_await rejoining.await_carried(closed_.at(group.group.id));
    group.has_returned = outcome.is_released;
    for (const auto& member : group.old.members)
      if (outcome.late.contains(member_hash(member.id))) group.late[member.id] = name_of(member, group.group);
  }
  if (group.is_classic() && group.is_carried()) co_return;
  MemberHashes members;
  for (const auto& member : group.old.members)
    if (const auto hash = member_hash(member.id); !history_.is_silent(hash) && !history_.has_left(member))
      members.insert(hash);
  const bool has_members = co_await rejoining.await_any(group.group, members);
  group.has_returned = group.has_returned && has_members;
}

Async<> release_groups_at(kafka::Client& cluster, PreparedGroups groups) {
  return cluster.retry(
      [&cluster, groups = std::move(groups)](kafka::Freshness age) { return release_listed(cluster, groups, age); });
}

Async<> remove_former_members(kafka::Client& former, PreparedGroups groups) {
  co_await cutover::for_each(groups, [&](const auto& group) { return remove_static_members(former, group); });
}

}  // namespace proxy::switching
