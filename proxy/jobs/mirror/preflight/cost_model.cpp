#include "proxy/jobs/mirror/preflight/cost_model.hpp"

#include <algorithm>
#include <array>

namespace proxy::verification {
namespace {

// Costs that a dry run cannot measure without writing, rounded from the benchmark in docs/benchmarks.md.
constexpr double startup_seconds = 0.5, startup_round_trips = 25, seconds_per_new_partition = 0.005;
constexpr double seconds_per_request = 0.001, seeding_phases_seconds = 3;
constexpr double replication_seconds = 0.002, pipelined_run_seconds = 0.0035;
constexpr double backfilled_run_seconds = 0.0004, backfill_phases_seconds = 3, backfill_seconds_min = 6;
constexpr double bytes_per_second = 100e6, markers_per_second = 25'000, marker_runs_per_second = 6000;
constexpr double padding_per_second = 10e6, seeded_holes_per_second = 2e6;

// Sizes in the log.
constexpr double batch_header_size = 61, marker_size = 78, null_record_size = 12, compressed_null_record_size = 1.5;

// The limits of WritePlan, DestinationWriter and SourceReader.
constexpr double small_batch = 64 << 10, small_compressed_batch = 16 << 10, merged_batch = 128 << 10,
                 inline_hole_max = 1000;
constexpr double batches_in_flight = 5, fetch_size_max = 48 << 20, backfilled_runs_per_write = 256;

// Kafka's defaults for segment.bytes, log.retention.check.interval.ms and file.delete.delay.ms.
constexpr double segment_size = 1 << 30, retention_check_seconds = 300, delete_delay_seconds = 60;

// Small batches are merged, and each run of markers ends a batch.
double written_batches(const PartitionWork& work) {
  const bool is_merged = work.bytes < work.batches * (work.is_compressed ? small_compressed_batch : small_batch);
  const auto batches = is_merged ? std::max(1.0, work.bytes / merged_batch) : work.batches;
  return std::max(batches, work.marker_runs);
}

double record_bytes(const PartitionWork& work) {
  return work.bytes + (written_batches(work) - work.batches) * batch_header_size;
}

double seed_bytes(const PartitionWork& work) {
  const bool is_compressed = work.is_compressed || work.seeded_holes > work.seeded_runs * inline_hole_max;
  return work.seeded_holes * (is_compressed ? compressed_null_record_size : null_record_size);
}

// The destination's work, which adds up over the partitions even where they share requests.
double broker_seconds(const PartitionWork& work) {
  return (record_bytes(work) + seed_bytes(work)) / bytes_per_second + work.markers / markers_per_second +
         work.marker_runs / marker_runs_per_second + work.padding / padding_per_second;
}

// A write that waits for the replicas. Followers are taken to be as far from the leader as the mirror is.
double write_seconds(const PartitionWork& work, const CopyConditions& conditions) {
  const auto request = conditions.destination_round_trip + seconds_per_request;
  return work.has_followers ? request + conditions.destination_round_trip + replication_seconds : request;
}

double replicated_runs_per_second(const PartitionWork& work, const CopyConditions& conditions) {
  return 1 / (2 * write_seconds(work, conditions));
}

double pipelined_runs_per_second(const PartitionWork& work, const CopyConditions& conditions) {
  const auto write = write_seconds(work, conditions);
  // After each second of pipelining, one run takes the other path.
  const auto pipelined = std::max(0.0, 1 - write) / (conditions.destination_round_trip + pipelined_run_seconds);
  return std::max(replicated_runs_per_second(work, conditions), (pipelined + 1) / (1 + write));
}

// The most runs of markers that one partition fills in a second. HolePace pipelines only where that is needed.
double runs_per_second(const PartitionWork& work, const CopyConditions& conditions) {
  const auto replicated = replicated_runs_per_second(work, conditions);
  if (!conditions.may_pipeline || work.new_runs_per_second <= replicated * pipelining_load) return replicated;
  return pipelined_runs_per_second(work, conditions);
}

// The same while the partition has its backlog.
double backlog_runs_per_second(const PartitionWork& work, const CopyConditions& conditions) {
  const auto path = backlog_path(work, conditions);
  if (path == BacklogPath::backfill)
    return 1 / (backfilled_run_seconds + 2 * conditions.destination_round_trip / backfilled_runs_per_write);
  return path == BacklogPath::pipelined ? pipelined_runs_per_second(work, conditions)
                                        : runs_per_second(work, conditions);
}

// The round trips that a partition waits for in sequence, and that other partitions share.
double waiting_seconds(const PartitionWork& work, const CopyConditions& conditions) {
  // A run waits for the batch before it and for its markers. After several markers the log end is checked as well.
  const auto long_runs = std::clamp(work.markers - work.marker_runs, 0.0, work.marker_runs);
  const auto pipelined = written_batches(work) - work.marker_runs + seed_bytes(work) / merged_batch;
  const auto writes = 2 * work.marker_runs + long_runs + pipelined / batches_in_flight;
  const auto fetches = (work.bytes + work.skipped_bytes) / fetch_size_max;
  const auto spare_runs = backlog_runs_per_second(work, conditions) - work.new_runs_per_second;
  const bool is_paced = work.new_runs_per_second > 0 || backlog_path(work, conditions) != BacklogPath::replicated;
  const auto writing = is_paced && spare_runs > 0 ? work.marker_runs / spare_runs +
                                                        pipelined / batches_in_flight * write_seconds(work, conditions)
                                                  : writes * write_seconds(work, conditions);
  return std::max(writing, fetches * conditions.source_round_trip);
}

double fetch_seconds(double bytes, const CopyConditions& conditions) {
  auto seconds = bytes / (conditions.memory_max / 4) * conditions.source_round_trip;
  if (conditions.link_rate > 0) seconds += bytes / conditions.link_rate;
  return conditions.rate_max > 0 ? std::max(seconds, bytes / conditions.rate_max) : seconds;
}

}  // namespace

BacklogPath backlog_path(const PartitionWork& work, const CopyConditions& conditions) {
  if (work.is_backfilled) return BacklogPath::backfill;
  const bool is_long = work.marker_runs > replicated_runs_per_second(work, conditions) * long_backlog_seconds;
  return conditions.may_pipeline && is_long && !work.has_gaps ? BacklogPath::pipelined : BacklogPath::replicated;
}

const char* name_of(BacklogPath path) {
  constexpr std::array names{"replicated", "pipelined", "backfill"};
  return names.at(static_cast<std::size_t>(path));
}

std::vector<HoleRates> hole_rates(std::span<const PartitionWork> partitions, const CopyConditions& conditions) {
  double total = 0;
  for (const auto& work : partitions) total += work.new_runs_per_second;
  std::vector<HoleRates> all;
  all.reserve(partitions.size());
  for (const auto& work : partitions) {
    auto allowed = runs_per_second(work, conditions);
    if (work.new_runs_per_second > 0)
      allowed = std::min(allowed, marker_runs_per_second * work.new_runs_per_second / total);
    all.push_back({work.new_runs_per_second, allowed, work.new_runs_per_second > allowed, conditions.may_pipeline});
  }
  return all;
}

double copy_seconds(std::span<const PartitionWork> partitions, const CopyConditions& conditions) {
  auto startup =
      startup_seconds + startup_round_trips * (conditions.source_round_trip + conditions.destination_round_trip);
  double fetched = 0, writing = 0, waiting = 0, cleaning = 0, replicating = 0;
  for (const auto& work : partitions) {
    if (work.is_new) startup += seconds_per_new_partition;
    fetched += work.bytes + work.skipped_bytes;
    writing += broker_seconds(work);
    waiting = std::max(waiting, waiting_seconds(work, conditions));
    if (work.is_backfilled) replicating += (record_bytes(work) + work.markers * marker_size) / bytes_per_second;
    if (work.seeded_holes > 0) cleaning += work.seeded_holes / seeded_holes_per_second + work.bytes / bytes_per_second;
  }
  if (cleaning > 0) cleaning += seeding_phases_seconds + conditions.cleaner_backoff / 2;
  if (replicating > 0) {
    replicating += backfill_phases_seconds;
    waiting = std::max(waiting, backfill_seconds_min);
  }
  return startup + std::max({fetch_seconds(fetched, conditions), writing, waiting}) + std::max(cleaning, replicating);
}

double peak_disk_bytes(std::span<const PartitionWork> partitions) {
  double written = 0, closed_padding = 0, cleaned = 0;
  for (const auto& work : partitions) {
    const auto padding = work.padding * compressed_null_record_size;
    written += record_bytes(work) + seed_bytes(work) + work.markers * marker_size + std::min(padding, segment_size);
    closed_padding += std::max(0.0, padding - segment_size);
    if (work.seeded_holes > 0) cleaned += record_bytes(work);
  }
  // Closed segments of padding, and segments that the cleaner has rewritten, stay on disk for a limited time.
  constexpr auto closed_padding_max =
      (retention_check_seconds + delete_delay_seconds) * padding_per_second * compressed_null_record_size;
  return written + std::min(closed_padding, closed_padding_max) +
         std::min(cleaned, delete_delay_seconds * bytes_per_second);
}

}  // namespace proxy::verification
