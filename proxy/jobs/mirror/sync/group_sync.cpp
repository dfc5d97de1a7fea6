#include "proxy/jobs/mirror/sync/group_sync.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/mirror/verify/group_comparison.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;

constexpr auto interval = 3s;
constexpr auto check_interval = 15s;   // of the destination, for a group that does not move
constexpr auto renewal_interval = 1h;  // brokers expire the offsets of a group without members

// Whether a mirror has committed the destination's offset. Its commits have no leader epoch, but neither have those of
// some clients and tools.
bool is_journaled(const OffsetState& state, const JournalEntries& entries) {
  const auto offset = state.destination->offset;
  if (state.destination->leader_epoch >= 0) return false;
  if (entries.synced && entries.synced->has(offset)) return true;
  if (entries.left) return false;
  if (!entries.synced) return offset == state.source.offset;
  // An entry without a time can be from a release that stored it after the commit, and was killed in between.
  return entries.synced->timestamp == 0 && offset > entries.synced->offset && offset <= state.source.offset;
}

bool has_members(const kafka::Error& error) {
  return error.code() == Code::unknown_member_id || error.code() == Code::non_empty_group;
}

}  // namespace

GroupSync::GroupSync(MirrorClusters& clusters, CopyBarrier& barrier)
    : clusters_(clusters),
      barrier_(barrier),
      journal_(journal_topic(clusters.destination)),
      tasks_(clusters.scheduler) {}

Async<> GroupSync::run(std::function<CopiedPartitions()> copied) {
  while (!clusters_.config.groups.empty()) {
    tasks_.start("listing groups",
                 [&] { return start_round(std::make_shared<CopiedPartitions>(copied()), kafka::Freshness::cached); });
    co_await clusters_.scheduler.sleep(interval);
  }
}

Async<> GroupSync::sync_now(CopiedPartitions copied) {
  return sync_once(std::move(copied), {}, kafka::Freshness::refreshed);
}

Async<> GroupSync::sync_changes(CopiedPartitions copied) {
  return sync_once(std::move(copied), clusters_.scheduler.now() + check_interval, kafka::Freshness::cached);
}

Async<> GroupSync::sync_once(CopiedPartitions copied, Scheduler::Time next_check, kafka::Freshness metadata_age) {
  if (clusters_.config.groups.empty()) co_return;
  // A run in progress may have read the source too early. One that hangs must not cost the others their sync.
  co_await finishes_within(clusters_.scheduler, 2s, tasks_.wait_for_all());
  tasks_.cancel_running();
  for (auto& entry : memories_) entry.second->next_check = next_check;
  tasks_.start("listing groups",
               [&] { return start_round(std::make_shared<CopiedPartitions>(std::move(copied)), metadata_age); });
  co_await tasks_.wait_for_all();
}

void GroupSync::note_listed(const std::vector<kafka::Group>& groups) {
  const auto now = clusters_.scheduler.now();
  for (const auto& pattern : clusters_.config.groups) {
    for (const auto& group : select_groups(pattern, groups, clusters_.group)) {
      auto& memory = memories_[group.id];
      if (!memory) memory = std::make_shared<Memory>();
      memory->group = group;
      memory->listed_at = now;
    }
    const auto is_match = [&](const kafka::Group& group) { return matches({pattern}, group.id); };
    if (checked_patterns_.insert(pattern).second && std::ranges::none_of(groups, is_match) &&
        !clusters_.config.has_default_groups)
      clusters_.warn("the source lists no group that matches " + pattern);
  }
  // A group is missing from the listing while its coordinator moves, so it is still synced for a while.
  std::erase_if(memories_, [&](const auto& entry) { return entry.second->listed_at + 2min < now; });
}

Async<> GroupSync::start_round(Snapshot copied, kafka::Freshness metadata_age) {
  if (copied->empty()) {
    for (auto& entry : memories_) entry.second->lags.clear();
    co_return tasks_.sweep();
  }
  if (metadata_age == kafka::Freshness::refreshed) co_await clusters_.source.refresh_metadata();
  const auto listing = co_await clusters_.source.list_groups();
  note_listed(listing.groups);
  has_listed_ = true;
  for (const auto& entry : memories_)
    tasks_.start("group " + entry.first, [&] { return sync(entry.second->group, copied, entry.second); });
  tasks_.sweep();
  require_complete(listing, clusters_.source.metadata());
}

// What a group processes again after a reset has new output.
void GroupSync::Memory::follow_resets(const kafka::GroupOffsets& source) {
  const auto is_reset_in = [&](const kafka::GroupOffsets& earlier) {
    return std::ranges::any_of(source, [&](const auto& entry) {
      const auto found = earlier.find(entry.first);
      return found != earlier.end() && entry.second.offset < found->second.offset;
    });
  };
  if (!is_reset_in(*waiting) && !is_reset_in(*released)) return;
  auto lowered = *released;
  for (auto& [partition, committed] : lowered)
    if (const auto found = source.find(partition); found != source.end() && found->second.offset < committed.offset)
      committed = found->second;
  waiting = released = std::make_shared<const kafka::GroupOffsets>(std::move(lowered));
  passing = {};
}

void GroupSync::Memory::update_status() {
  status = {.name = group.id, .is_missing = !missing.empty(), .is_before_start = is_before_start};
  for (const auto& entry : lags) entry.second.add_to(status);
  if (status.differs_since != 0) status.problem = left.empty() ? warning : "it has committed at the destination";
}

std::vector<GroupStatus> GroupSync::statuses() const {
  std::vector<GroupStatus> all;
  for (const auto& [name, memory] : memories_)
    if (!memory->lags.empty() && !memory->status.name.empty())
      all.emplace_back(memory->status).waits_for_transaction = waits_for_transaction(*memory);
  return all;
}

bool GroupSync::waits_for_transaction(const Memory& memory) const {
  const auto is_ahead = [](const auto& entry) { return entry.second.is_ahead(); };
  return barrier_.waits_for_transaction() && memory.status.problem.empty() &&
         !tasks_.has_failed("group " + memory.group.id) && std::ranges::none_of(memory.lags, is_ahead);
}

std::map<TopicPartition, std::set<std::string>> GroupSync::held_groups() const {
  constexpr std::size_t names_max = 1000;
  std::map<TopicPartition, std::set<std::string>> all;
  for (const auto& [name, memory] : memories_) {
    if (!waits_for_transaction(*memory)) continue;
    for (const auto& [partition, lag] : memory->lags)
      if (lag.is_behind() && all[partition].size() < names_max) all[partition].insert(log::printable(name));
  }
  return all;
}

bool GroupSync::is_held() const {
  return std::ranges::any_of(memories_, [](const auto& entry) { return entry.second->is_held; });
}

std::map<TopicPartition, std::int64_t> GroupSync::rereads(const CopiedPartitions& copied) const {
  std::map<TopicPartition, std::int64_t> sums;
  for (const auto& entry : memories_)
    for (const auto& [copy, lag] : entry.second->lags) {
      if (lag.reread(INT64_MAX) == 0) continue;
      const auto found = copied.find({copy.topic.substr(clusters_.config.topic_prefix.size()), copy.partition});
      if (found != copied.end()) sums[copy] += lag.reread(found->second.position);
    }
  return sums;
}

std::map<TopicPartition, std::set<std::string>> GroupSync::missing_groups() const {
  constexpr std::size_t names_max = 20;
  std::map<TopicPartition, std::set<std::string>> all;
  for (const auto& [name, memory] : memories_)
    for (const auto& partition : memory->missing)
      if (all[partition].size() < names_max) all[partition].insert(log::printable(name));
  return all;
}

bool GroupSync::has_synced(const std::string& group, const TopicPartition& copy) const {
  return memories_.contains(group) && memories_.at(group)->synced.contains(copy);
}

std::optional<std::int64_t> GroupSync::lowest_offset(const TopicPartition& partition, std::int64_t from,
                                                     std::int64_t to) const {
  if (!has_listed_ && !clusters_.config.groups.empty()) return from;
  const auto copy = clusters_.at_destination(partition);
  std::optional<std::int64_t> lowest;
  for (const auto& [name, memory] : memories_) {
    if (!memory->surveyed || !memory->surveyed->contains(partition)) return from;
    const auto lag = memory->lags.find(copy);
    const auto offset = lag == memory->lags.end() ? -1 : lag->second.destination();
    if (offset >= from && offset < lowest.value_or(to)) lowest = offset;
  }
  return lowest;
}

std::map<std::string, OffsetAction> GroupSync::left_groups() const {
  std::map<std::string, OffsetAction> all;
  for (const auto& [name, memory] : memories_)
    for (const auto& [partition, action] : memory->left)
      if (!all.contains(name) || action == OffsetAction::leave_ahead) all[name] = action;
  return all;
}

Async<> GroupSync::sync(kafka::Group group, Snapshot copied, std::shared_ptr<Memory> memory) {
  const Finally publish([&memory] { memory->update_status(); });
  try {
    co_await sync_offsets(group, *copied, *memory);
    memory->surveyed = copied;
  } catch (const kafka::Error& error) {
    for (const auto& [partition, lag] : memory->lags)
      if (lag.destination() < 0 && !error.is_retriable()) memory->missing.insert(partition);
    const auto code = error.code();
    if (has_members(error))
      warn_once(*memory, "group " + group.id + " has members at the destination, so its offsets are not synced");
    else if (group.type == kafka::GroupType::share &&
             (code == Code::unsupported_api || code == Code::unsupported_version))
      warn_once(*memory, "the start offsets of share group " + group.id + " are not synced: " + error.what());
    else
      throw;
  }
}

Async<> GroupSync::sync_offsets(const kafka::Group& group, const CopiedPartitions& copied, Memory& memory) {
  const auto source = co_await clusters_.source.group_offsets(group);
  const auto now = clusters_.scheduler.timestamp();
  co_await await_release(source, copied, memory);
  const auto released = memory.released;
  States states;
  memory.is_before_start = false;
  bool has_moved = false;
  for (const auto& entry : *source) {
    const auto copy = copied.find(entry.first);
    if (copy == copied.end()) continue;
    auto partition = clusters_.at_destination(entry.first);
    if (!clusters_.records.may_change(partition.topic)) continue;
    OffsetState state{entry.second, copy->second.position};
    auto reachable = entry.second.offset;
    if (const auto* owned = barrier_.topics().owned(entry.first);
        owned != nullptr && owned->copy == copy->second.settings->destination_id) {
      state.position = std::max(state.position, owned->position);  // the copy has grown during the wait
      // Brokers accept a commit past the log's end, which the destination's offset follows only up to that end.
      if (owned->lag()) reachable = std::min(reachable, owned->source_end);
    }
    if (const auto passed = released->find(entry.first); passed != released->end()) state.released = passed->second;
    const auto start = late_start_of(*copy->second.settings).offset(partition.partition, copy->second.source_start);
    memory.is_before_start = memory.is_before_start || entry.second.offset < start;
    const auto synced = memory.synced.find(partition);
    if (synced != memory.synced.end()) state.synced = synced->second.offset;
    has_moved = has_moved || state.synced != state.target() || synced->second.metadata != state.allowed().metadata;
    if (const auto& reversal = copy->second.settings->reversed_at; reversal != Cutover())
      state.reversed_at = offset_of(reversal.offsets, partition.partition);
    state.may_read_copy = !clusters_.config.is_of_switch();
    memory.lags[partition].saw_source(reachable, now);
    states.emplace(std::move(partition), std::move(state));
  }
  co_await note_expired(group.id, *source, memory);
  std::erase_if(memory.left, [&](const auto& entry) { return !states.contains(entry.first); });
  std::erase_if(memory.noted_as_left, [&](const auto& entry) { return !states.contains(entry.first); });
  std::erase_if(memory.synced, [&](const auto& entry) { return !states.contains(entry.first); });
  std::erase_if(memory.lags, [&](const auto& entry) { return !states.contains(entry.first); });
  std::erase_if(memory.missing, [&](const auto& partition) { return !states.contains(partition); });
  if (states.empty() || (!has_moved && clusters_.scheduler.now() < memory.next_check)) co_return;

  const auto destination = co_await clusters_.destination.group_offsets(group);
  for (const auto& entry : *destination)
    if (const auto state = states.find(entry.first); state != states.end()) state->second.destination = entry.second;
  for (const auto& [partition, state] : states)
    memory.lags[partition].saw_destination(state.destination ? state.destination->offset : -1, now);
  co_await keep_unreleased(group.id, states, memory);
  co_await consult_journal(group.id, states, memory);
  ensure_safe(states, *released);
  if (std::ranges::any_of(states, [](const auto& entry) { return advances(entry.second); }))
    co_await barrier_.record_overtaken();
  co_await apply(group, states, memory);
  memory.next_check = clusters_.scheduler.now() + check_interval;
}

// Until the barrier releases an offset, what was last synced stays and is renewed, unless the group was reset. A group
// that has none gets none, because any other offset would make it skip input, or read what it has chosen not to.
Async<> GroupSync::keep_unreleased(const std::string& group, States& states, Memory& memory) {
  bool has_read_journal = false;
  std::set<TopicPartition> missing;
  for (auto& entry : states) {
    auto& state = entry.second;
    if (state.released) continue;
    if (!state.destination && !state.synced && !memory.missing.contains(entry.first)) {
      // An idle group's offset may have expired at the destination while no mirror ran.
      if (!std::exchange(has_read_journal, true)) co_await read_journal_();
      const auto synced = find_entries(journal_table_.values, group, entry.first).synced;
      if (synced && synced->offset == state.source.offset) {
        state.synced = state.source.offset;
        memory.synced[entry.first] = state.source;
      }
    }
    if (state.destination)
      state.released = state.destination;
    else if (state.synced)
      state.released = memory.synced.at(entry.first);
    else
      missing.insert(entry.first);
  }
  for (const auto& partition : missing) states.erase(partition);
  memory.missing = std::move(missing);
}

// It reads the barrier's result itself, so that a mistake in preparing `states` shows.
void GroupSync::ensure_safe(const States& states, const kafka::GroupOffsets& released) const {
  for (const auto& [copy, state] : states) {
    const auto passed = released.find({copy.topic.substr(clusters_.config.topic_prefix.size()), copy.partition});
    if (decide(state) == OffsetAction::commit)
      ensure_skips_nothing(state, state.target(),
                           passed != released.end() ? passed->second.offset : state.synced.value_or(-1));
  }
}

// One wait at a time, so that a copy which lags still releases older offsets.
Async<> GroupSync::await_release(std::shared_ptr<const kafka::GroupOffsets> source, const CopiedPartitions& copied,
                                 Memory& memory) {
  const auto is_waiting = [&] {
    return std::ranges::any_of(*source, [&](const auto& entry) {
      const auto released = memory.released->find(entry.first);
      return copied.contains(entry.first) &&
             (released == memory.released->end() || released->second.offset != entry.second.offset);
    });
  };
  memory.follow_resets(*source);
  const auto deadline = clusters_.scheduler.now() + barrier_patience_;
  while (is_waiting() && clusters_.scheduler.now() < deadline) {
    if (memory.passing.is_done()) memory.passing = release(source, memory);
    if (is_waiting()) co_await clusters_.scheduler.wait(memory.has_passed, deadline);
  }
  memory.is_held = is_waiting();
}

Async<> GroupSync::release(std::shared_ptr<const kafka::GroupOffsets> source, Memory& memory) {
  memory.waiting = source;
  try {
    co_await barrier_.pass();
    memory.released = std::move(source);
    memory.has_passed.notify();
  } catch (const std::runtime_error& error) {
    log::debug(std::string("the barrier has failed: ") + error.what());  // the topic task reports that
  }
}

Async<> GroupSync::consult_journal(const std::string& group, States& states, Memory& memory) {
  if (std::ranges::none_of(states, [](const auto& entry) { return entry.second.needs_journal(); })) co_return;
  co_await read_journal_();
  for (auto& [partition, state] : states) {
    if (!state.needs_journal()) continue;
    // A mirror without the journal cannot tell, and must go on after a restart.
    const bool may_be_synced = !journal_.refusal().empty() && state.destination->leader_epoch < 0 && !state.synced &&
                               state.destination->offset <= state.source.offset;
    if (!may_be_synced && !is_journaled(state, find_entries(journal_table_.values, group, partition))) continue;
    state.synced = state.destination->offset;
    memory.synced[partition] = *state.destination;
    memory.next_renewal = {};  // the entry may be missing or old
  }
}

// A failover would otherwise miss the offset, if somebody has deleted it in both clusters.
Async<> GroupSync::note_expired(const std::string& group, const kafka::GroupOffsets& source, Memory& memory) {
  Async<bool> journaled;
  for (const auto& [copy, committed] : memory.synced)
    if (!source.contains({copy.topic.substr(clusters_.config.topic_prefix.size()), copy.partition}))
      journaled = journal_.put(synced_key(group, copy), serialize(JournalEntry{committed.offset}));
  if (!journaled.is_done()) co_await journaled;
}

Async<> GroupSync::apply(const kafka::Group& group, const States& states, Memory& memory) {
  const bool renews = clusters_.scheduler.now() >= memory.next_renewal;
  const auto now = clusters_.scheduler.timestamp();
  kafka::GroupOffsets commits, synced;
  std::map<TopicPartition, OffsetAction> left;
  std::map<TopicPartition, std::int64_t> noted_as_left;
  Async<bool> journaled;  // one flush takes all of them
  for (const auto& [partition, state] : states) {
    const auto action = decide(state);
    const kafka::CommittedOffset target{state.target(), state.allowed().metadata};
    const bool is_level =
        action == OffsetAction::none && state.destination->offset == target.offset && !state.reads_copy();
    if (action == OffsetAction::commit || (is_level && (renews || state.synced != target.offset))) {
      synced[partition] = target;
      const auto previous = state.destination && !state.is_own_commit() ? state.destination->offset : -1;
      journaled = journal_.put(synced_key(group.id, partition), serialize(JournalEntry{target.offset, previous, now}));
    }
    // Altering a share group would discard its delivery state, and its offsets do not expire.
    const bool is_renewed =
        is_level && renews && state.destination->leader_epoch < 0 && group.type != kafka::GroupType::share;
    if (action == OffsetAction::commit || is_renewed) commits[partition] = target;
    if (action != OffsetAction::commit && state.reads_copy()) {
      const auto passed =
          memory.released->find({partition.topic.substr(clusters_.config.topic_prefix.size()), partition.partition});
      const auto safe = noted_as_left[partition] =
          passed == memory.released->end() ? 0 : std::min(passed->second.offset, state.source.offset);
      if (renews || !memory.noted_as_left.contains(partition) || memory.noted_as_left.at(partition) != safe)
        journaled = journal_.put(left_key(group.id, partition), serialize(JournalEntry{safe, -1, now}));
    }
    if (action == OffsetAction::commit || action == OffsetAction::none) continue;
    if (memory.left.empty() && left.empty())
      clusters_.warn(
          fmt::format("group {} has committed at the destination, so its offset for {} stays at {}; the "
                      "source has {}. To sync it again, delete the group at the destination",
                      group.id, to_string(partition), state.destination->offset, state.source.offset));
    left[partition] = action;
  }
  memory.left = std::move(left);
  // First, so that the journal has every commit that can have arrived.
  if (!journaled.is_done()) co_await journaled;
  memory.noted_as_left = std::move(noted_as_left);

  std::set<std::string> topics;
  for (const auto& entry : commits) topics.insert(entry.first.topic);
  const auto guard = clusters_.records.guard(std::move(topics));
  const auto refused = co_await commit(group, commits, states, guard);
  if (!commits.empty()) memory.warning.clear();
  for (const auto& entry : synced) {
    if (refused.contains(entry.first)) continue;
    memory.synced[entry.first] = entry.second;
    memory.lags[entry.first].saw_destination(entry.second.offset, clusters_.scheduler.timestamp());
  }
  if (!refused.empty()) throw kafka::Error(refused.begin()->second);
  if (renews) memory.next_renewal = clusters_.scheduler.now() + renewal_interval;
}

// The members that make the broker refuse a commit may reach its offsets themselves, and the journal must not then take
// their commit for the mirror's.
Async<GroupSync::Refusals> GroupSync::commit(kafka::Group group, const kafka::GroupOffsets& commits,
                                             const States& states, kafka::SendGuard guard) {
  std::exception_ptr failure;
  Refusals refused;
  try {
    refused = co_await clusters_.destination.commit_offsets(group, commits, guard);
  } catch (const kafka::Error& error) {
    if (!has_members(error)) throw;
    failure = std::current_exception();
  }
  const auto now = clusters_.scheduler.timestamp();
  Async<bool> journaled;
  for (const auto& [partition, target] : commits) {
    const auto& state = states.at(partition);
    const bool is_refused = failure || (refused.contains(partition) && has_members(refused.at(partition)));
    if (!is_refused || !state.may_read_copy || (state.destination && state.destination->offset == target.offset))
      continue;
    const auto kept = state.destination && !state.is_own_commit() ? state.destination->offset : -1;
    journaled = journal_.put(synced_key(group.id, partition), serialize(JournalEntry{kept, -1, now}));
    journaled = journal_.put(left_key(group.id, partition), serialize(JournalEntry{target.offset, -1, now}));
  }
  if (!journaled.is_done()) co_await journaled;
  if (failure) std::rethrow_exception(failure);
  co_return refused;
}

void GroupSync::warn_once(Memory& memory, const std::string& message) const {
  memory.next_check = clusters_.scheduler.now() + check_interval;
  if (std::exchange(memory.warning, message) != message) clusters_.warn(message);
}

}  // namespace proxy
