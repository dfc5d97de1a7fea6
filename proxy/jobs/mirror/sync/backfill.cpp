#include "proxy/jobs/mirror/sync/backfill.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/model/hole_rates.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"
#include "proxy/jobs/mirror/replication/hole_density.hpp"

namespace proxy {
namespace {

// How long after seeing the followers an instance may ask to remove them.
constexpr auto shrink_validity = TopicRecords::lease;
// A broker that lags can show the followers for some seconds. After that, the cluster has ignored or undone the change.
constexpr auto shrink_patience = 2 * propagation_max;

Async<bool> is_worth_backfill(MirrorClusters& clusters, TopicPartition partition, std::int64_t start) {
  const bool is_forced = clusters.config.backfill == config::Backfill::always;
  try {
    const auto end = co_await clusters.source.offset(partition, kafka::OffsetSpec::last_stable);
    const HoleEstimate densest{static_cast<double>(end - start) / 2, 0};
    if (is_forced ? densest.holes < 1 : !saves_time(densest, 0)) co_return false;
    KafkaLog<> log(clusters.source, partition);
    const auto leader = co_await log.leader(kafka::Freshness::cached);
    const LogView view{clusters.scheduler, log, leader, true, "source"};
    const auto estimate = co_await estimate_holes(view, start, end, clusters.lookup_memory());
    co_return is_forced ? estimate.holes >= 1 : saves_time(estimate, clusters.config.rate_max);
  } catch (const std::runtime_error&) {
    co_return false;  // the other paths always work, and the partition's replicator reports the error
  }
}

bool is_backfill_allowed(const config::Mirror& config) {
  return config.pipelining && config.backfill != config::Backfill::never;
}

}  // namespace

// With the destination 2 ms away, the replicated path fills about 100 holes a second.
bool saves_time(const HoleEstimate& history, std::uint64_t rate_max) {
  constexpr double holes_per_second = 100, bytes_per_second = 50e6;
  const double rate = rate_max > 0 ? std::min(static_cast<double>(rate_max), bytes_per_second) : bytes_per_second;
  return history.holes / holes_per_second >= std::max(long_backlog_seconds, history.bytes / rate);
}

void warn_of_no_backfill(MirrorClusters& clusters, const SelectedTopic& topic, std::string_view cause) {
  clusters.warn(fmt::format("topic {}: not backfilled, because of {}. Its holes are pipelined, which is much slower",
                            topic.name, cause));
}

Async<std::set<std::int32_t>> plan_backfill(MirrorClusters& clusters, const SelectedTopic& topic,
                                            std::vector<std::int64_t> starts, bool has_followers) {
  std::set<std::int32_t> partitions;
  if (!is_backfill_allowed(clusters.config)) co_return partitions;
  std::vector<Async<bool>> pending;
  pending.reserve(static_cast<std::size_t>(topic.partitions));
  for (std::int32_t i = 0; i < topic.partitions; ++i)
    pending.push_back(is_worth_backfill(clusters, {topic.name, i}, offset_of(starts, i)));
  const auto chosen = co_await gather(std::move(pending));
  for (const auto& [index, is_chosen] : std::views::enumerate(chosen))
    if (is_chosen) partitions.insert(static_cast<std::int32_t>(index));
  if (partitions.empty()) co_return partitions;

  const auto features = co_await clusters.destination.platform_features();
  if (!features.has_markers) partitions.clear();
  if (partitions.empty() || !has_followers) co_return partitions;
  const auto refusal = co_await reassignment_refusal(clusters.destination, topic.destination_name);
  if (refusal.empty()) co_return partitions;
  warn_of_no_backfill(clusters, topic, refusal);
  co_return std::set<std::int32_t>();
}

Async<TopicRecord::State> Backfill::advance(const TopicRecord& record, const kafka::TopicConfig& copy,
                                            kafka::SendGuard guard) {
  using enum TopicRecord::State;
  const auto replicas = record.replicas.value_or(TopicRecord::Replicas());
  auto& scheduler = clusters_.scheduler;
  if (!progress_ || progress_->copy != topic_.destination_id)
    progress_ =
        Progress{.copy = topic_.destination_id, .closed_since = scheduler.now(), .advanced_at = scheduler.now()};
  if (record.state == replicating) {
    const bool is_done = co_await replicate(replicas, copy, guard);
    if (is_done) progress_.reset();
    co_return is_done ? mirroring : replicating;
  }
  std::string obstacle = is_backfill_allowed(clusters_.config) ? "" : "it is turned off";
  if (obstacle.empty()) obstacle = co_await shrink(replicas, copy, guard);
  if (obstacle.empty() && !progress_->closed_since) {
    std::vector<Async<bool>> pending;
    pending.reserve(replicas.assignment.size());
    for (const auto& entry : replicas.assignment) pending.push_back(has_caught_up(entry.first));
    const auto caught_up = co_await gather(std::move(pending));
    if (!std::ranges::contains(caught_up, false)) co_return replicating;
  }
  if (obstacle.empty()) co_return backfilling;
  warn_of_early_end(topic_.name, obstacle);
  co_return replicating;
}

bool Backfill::is_stalled() const {
  return progress_ && progress_->copy == topic_.destination_id &&
         clusters_.scheduler.now() > progress_->advanced_at + backfill_stall_max;
}

std::set<std::int32_t> Backfill::open_partitions(const TopicRecord& record) const {
  std::set<std::int32_t> partitions;
  const bool is_open = progress_ && !progress_->closed_since && progress_->copy == topic_.destination_id;
  if (is_open && record.state == TopicRecord::State::backfilling && record.replicas)
    for (const auto& entry : record.replicas->assignment) partitions.insert(entry.first);
  return partitions;
}

// Removes the followers, or sees that they are gone. Returns why the backfill cannot go on, or empty.
Async<std::string> Backfill::shrink(const TopicRecord::Replicas& replicas, const kafka::TopicConfig& copy,
                                    kafka::SendGuard guard) {
  auto& scheduler = clusters_.scheduler;
  const auto looked_at = scheduler.now();
  const auto metadata = co_await clusters_.destination.topic(topic_.destination_name, kafka::Freshness::refreshed);
  if (metadata.id != topic_.destination_id) throw RetriableError("the destination topic was recreated");
  if (is_shrunk(replicas, metadata, copy)) {
    if (!progress_->shrunk_at) progress_->shrunk_at = scheduler.now();
    progress_->closed_since.reset();
    co_return "";
  }
  const auto is_reassigned = [&](const auto& entry) {
    const auto index = static_cast<std::size_t>(entry.first);
    return metadata.replicas.at(index).size() > 1 && metadata.replicas.at(index) != entry.second;
  };
  if (metadata.partitions() > replicas.assignment.rbegin()->first &&
      std::ranges::any_of(replicas.assignment, is_reassigned)) {
    progress_->closed_since = looked_at;
    co_return "its replicas were changed";
  }
  if (!progress_->closed_since) progress_->closed_since = looked_at;
  if (looked_at > *progress_->closed_since + shrink_patience)
    co_return progress_->shrunk_at ? "its replicas or its min.insync.replicas were changed"
                                   : "the destination does not apply its changes";
  if (progress_->shrunk_at) co_return "";
  // Another instance changes the record before it adds the followers again.
  co_await clusters_.records.refresh();
  const kafka::SendGuard is_timely = [&scheduler, guard, deadline = looked_at + shrink_validity] {
    return guard() && scheduler.now() < deadline;
  };
  try {
    co_await shrink_replicas(clusters_.destination, topic_.destination_name, replicas, metadata, copy, is_timely);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return std::string("of ") + error.what();
  }
  co_return "";
}

// A copy that has what the source had at the previous look is as near to a moving end as it gets. One that has
// stopped gets no further, and must not keep the others at one replica.
Async<bool> Backfill::has_caught_up(std::int32_t partition) {
  const TopicPartition original{topic_.name, partition}, copy{topic_.destination_name, partition};
  const auto* owned = find_owned_(original);
  if (owned != nullptr && owned->copy == topic_.destination_id &&
      (owned->state == PartitionStatus::State::stopped || owned->is_stuck))
    co_return true;
  const auto end = co_await clusters_.source.offset(original, kafka::OffsetSpec::last_stable);
  const auto copied = co_await clusters_.destination.offset(copy, kafka::OffsetSpec::high_watermark);
  const auto target = std::exchange(progress_->source_ends.try_emplace(partition, end).first->second, end);
  if (std::exchange(progress_->copy_ends[partition], copied) < copied && copied < target)
    progress_->advanced_at = clusters_.scheduler.now();
  co_return copied >= target;
}

// Two kinds of request must not arrive once the followers are being added: one that removes them, and a backfill's
// write while min.insync.replicas is above 1, because the broker would refuse its markers and take its records.
Async<bool> Backfill::replicate(const TopicRecord::Replicas& replicas, const kafka::TopicConfig& copy,
                                kafka::SendGuard guard) {
  const auto now = clusters_.scheduler.now();
  if (!progress_->replicating_since) progress_->replicating_since = now;
  const bool are_writes_safe = progress_->shrunk_at && number_of(copy, min_in_sync_key, 1) == 1;
  if (now < (are_writes_safe ? *progress_->shrunk_at : *progress_->replicating_since) + backfill_request_age_max)
    co_return false;
  const auto missing = co_await restore_replicas(clusters_.destination, topic_.destination_name, replicas, guard);
  co_return missing.empty();
}

}  // namespace proxy
