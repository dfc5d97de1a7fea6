#include "proxy/jobs/mirror/preflight/estimate.hpp"

#include <list>
#include <ranges>

#include "proxy/jobs/copy/reading/concurrency.hpp"
#include "proxy/jobs/mirror/preflight/sampling.hpp"
#include "proxy/jobs/mirror/sync/backfill.hpp"
#include "proxy/jobs/mirror/sync/first_copy.hpp"
#include "proxy/jobs/mirror/sync/late_start.hpp"

namespace proxy::verification {
namespace {

using namespace std::chrono_literals;
using kafka::OffsetSpec;
using Warnings = std::vector<std::string>;

struct PartitionPlan {
  SourceRange range;  // what remains to be copied
  std::int64_t log_start = 0;
  std::int64_t copy_start = 0, copied = 0;  // the bounds of the destination's log
  PartitionWork work = {};
  std::int64_t source_end = 0;  // the high watermark at `measured_at`
  Scheduler::Time measured_at = {};
};

struct TopicPlan {
  bool is_compacted = false;
  bool is_seeded = false;
  std::vector<std::int64_t> start_offsets;
  std::vector<PartitionPlan> partitions;
  Warnings warnings;
};

// Finds out what the mirror would write.
struct Planner {
  MirrorClusters& clusters;
  std::size_t partition_count;
  Abilities abilities;
  Semaphore sampling{clusters.scheduler, 512};  // partitions

  Async<PartitionWork> sample(SourceRange range, Warnings& warnings) {
    const auto permit = co_await sampling.acquire(1);
    try {
      co_return co_await sample_work(clusters.source, range, partition_count);
    } catch (const kafka::Error& error) {
      if (!error.is_retriable()) throw;
      warnings.push_back(unreadable(range, error));
    } catch (const std::runtime_error& error) {
      warnings.push_back(unreadable(range, error));
    }
    co_return PartitionWork();
  }

  static std::string unreadable(const SourceRange& range, const std::exception& error) {
    return to_string(range.partition) + " cannot be read, so the estimate leaves out its records: " + error.what();
  }

  Async<PartitionPlan> plan_partition(const SelectedTopic& topic, std::int32_t partition, TopicPlan& parent) {
    PartitionPlan plan{{{topic.name, partition}, parent.is_compacted}};
    const auto copy = clusters.at_destination(plan.range.partition);
    const bool is_new = partition >= topic.destination_partitions;
    plan.log_start = co_await clusters.source.offset(plan.range.partition, OffsetSpec::log_start);
    plan.log_start = std::max(plan.log_start, offset_of(parent.start_offsets, partition));
    auto source_end = clusters.source.offset(plan.range.partition, OffsetSpec::high_watermark);
    const auto end = co_await clusters.source.offset(plan.range.partition, OffsetSpec::last_stable);
    plan.source_end = co_await source_end;
    plan.measured_at = clusters.scheduler.now();
    if (!is_new) plan.copied = co_await clusters.destination.offset(copy, OffsetSpec::high_watermark);
    if (plan.copied > 0) plan.copy_start = co_await clusters.destination.offset(copy, OffsetSpec::log_start);
    plan.range.from = std::max(plan.log_start, plan.copied);
    plan.range.to = std::max(plan.range.from, end);
    plan.work = co_await sample(plan.range, parent.warnings);
    plan.work.is_new = is_new;
    plan.work.has_followers = replicas_of(topic) > 1;
    co_return plan;
  }

  std::int64_t replicas_of(const SelectedTopic& topic) const {
    const auto& destination = clusters.destination.metadata();
    if (const auto& copy = destination.topic(topic.destination_name); copy.partitions() > 0)
      return replication_factor_of(copy);
    return std::min<std::int64_t>(clusters.config.replication_factor.value_or(INT16_MAX),
                                  std::ssize(destination.brokers));
  }

  // Watches a partition that is being written to. The rate is the high watermark's, and the share of holes is that of
  // the newest stable offsets, because one long transaction keeps the last stable offset from moving.
  Async<> measure_new_holes(PartitionPlan& plan, Scheduler::Time begin, Warnings& warnings) {
    std::int64_t end = 0;
    for (const auto duration : {250ms, 3000ms}) {
      co_await clusters.scheduler.sleep_until(begin + duration);
      end = co_await clusters.source.offset(plan.range.partition, OffsetSpec::high_watermark);
      if (end <= plan.source_end) co_return;
    }
    const auto seconds = std::chrono::duration<double>(clusters.scheduler.now() - plan.measured_at).count();
    auto added = plan.range;
    const auto start = co_await clusters.source.offset(plan.range.partition, OffsetSpec::log_start);
    added.to = co_await clusters.source.offset(plan.range.partition, OffsetSpec::last_stable);
    added.from = std::max(start, added.to - (end - plan.source_end));
    if (added.to <= added.from) co_return;
    const auto work = co_await sample(added, warnings);
    plan.work.new_runs_per_second = work.marker_runs / static_cast<double>(added.to - added.from) *
                                    static_cast<double>(end - plan.source_end) / seconds;
  }

  // Only the holes after a partition's seed end remain markers.
  Async<> apply_seeding(const SelectedTopic& topic, TopicPlan& plan) {
    const auto ends = co_await plan_seeding(clusters, topic, kafka::AdminMode::validate_only);
    plan.is_seeded = !ends.empty();
    std::vector<Async<PartitionWork>> pending;
    for (std::size_t i = 0; i < ends.size(); ++i) {
      auto rest = plan.partitions[i].range;
      if (ends[i] > rest.from) rest.from = ends[i] + 1;
      pending.push_back(sample(rest, plan.warnings));
    }
    const auto rests = co_await gather(std::move(pending));
    for (std::size_t i = 0; i < rests.size(); ++i) {
      auto& work = plan.partitions[i].work;
      work.seeded_holes = std::max(0.0, work.markers - rests[i].markers);
      work.seeded_runs = std::max(0.0, work.marker_runs - rests[i].marker_runs);
      work.markers = rests[i].markers;
      work.marker_runs = rests[i].marker_runs;
    }
  }

  // A copy that has begun goes on as its record says.
  Async<> apply_backfill(const SelectedTopic& topic, TopicPlan& plan, bool is_empty) {
    const auto record = record_about(clusters.records.all(), topic.destination_name, topic.destination_id);
    std::set<std::int32_t> chosen;
    if (record && record->replicas && record->state != TopicRecord::State::replicating) {
      for (const auto& entry : record->replicas->assignment) chosen.insert(entry.first);
    } else if (!record && is_empty && abilities.has_backfill && !plan.is_seeded) {
      std::vector<std::int64_t> starts;
      starts.reserve(plan.partitions.size());
      for (const auto& one : plan.partitions) starts.push_back(one.range.from);
      chosen = co_await plan_backfill(clusters, topic, starts, replicas_of(topic) > 1);
    }
    for (auto& one : plan.partitions) one.work.is_backfilled = chosen.contains(one.range.partition.partition);
  }

  // Padding would reach a subscribed group, and cannot be deleted behind records. Markers take its place there.
  Async<> advance_to_log_starts(const SelectedTopic& topic, TopicPlan& plan) {
    if (std::ranges::none_of(plan.partitions, [](const auto& one) { return one.copied < one.log_start; })) co_return;
    const auto subscribers = co_await clusters.subscribers_of(topic.destination_name);
    const bool has_padding = abilities.has_padding && (!plan.is_compacted || abilities.has_policy_changes);
    const bool gets_emptied = !plan.is_compacted && clusters.config.follow_log_start.value_or(true);
    for (auto& one : plan.partitions) {
      const bool can_pad =
          has_padding && subscribers != Subscribers::some && (gets_emptied || one.copy_start >= one.copied);
      (can_pad ? one.work.padding : one.work.markers) += static_cast<double>(one.range.from - one.copied);
    }
  }

  Async<TopicPlan> plan_topic(const SelectedTopic& topic) {
    TopicPlan plan;
    try {
      const auto original = co_await clusters.source.describe_config(topic.name);
      plan.is_compacted = is_compacted(original);
    } catch (const kafka::Error& error) {
      plan.warnings.push_back(std::string("the estimate assumes no compaction: ") + error.what());
    }
    if (!plan.is_compacted) plan.start_offsets = co_await expected_start_offsets(clusters, topic);
    std::vector<Async<PartitionPlan>> pending;
    pending.reserve(static_cast<std::size_t>(topic.partitions));
    for (std::int32_t i = 0; i < topic.partitions; ++i) pending.push_back(plan_partition(topic, i, plan));
    plan.partitions = co_await gather(std::move(pending));
    const bool is_empty = std::ranges::all_of(plan.partitions, [](const auto& one) { return one.copied == 0; });
    const bool has_holes = std::ranges::any_of(plan.partitions, [](const auto& one) { return one.work.markers > 0; });
    if (abilities.has_seeding && plan.is_compacted && is_empty && has_holes) co_await apply_seeding(topic, plan);
    if (has_holes) co_await apply_backfill(topic, plan, is_empty);
    co_await advance_to_log_starts(topic, plan);
    co_return plan;
  }
};

Async<double> cleaner_backoff(kafka::Client& destination, double otherwise) {
  try {
    const auto config = co_await destination.describe_broker_config(destination.metadata().controller);
    const auto milliseconds = number_of(config, "log.cleaner.backoff.ms", -1);
    co_return milliseconds < 0 ? otherwise : static_cast<double>(milliseconds) / 1000;
  } catch (const kafka::Error&) {
    co_return otherwise;
  }
}

// Must run after sampling, whose requests would delay the timed ones.
Async<CopyConditions> measure_conditions(MirrorClusters& clusters, const std::vector<PartitionPlan>& partitions) {
  CopyConditions conditions{.rate_max = static_cast<double>(clusters.config.rate_max),
                            .memory_max = static_cast<double>(clusters.config.memory_max),
                            .may_pipeline = clusters.config.pipelining};
  if (partitions.empty()) co_return conditions;
  const auto largest = std::ranges::max(partitions, {}, [](const auto& one) { return one.work.bytes; });
  const auto copy = clusters.at_destination(largest.range.partition);
  conditions.source_round_trip = co_await measure_round_trip(clusters.source, largest.range.partition.topic);
  conditions.destination_round_trip = co_await measure_round_trip(clusters.destination, copy.topic);
  constexpr double measurable_bytes = 4 << 20;
  if (largest.work.bytes >= measurable_bytes)
    conditions.link_rate = co_await measure_link_rate(clusters.source, largest.range, conditions.source_round_trip);
  if (std::ranges::any_of(partitions, [](const auto& one) { return one.work.seeded_holes > 0; }))
    conditions.cleaner_backoff = co_await cleaner_backoff(clusters.destination, conditions.cleaner_backoff);
  co_return conditions;
}

std::vector<PartitionWork> work_of(const std::vector<PartitionPlan>& partitions) {
  return partitions | std::views::transform(&PartitionPlan::work) | std::ranges::to<std::vector>();
}

Estimate summarize(const std::vector<PartitionPlan>& partitions, const CopyConditions& conditions) {
  Estimate estimate;
  for (const auto& partition : partitions) {
    estimate.offsets += partition.range.to - partition.range.from;
    estimate.markers += partition.work.markers;
    estimate.log_start = std::max(estimate.log_start, partition.log_start);
  }
  const auto work = work_of(partitions);
  estimate.seconds = copy_seconds(work, conditions);
  estimate.disk_bytes = peak_disk_bytes(work);
  return estimate;
}

}  // namespace

Async<Estimates> estimate_topics(const config::Mirror& config, kafka::Client& source, kafka::Client& destination,
                                 const std::vector<SelectedTopic>& topics, Extent extent, Abilities abilities) {
  MirrorClusters clusters(config, source, destination, [] { return std::optional<std::uint64_t>(); });
  if (destination.metadata().topics.contains(records_topic_name)) co_await clusters.records.refresh();
  std::size_t partition_count = 0;
  for (const auto& topic : topics) partition_count += static_cast<std::size_t>(topic.partitions);
  Planner planner{clusters, partition_count, abilities};
  JobPool<TopicPlan> jobs(clusters.scheduler, topics.size(),
                          [&](std::size_t i) { return planner.plan_topic(topics[i]); });
  std::vector<TopicPlan> plans(topics.size());
  for (std::size_t i = 0; i < topics.size(); ++i) plans[i] = co_await jobs.result(i);
  std::list<Async<>> watching;
  const auto begin = clusters.scheduler.now();  // one for all partitions, so that they share requests
  if (extent == Extent::new_records_too)
    for (auto& plan : plans)
      for (auto& partition : plan.partitions)
        watching.push_back(planner.measure_new_holes(partition, begin, plan.warnings));
  for (auto& one : watching) co_await one;
  std::vector<PartitionPlan> all;
  for (const auto& plan : plans) all.append_range(plan.partitions);
  const auto conditions = co_await measure_conditions(clusters, all);
  Estimates estimates{{}, summarize(all, conditions)};
  const auto rates = hole_rates(work_of(all), conditions);
  auto holes = rates.begin();
  for (const auto& plan : plans) {
    TopicEstimate topic{summarize(plan.partitions, conditions), plan.is_seeded, plan.warnings};
    for (const auto& one : plan.partitions) topic.backlog = std::max(topic.backlog, backlog_path(one.work, conditions));
    for (std::int32_t index = 0; index < std::ssize(plan.partitions); ++index, ++holes) {
      if (holes->source > 0) topic.holes[index] = *holes;
      if (holes->falls_behind) topic.seconds = estimates.total.seconds = std::nullopt;
    }
    estimates.topics.push_back(std::move(topic));
  }
  co_return estimates;
}

}  // namespace proxy::verification
