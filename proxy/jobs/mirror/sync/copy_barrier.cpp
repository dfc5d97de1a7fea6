#include "proxy/jobs/mirror/sync/copy_barrier.hpp"

#include <ranges>

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/model/transaction_age.hpp"
#include "proxy/jobs/mirror/lifecycle/safe_offsets.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::OffsetSpec;

constexpr std::chrono::milliseconds noticeable_hold = 3s, lasting_hold = 30s;
constexpr auto halt_patience = 8s;  // a leader election or a rebalance takes less
constexpr std::size_t holders_max = 10;

// One attempt, so that a broker that is down delays no other partition.
Async<std::optional<std::int64_t>> try_offset(kafka::Client& client, TopicPartition partition, OffsetSpec spec) {
  try {
    const auto leader = co_await client.leader(partition, kafka::Freshness::cached);
    co_return co_await client.list_offset(partition, leader, spec);
  } catch (const kafka::Error&) {
    co_return std::nullopt;
  }
}

// With acks=1, a record is acknowledged before the high watermark passes it.
Async<std::optional<std::int64_t>> try_log_end(kafka::Client& client, TopicPartition partition) {
  try {
    const auto leader = co_await client.leader(partition, kafka::Freshness::cached);
    const auto end = co_await client.epoch_end(partition, leader, leader.epoch);
    if (end.offset >= 0) co_return end.offset;
  } catch (const kafka::Error& error) {
    log::debug(error.what());
  }
  co_return std::nullopt;
}

bool is_offline_at(const kafka::Client& client, const TopicPartition& partition) {
  const auto& metadata = client.metadata();
  const auto topic = metadata.topics.find(partition.topic);
  return topic != metadata.topics.end() && partition.partition < topic->second.partitions() &&
         !metadata.brokers.contains(topic->second.leaders[static_cast<std::size_t>(partition.partition)].node);
}

bool has_other_id_at(const kafka::Client& client, const std::string& name, const mapping::TopicId& id) {
  const auto& topics = client.metadata().topics;
  const auto topic = topics.find(name);
  return topic != topics.end() && topic->second.id != mapping::TopicId() && topic->second.id != id;
}

template <typename Items, typename Look>
Async<> look_at_all(Items& items, Look look) {
  std::vector<Async<>> looking;
  looking.reserve(items.size());
  for (auto& item : items) looking.push_back(look(item));
  for (auto& one : looking) co_await one;
}

}  // namespace

CopyBarrier::CopyBarrier(MirrorClusters& clusters, AwaitedTopics& topics, Scheduler::Duration limit)
    : clusters_(clusters),
      topics_(topics),
      limit_(limit),
      store_(clusters),
      passing_(clusters.scheduler, [this] { return run(Wait::offsets); }),
      emptying_(clusters.scheduler, [this] { return run(Wait::emptying); }) {}

Async<> CopyBarrier::pass() {
  if (limit_ > 0s) co_await passing_();
}

Async<> CopyBarrier::pass_and_record(Coalesced<kafka::Nothing>& wait) {
  for (; limit_ > 0s; co_await clusters_.scheduler.sleep(1s)) {
    try {
      co_await wait();
      co_return;
    } catch (const std::runtime_error& error) {
      log::debug(error.what());
    }
  }
}

std::vector<OffsetHold> CopyBarrier::holds() const {
  std::vector<OffsetHold> holds;
  if (clusters_.scheduler.timestamp() - began_at_ < noticeable_hold.count()) return holds;
  for (const auto& partition : holders_) holds.push_back({partition, began_at_});
  return holds;
}

bool CopyBarrier::waits_for_transaction() const {
  const bool is_old = !holders_.empty() && clusters_.scheduler.timestamp() - began_at_ > transaction_age_max.count();
  return saw_transaction_at_ && clusters_.scheduler.now() < *saw_transaction_at_ + lasting_hold && !is_old;
}

Async<kafka::Nothing> CopyBarrier::run(Wait wait) {
  const Finally forget([&] {
    if (wait == Wait::offsets) holders_.clear();
    if (wait == Wait::connector_offsets) blocks_connector_offsets_ = false;
  });
  if (wait == Wait::offsets) {
    began_at_ = clusters_.scheduler.timestamp();
    has_warned_ = false;
  }
  const auto before = wait == Wait::offsets ? store_.entries() : GapEntries();
  const std::function<bool()> is_time_up = [this, began_at = clusters_.scheduler.now()] {
    return clusters_.scheduler.now() >= began_at + limit_;
  };
  // First too, because it gives up on a source that is lost, which the wait for the watermarks does not.
  if (record_unawaited_) co_await record_unawaited_();
  const auto inherited = co_await store_.inherited();
  std::optional<Gaps> missing;
  while (!missing) {
    const auto topics = co_await topics_.list();
    missing = co_await await_watermarks(topics, wait, is_time_up);
  }
  if (record_unawaited_) {
    auto unawaited = co_await record_unawaited_();
    missing->merge(unawaited);
  }
  missing->insert_range(inherited);
  if (wait == Wait::connector_offsets)  // these waits are frequent, and each would add an entry
    for (const auto& [name, gap] : gaps())
      if (gap == Gap::overtaken) missing->erase(name);
  if (wait != Wait::offsets)
    co_await store_.replace(before, *missing);
  else if (missing->empty() && before.empty())
    unrecorded_.reset();
  else
    unrecorded_ = std::make_shared<Unrecorded>(Unrecorded{before, *missing});
  co_return kafka::Nothing();
}

Async<> CopyBarrier::record_overtaken() {
  if (unrecorded_) co_await recording_();
}

Async<kafka::Nothing> CopyBarrier::record() {
  const auto last = unrecorded_;
  if (!last) co_return kafka::Nothing();
  std::set<std::string> added;
  for (const auto known = gaps(); const auto& [name, gap] : last->gaps)
    if (gap == Gap::overtaken && (!known.contains(name) || known.at(name) != gap)) added.insert(name);
  if (!added.empty()) co_await try_to_store_safe_offsets();
  co_await store_.replace(last->before, last->gaps);
  if (unrecorded_ == last) unrecorded_.reset();
  if (!added.empty())
    clusters_.warn(
        fmt::format("group offsets no longer wait for {}, so a failover could skip input. `mirrorpid status` says why "
                    "that is not copied",
                    list_of(added)));
  co_return kafka::Nothing();
}

Async<> CopyBarrier::try_to_store_safe_offsets() {
  const auto may_have_diverged = [](const auto& one) { return one.second.may_have_diverged; };
  const bool is_known =
      !overtaken_.empty() && std::ranges::none_of(overtaken_, may_have_diverged) && clusters_.unheld_topics.empty();
  return store_safe_offsets(clusters_, store_, is_known ? Overtaking::begins : Overtaking::may_have_begun);
}

Async<> CopyBarrier::review(Gaps suspected, Scheduler::Duration patience) {
  // The topic of the reports has a retention. The renewal comes first, because it must not need the source.
  constexpr std::chrono::milliseconds renewal = 5min;
  const auto is_old = [&](const auto& one) {
    return one.second.timestamp + renewal.count() < clusters_.scheduler.timestamp();
  };
  auto before = store_.entries();
  const auto known = gaps();
  if (known.empty() || std::ranges::any_of(before, is_old)) co_await store_.replace(before, known);
  before = store_.entries();
  const auto stored = gaps();
  if (stored.empty() && !unrecorded_ && holders_.empty()) overtaken_.clear();
  for (const auto& [name, gap] : stored) suspected[name] = std::max(suspected[name], gap);
  auto found = co_await store_.inherited();
  if (!suspected.empty()) {
    auto topics = co_await topics_.list();
    found.merge(store_.failed_over(before));
    std::erase_if(topics, [&](const auto& one) { return !suspected.contains(one.name); });
    const auto deadline = clusters_.scheduler.now() + (suspected == stored ? patience : 2s);
    const std::function<bool()> is_time_up = [&] { return clusters_.scheduler.now() >= deadline; };
    const auto missing = co_await await_watermarks(topics, Wait::review, is_time_up);
    for (const auto& one : missing.value_or(suspected))
      found[one.first] = std::max(found[one.first], suspected.at(one.first));
  }
  if (found != stored) co_await store_.replace(before, found);
}

Async<std::optional<Gaps>> CopyBarrier::await_watermarks(std::vector<SelectedTopic> topics, Wait wait,
                                                         std::function<bool()> is_time_up) {
  auto& scheduler = clusters_.scheduler;
  std::vector<Awaited> awaited;
  for (const auto& topic : topics)
    for (std::int32_t index = 0; index < topic.partitions; ++index)
      awaited.push_back({.partition = {topic.name, index}, .source_id = topic.id, .movable_at = scheduler.now()});
  Gaps missing, purged, emptied;
  const auto began_at = scheduler.now();
  for (auto pause = 50ms;; pause = std::min(2 * pause, 800ms)) {
    std::erase_if(awaited, [&](const Awaited& one) {
      const auto topic = topics_.find(one.partition.topic);
      return topic.state == AwaitedTopics::Topic::State::not_mirrored ||
             (wait == Wait::connector_offsets && topic.settings && topic.settings->may_have_connector_offsets);
    });
    // The copies are read before the source, because a copy's end also advances over records that the source has
    // purged. In this order, such records were purged before the watermarks are read, so their output lies below the
    // watermarks. look_at_source() detects a later purge.
    co_await look_at_all(awaited, [this](Awaited& one) { return look_at_copy(one); });
    co_await look_at_all(awaited, [this](Awaited& one) { return look_at_source(one); });
    const bool is_late = is_time_up();
    if (is_late && wait == Wait::offsets)
      co_await finishes_within(scheduler, 2s,
                               look_at_all(awaited, [this](Awaited& one) { return look_for_output(one); }));
    std::erase_if(awaited, [&](const Awaited& one) {
      if (one.was_purged && wait == Wait::emptying) {
        emptied[one.partition.topic] = Gap::overtaken;
        return true;
      }
      if (one.has_arrived && one.was_purged) purged[one.partition.topic] = Gap::overtaken;
      if (one.has_arrived && wait != Wait::review) overtaken_.erase(one.partition);
      if (one.has_arrived) return true;
      if (!is_late && !(wait == Wait::review ? one.is_halted : is_overdue(one))) return false;
      // Every instance sees for itself that a topic has no copy, or was recreated.
      const auto settings = topics_.find(one.partition.topic).settings;
      const bool may_have_diverged = settings && settings->source_id == one.source_id && one.is_halted &&
                                     (one.copied == 0 || (one.watermark && one.copied > one.watermark));
      if (wait != Wait::review)
        overtaken_.try_emplace(one.partition, Missed{one.watermark.value_or(0), began_at, may_have_diverged});
      missing[one.partition.topic] = Gap::overtaken;
      return true;
    });
    if (awaited.empty() && !is_late && !purged.empty()) co_return std::nullopt;
    if (awaited.empty()) break;
    if ((wait == Wait::offsets || wait == Wait::connector_offsets) && scheduler.now() > began_at + 1s) {
      co_await look_at_all(awaited, [this](Awaited& one) { return look_for_transaction(one); });
    }
    if (wait == Wait::offsets) report_holds(awaited);
    if (wait == Wait::connector_offsets) note_obstacles(awaited, began_at);
    co_await scheduler.sleep(pause);
    // No copy can reach the watermark of a topic that is gone, so the wait begins again with the new topic.
    const auto is_recreated = [this](const Awaited& one) {
      return has_other_id_at(clusters_.source, one.partition.topic, one.source_id);
    };
    if (std::ranges::any_of(awaited, is_recreated)) co_return std::nullopt;
  }
  missing.merge(purged);
  // One of them may have the output of what the other is about to lose.
  if (emptied.size() > 1) missing.merge(emptied);
  co_return missing;
}

// A busy partition is never level with its source, so its lag is the time that it takes to reach a missed watermark.
bool CopyBarrier::is_overdue(const Awaited& one) {
  const auto now = clusters_.scheduler.now();
  if (limit_ >= config::unbounded_hold) return false;
  const auto missed = overtaken_.find(one.partition);
  if (missed == overtaken_.end()) return now >= one.movable_at + halt_patience;
  const auto watermark = missed->second.watermark;
  const auto read_at = missed->second.read_at;
  if (one.is_halted || (one.copied < watermark && watermark <= one.watermark)) return true;
  overtaken_.erase(missed);
  return now > read_at + limit_;
}

// A topic that is refused, or whose source was recreated, has nothing of the source, whatever its log end is.
Async<std::optional<std::int64_t>> CopyBarrier::copy_end(Awaited& one) {
  const auto topic = topics_.find(one.partition.topic);
  const auto& settings = topic.settings;
  const bool is_recreated =
      settings && settings->source_id != one.source_id && settings->source_id != mapping::TopicId();
  const bool is_unselected = topic.state == AwaitedTopics::Topic::State::unselected;
  one.is_halted = is_recreated || is_unselected || topic.state == AwaitedTopics::Topic::State::refused;
  if (!settings || is_recreated) co_return 0;
  const auto copy = clusters_.at_destination(one.partition);
  one.is_halted = is_unselected || is_offline_at(clusters_.destination, copy) || !settings->write_block.empty();
  const auto* owned = topics_.owned(one.partition);
  if (owned != nullptr)
    one.is_halted = one.is_halted || owned->is_stuck || owned->state == PartitionStatus::State::stopped;
  if (owned != nullptr && (owned->copy == settings->destination_id || owned->has_diverged()))
    co_return std::max<std::int64_t>(owned->position, 0);
  const auto report = store_.report_of(copy, settings->destination_id).value_or(LastKnown());
  one.is_halted = one.is_halted || report.is_stopped || report.is_stuck;
  if (report.is_stopped && report.source_end < 0) co_return 0;
  co_return co_await try_offset(clusters_.destination, copy, OffsetSpec::high_watermark);
}

Async<> CopyBarrier::look_at_copy(Awaited& one) {
  const auto end = co_await copy_end(one);
  one.copied_before = one.copied.value_or(end.value_or(0));
  one.copied = end.value_or(one.copied_before);
}

// If the source's log is truncated, the awaited watermark is lowered, or the copy might never reach it. A copy that is
// longer than its source has diverged and does not count as arrived. That is checked here, because only the instance
// that owns the partition knows of a divergence.
Async<> CopyBarrier::look_at_source(Awaited& one) {
  const auto settings = topics_.find(one.partition.topic).settings;
  const bool may_be_purged = settings && settings->is_purged_by_applications();
  Async<std::optional<std::int64_t>> listing;
  if (may_be_purged) listing = try_offset(clusters_.source, one.partition, OffsetSpec::log_start);
  const auto end = co_await try_log_end(clusters_.source, one.partition);
  if (end) one.watermark = std::min(*end, one.watermark.value_or(*end));
  one.has_arrived = end && one.copied >= one.watermark && one.copied <= end;
  one.is_halted = one.is_halted || (end ? one.copied > end : is_offline_at(clusters_.source, one.partition));
  if (!one.is_halted) one.movable_at = clusters_.scheduler.now();
  if (!may_be_purged) co_return;
  const auto start = co_await listing;
  if (one.copied_before >= one.watermark) co_return;
  if (start) {
    one.was_purged = one.was_purged || *start > one.copied_before;
  } else {
    // A purge cannot be ruled out yet, so the next look begins where this one did.
    one.copied = one.copied_before;
    one.has_arrived = false;
  }
}

Async<> CopyBarrier::look_for_output(Awaited& one) {
  if (one.has_arrived || one.is_halted) co_return;
  const bool may_have_output = co_await topics_.may_have_output(one.partition, *one.copied);
  one.has_arrived = !may_have_output;
}

Async<> CopyBarrier::look_for_transaction(Awaited& one) {
  if (one.is_halted) co_return;
  const auto stable = co_await try_offset(clusters_.source, one.partition, OffsetSpec::last_stable);
  if (stable && one.copied >= stable && stable < one.watermark) saw_transaction_at_ = clusters_.scheduler.now();
}

void CopyBarrier::note_obstacles(const std::vector<Awaited>& awaited, Scheduler::Time began_at) {
  const auto now = clusters_.scheduler.now();
  const auto is_halted = [now](const Awaited& one) { return now >= one.movable_at + halt_patience; };
  blocks_connector_offsets_ =
      std::ranges::any_of(awaited, is_halted) || (now >= began_at + halt_patience && saw_transaction_at_ > now - 1s);
}

void CopyBarrier::report_holds(const std::vector<Awaited>& awaited) {
  holders_.clear();
  for (const auto& one : awaited | std::views::take(holders_max)) holders_.push_back(one.partition);
  if (has_warned_ || waits_for_transaction() || clusters_.scheduler.timestamp() - began_at_ < lasting_hold.count())
    return;
  has_warned_ = true;
  clusters_.warn(fmt::format("group offsets are held back until {}{} copied. `mirrorpid status` says why that waits",
                             to_string(holders_.front()),
                             awaited.size() == 1 ? " is" : fmt::format(" and {} more are", awaited.size() - 1)));
}

}  // namespace proxy
