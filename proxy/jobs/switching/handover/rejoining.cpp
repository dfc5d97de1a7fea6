#include "proxy/jobs/switching/handover/rejoining.hpp"

#include <algorithm>

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

Rejoining::Rejoining(Journals& journals, const State& state)
    : journals_(journals),
      journal_(journals.of(state.active)),
      scheduler_(journals.scheduler()),
      opened_(state),
      began_at_(scheduler_.now()),
      deadline_(began_at_ + rejoin_time(state.attempt.groups->settle)),
      record_(scheduler_, [this] { return record_progress(); }),
      listening_(listen()) {}

Async<> Rejoining::listen() {
  for (;; co_await scheduler_.sleep(50ms))
    for (auto& instance : journal_.members(running_silence)) {
      left_.merge(instance.news.left);
      if (instance.confirmed.term < opened_.rank.term) continue;
      for (const auto member : instance.news.heard) heard_at_[member] = scheduler_.now();
      revoked_.merge(instance.news.revoked);
    }
}

std::vector<CarriedMember> Rejoining::absent_from(const PreparedGroup& group,
                                                  const kafka::GroupDescription& there) const {
  return absent_members(group, there, group.is_classic ? left_ : revoked_);
}

// A client needs a few seconds to find its new coordinator, and then sends heartbeats even between two polls.
bool Rejoining::is_awaited(std::uint64_t member) const {
  const auto silence_max = std::max<Scheduler::Duration>(10s, opened_.attempt.groups->settle);
  const auto heard = heard_at_.find(member);
  return scheduler_.now() < std::min(deadline_, (heard != heard_at_.end() ? heard->second : began_at_) + silence_max);
}

Async<Rejoining::Outcome> Rejoining::await_carried(PreparedGroup group) {
  for (const auto& member : group.members)
    if (member.is_static()) static_members_.insert(member.former_id);
  const kafka::Group classic{group.id};
  Outcome outcome;
  // The members at the first attempt to remove the placeholder. From then on, its absence is no surprise.
  std::optional<kafka::GroupDescription> joined;
  for (; !outcome.is_released; co_await scheduler_.sleep_until(scheduler_.next_tick(50ms))) {
    try {
      const auto there = co_await journal_.site().client.describe_group(classic);
      if (!joined) {
        if (std::ranges::none_of(there.members, kafka::is_placeholder)) co_return outcome;
        const auto is_expected = [this](const CarriedMember& member) { return is_awaited(member.former_id); };
        if (std::ranges::any_of(absent_from(group, there), is_expected)) continue;
        joined = there;
      }
      co_await release(group, there, outcome);
      outcome.late.merge(co_await find_restarted(group, *joined));
      outcome.is_released = true;
    } catch (const std::runtime_error& error) {
      if (scheduler_.now() < deadline_ + lease) continue;
      log::warn(error.what(), {{"group", group.id}});
      co_return outcome;
    }
  }

  // While the command was cut off, an instance may have given a member up, which has then joined anew.
  const auto& given_up = journals_.state()->attempt.late_members;
  for (const auto& member : group.members)
    if (given_up.contains(member.former_id)) outcome.late.insert(member.former_id);
  co_return outcome;
}

// The static members whose instance ids are in the group, but who have lost their uncommitted positions. No instance
// has seen the former member id of one that has restarted. A delayed JoinGroup is a restart to the coordinator, which
// then fences the member.
Async<MemberHashes> Rejoining::find_restarted(const PreparedGroup& group, const kafka::GroupDescription& joined) {
  if (std::ranges::none_of(group.members, &CarriedMember::is_static)) co_return MemberHashes();
  // The wait also keeps a static member carried while librdkafka sends the commits that were queued behind its join.
  co_await scheduler_.sleep(2 * heartbeat_interval);
  const auto there = co_await journal_.site().client.describe_group({group.id});
  auto restarted = replaced_members(group, joined, there);
  for (const auto& member : group.members)
    if (member.is_static() && !heard_at_.contains(member.former_id) && !left_.contains(member.former_id))
      restarted.insert(member.former_id);
  co_return restarted;
}

// A dynamic member that comes later finds its reserved id gone. A static one could still join and claim partitions that
// are another's by then, so the instances have to stop carrying it first. In the newer protocols that holds for the
// whole group, whose members join with their former ids.
Async<> Rejoining::release(const PreparedGroup& group, kafka::GroupDescription there, Outcome& outcome) {
  const auto absent = absent_from(group, there);
  for (const auto& member : absent) {
    outcome.late.insert(member.former_id);
    if (member.is_static() || !group.is_classic) late_members_.insert(member.former_id);
  }
  if (!group.is_classic) released_groups_.insert(member_hash(group.id));
  if (!group.is_classic || std::ranges::any_of(absent, &CarriedMember::is_static)) co_await record_();
  auto ids = unused_ids(group, there);
  co_await journal_.site().client.remove_placeholder(group.id, ids);
}

Async<kafka::Nothing> Rejoining::record_progress() {
  const auto state = current();
  auto next = successor(state);
  next.attempt.late_members.insert_range(late_members_);
  if (auto& plan = next.attempt.groups)
    std::erase_if(plan->awaited, [this](std::uint64_t group) { return released_groups_.contains(group); });
  const bool is_recorded = next.attempt == state.attempt;
  if (!is_recorded && !co_await journals_.advance(next)) throw RetriableError("the journal has changed meanwhile");
  const auto& recorded = is_recorded ? state : next;
  co_await await_instances(journal_, recorded);
  co_return kafka::Nothing();
}

Async<bool> Rejoining::await_any(kafka::Group group, MemberHashes members) {
  for (; !std::ranges::includes(left_, members); co_await scheduler_.sleep_until(scheduler_.next_tick(50ms))) {
    if (scheduler_.now() >= deadline_) co_return false;
    try {
      const auto there = co_await journal_.site().client.describe_group(group);
      if (!there.members.empty()) break;
    } catch (const kafka::Error& error) {
      log::debug(error.what(), {{"group", group.id}});
    }
  }
  co_return true;
}

Async<> Rejoining::end(std::optional<GroupTally> tally) {
  const auto next = rejoined(current(), std::move(tally), static_members_);
  co_await journals_.advance(next);
}

State Rejoining::current() const {
  const auto& state = *journals_.state();
  if (state.rank.term != opened_.rank.term || state.phase != Phase::open)
    throw FatalError("another command has changed the journal");
  return state;
}

}  // namespace proxy::switching
