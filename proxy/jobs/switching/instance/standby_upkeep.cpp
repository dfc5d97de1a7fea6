#include "proxy/jobs/switching/instance/standby_upkeep.hpp"

#include <utility>

#include "mapping/next_translation.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/jobs/switching/handover/transaction_listing.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

Async<> StandbyUpkeep::run(State state) {
  co_await run_if_due(&StandbyUpkeep::end_retry_window, 2s, window_, state);
  co_await run_if_due(&StandbyUpkeep::tend_copies, 10s, copies_, state);
  co_await run_if_due(&StandbyUpkeep::note_transactions, 2s, transactions_, state);
  co_await run_if_due(&StandbyUpkeep::tend_offsets, 1min, offsets_, state);
  co_await run_if_due(&StandbyUpkeep::tend_departures, 2s, departed_, state);
}

Async<> StandbyUpkeep::run_if_due(Task task, Scheduler::Duration interval, Schedule& schedule, State state) {
  auto* active = journals_.active();
  if (scheduler_.now() < schedule.due || journals_.state() != state || active == nullptr ||
      !presence_.is_available(*active))
    co_return;
  const auto failure = co_await failure_of(*active, 1min, (this->*task)(state));
  if (std::exchange(schedule.failure, failure).empty() && !failure.empty())
    log::warn("cannot maintain the standby: " + failure);
  schedule.due = scheduler_.now() + interval;
}

Journal* StandbyUpkeep::mirrored_standby(const State& state) {
  auto* standby = journals_.standby();
  return standby != nullptr && presence_.is_available(*standby) && standby->cluster_id() != state.former ? standby
                                                                                                         : nullptr;
}

Async<> StandbyUpkeep::end_retry_window(State state) {
  if (!term_seen_ || term_seen_->first != state.rank.term) term_seen_.emplace(state.rank.term, scheduler_.now());
  if (!state.is_recent || scheduler_.now() < term_seen_->second + mapping::retry_window) co_return;
  auto next = successor(state);
  next.is_recent = false;
  co_await journals_.advance(next);
}

// The state has the list, because a failover cannot ask the lost cluster.
Async<> StandbyUpkeep::tend_copies(State state) {
  constexpr std::size_t copies_max = 5000;  // the state is one record
  auto& active = journals_.of(state.active);
  auto next = successor(state);
  if (auto* standby = mirrored_standby(state)) {
    if (records_cluster_ != standby->cluster_id()) records_.emplace(standby->site().client);
    records_cluster_ = standby->cluster_id();
    const auto found = co_await find_obsolete_copies(active, *standby, *records_);
    std::erase_if(next.obsolete, [&](const auto& entry) {
      const auto still = found.find(entry.first);
      return entry.second.cluster_id != state.active && (still == found.end() || still->second.id != entry.second.id);
    });
    for (const auto& entry : found)
      if (next.obsolete.size() < copies_max) next.obsolete.insert(entry);
  }
  if (!hidden_topics(state).empty()) co_await active.site().client.refresh_metadata();
  std::erase_if(next.obsolete, [&, &topics = active.site().client.metadata().topics](const auto& entry) {
    const auto listed = topics.find(entry.first);
    return entry.second.cluster_id == state.active && (listed == topics.end() || listed->second.id != entry.second.id);
  });

  const auto delay = active.site().delete_copies_after;
  const auto earlier = std::exchange(obsolete_copies_, {});
  for (const auto& [name, copy] : next.obsolete) {
    const bool is_known = earlier.contains(name) && earlier.at(name).id == copy.id;
    obsolete_copies_[name] = is_known ? earlier.at(name) : Sighting{copy.id, scheduler_.now() - copy.age};
  }
  ObsoleteCopies due;
  for (auto& [name, copy] : next.obsolete) {
    const auto age = std::chrono::floor<std::chrono::milliseconds>(scheduler_.now() - obsolete_copies_.at(name).since);
    if (delay && copy.age < *delay && age >= copy.age + *delay / 10)
      copy.age = age;  // the next instance in charge counts on from there
    if (delay && age >= *delay) due[name] = copy;
  }
  // The list must be complete even if a cluster refuses to delete.
  if (next.obsolete != state.obsolete) {
    co_await journals_.advance(next);
    co_return;
  }
  co_await cutover::for_each(due, [&](const auto& entry) { return delete_copy(entry.first, entry.second, state); });
}

Async<> StandbyUpkeep::delete_copy(std::string name, ObsoleteCopy copy, State state) {
  auto* cluster = journals_.find(copy.cluster_id);
  if (cluster == nullptr || !presence_.is_available(*cluster)) co_return;
  co_await cluster->site().client.delete_topic(name, copy.id, presence_.guard(state));
  log::milestone("deleted the copy of a deleted topic", {{"topic", name}, {"cluster", cluster->address()}});
}

Async<> StandbyUpkeep::tend_offsets(State state) {
  auto* standby = mirrored_standby(state);
  if (standby == nullptr) co_return obsolete_offsets_.clear();
  const auto found = co_await find_obsolete_offsets(journals_.of(state.active).site(), standby->site().client);
  const auto earlier = std::exchange(obsolete_offsets_, {});
  GroupPartitions due;
  for (const auto& [group, partitions] : found)
    for (const auto& partition : partitions) {
      const std::pair key(group, partition);
      const auto since = obsolete_offsets_[key] = earlier.contains(key) ? earlier.at(key) : scheduler_.now();
      if (scheduler_.now() >= since + offset_delay) due[group].insert(partition);
    }
  co_await remove_offsets(standby->site().client, due, presence_.guard(state));
  for (const auto& entry : due)
    log::info("removed offsets that the active cluster no longer has", {{"group", entry.first}});
}

// The next preflight tells by this which transactional ids a producer has used at the standby since.
Async<> StandbyUpkeep::note_transactions(State state) {
  auto* standby = journals_.standby();
  const auto& attempt = state.attempt;
  if (attempt.standby_transactions || standby == nullptr || !presence_.is_available(*standby) ||
      (standby->cluster_id() != attempt.from && standby->cluster_id() != attempt.to))
    co_return;
  const auto transactions = co_await list_all_transactions(standby->site().client, std::set<std::string>());
  std::set<std::uint32_t> checksums;
  for (const auto& one : transactions) checksums.insert(usage_checksum_of(one));
  const auto content = serialize_checksums(checksums);
  auto next = successor(state);
  next.attempt.standby_transactions = describe_blob(state.rank.term, "transactions-" + attempt.id, content);
  co_await journals_.of(state.active).store(*next.attempt.standby_transactions, content);
  co_await journals_.advance(next);
}

}  // namespace proxy::switching
