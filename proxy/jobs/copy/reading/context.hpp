#pragma once
#include "config/types/copy.hpp"
#include "mapping/producer_id.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/scheduler.hpp"
#include "proxy/jobs/copy/model/seed_phase.hpp"
#include "proxy/jobs/copy/model/status.hpp"
#include "proxy/jobs/copy/reading/logs.hpp"

namespace proxy {

// A list of offsets by partition omits its trailing zeros.
inline std::int64_t offset_of(const std::vector<std::int64_t>& offsets, std::int32_t partition) {
  const auto index = static_cast<std::size_t>(partition);
  return index < offsets.size() ? offsets[index] : 0;
}

inline std::vector<std::int64_t> later_offsets(std::vector<std::int64_t> one, const std::vector<std::int64_t>& other) {
  one.resize(std::max(one.size(), other.size()));
  for (std::size_t i = 0; i < other.size(); ++i) one[i] = std::max(one[i], other[i]);
  while (!one.empty() && one.back() == 0) one.pop_back();
  return one;
}

// Where and when applications moved from a topic to its copy.
struct Cutover {
  std::vector<std::int64_t> offsets = {};  // by partition; below them the two logs have the same records
  std::int64_t timestamp = 0;

  bool operator==(const Cutover&) const = default;
};

// What can explain that a copy lacks records which its source has.
struct RetentionRules {
  std::int64_t retention_ms = -1;     // of the source; negative: unlimited
  std::int64_t retention_bytes = -1;  // likewise
  // By partition, the offset from which the copy has had no retention of its own. Empty: it still has.
  std::optional<std::vector<std::int64_t>> retained_from = {};
  std::vector<std::int64_t> start_offsets = {};  // by partition, where a copy began that left out the history

  // Only before this offset can a record have expired in the copy.
  std::int64_t expirable_end(std::int32_t partition) const {
    return retained_from ? offset_of(*retained_from, partition) : INT64_MAX;
  }
  // A record without a timestamp has no known age.
  bool is_past_retention(std::int64_t timestamp, std::int64_t now) const {
    return retention_ms >= 0 && timestamp >= 0 && now - timestamp >= retention_ms;
  }
  bool operator==(const RetentionRules&) const = default;
};

// What the topic task tells the replicators of one topic. It updates the object in place, and creates a new one for a
// recreated destination topic.
struct TopicSettings {
  mapping::TopicId source_id = {};  // zero if the source has no topic ids
  mapping::TopicId destination_id = {};
  bool is_adopted = false;  // the copy began without a topic record
  bool follows_log_start = false;
  // By partition, the offset at which the copy began. Offsets below it are not lost records.
  std::vector<std::int64_t> initial_offsets = {};
  std::vector<std::int64_t> history_ends = {};  // see TopicRecord
  bool is_source_compacted = false;
  bool is_destination_compacted = false;
  bool has_share_group = false;             // at either cluster, so batches are not joined
  bool may_be_emptied = false;              // to catch up with the source's log start
  bool may_have_connector_offsets = false;  // of Kafka Connect, which must not arrive before the connectors' output
  std::int64_t delete_retention_ms = 0;     // of the source
  std::size_t batch_size_max = 1 << 20;     // of the destination
  std::string write_block = {};             // why nothing may be written now
  RetentionRules retention = {};
  std::chrono::milliseconds log_start_delay = {};
  // Set by a replicator whose write was refused. The topic task then checks the settings at once, which clears it.
  mutable bool is_doubted = false;
  bool allows_deletion = true;  // brokers refuse DeleteRecords without the delete policy
  SeedPhase seed_phase = SeedPhase::none;
  std::vector<std::int64_t> seed_ends = {};  // by partition, the last hole of the source; 0: none
  Cutover reversed_at = {};  // the destination was the source up to there, so applications wrote that part
  std::set<std::int32_t> backfilled = {};          // the partitions that have one replica for a backfill
  std::vector<std::int64_t> upstream_starts = {};  // see TopicRecord
  bool has_other_records = false;                  // at the last check, in a topic that never was a copy
  bool existed_before = false;                     // see TopicRecord
  bool refuses_merged_batches = false;             // they are other sites': see belongs_to_others()
  std::int64_t complete_at = 0;                    // a time at which the copy lacked no tombstone; 0: none is known

  std::int64_t initial_offset(std::int32_t partition) const { return offset_of(initial_offsets, partition); }
  // Where the copy is to begin while its source begins at `source_start`.
  std::int64_t first_offset(std::int32_t partition, std::int64_t source_start) const {
    return std::max(source_start, offset_of(retention.start_offsets, partition));
  }
  // The guard before every deletion of a copy's records, while its source begins at `source_start`. A source that began
  // later has not deleted the history. That goes with the first later record that it does delete.
  bool may_delete_before(std::int32_t partition, std::int64_t source_start) const {
    return follows_log_start && source_start > offset_of(history_ends, partition);
  }
  // Whether the guard or the operator may have kept records in the copy that the source lacks.
  bool may_have_last_records() const {
    return !history_ends.empty() || !follows_log_start || log_start_delay.count() > 0;
  }
  // Without retention, records go only when an application has processed them, as in a repartition topic of Streams.
  bool is_purged_by_applications() const {
    return retention.retention_ms < 0 && retention.retention_bytes < 0 && !is_source_compacted;
  }
  // How many offsets a copy that follows the log start still has before its source's.
  std::int64_t held_offsets(std::int32_t partition, std::int64_t source_start, std::int64_t copy_start,
                            std::int64_t copy_end) const {
    const auto count = std::min(source_start, copy_end) - std::max(copy_start, initial_offset(partition));
    return follows_log_start ? std::max<std::int64_t>(count, 0) : 0;
  }
  // The offset at which a partition waits for the next phase of seeding.
  std::int64_t write_limit(std::int32_t partition) const {
    if (seed_phase == SeedPhase::none || seed_phase == SeedPhase::cleaning) return INT64_MAX;
    const auto seed_end = offset_of(seed_ends, partition);
    if (seed_end <= initial_offset(partition)) return initial_offset(partition);
    return seed_phase == SeedPhase::writing ? seed_end : seed_end + 1;
  }
};

// A partition whose destination log is known to be a copy up to `position`.
struct CopiedPartition {
  std::int64_t position;
  std::shared_ptr<const TopicSettings> settings;
  std::int64_t source_start = -1;  // the source's log start offset, if a recent fetch has shown it
};
using CopiedPartitions = std::map<TopicPartition, CopiedPartition>;  // by source name

// What the replicators of one instance share.
struct ReplicationContext {
  Scheduler& scheduler;
  mapping::Region region;  // of the source
  Semaphore& comparisons;  // bytes; limits the memory of concurrent recoveries
  // The lease's era while the instance may write. The era changes when the lease has lapsed.
  std::function<std::optional<std::uint64_t>()> lease;
  std::function<std::uint32_t()> random;
  std::function<void(log::Level, std::string_view, log::Fields)> log;
  bool may_pipeline = true;                              // see DestinationWriter
  config::Origin origin = config::Origin::command_line;  // of the mirror, for remedies
  // Ends when a copy may be emptied whose source is purged by applications. May be empty.
  std::function<Async<>()> before_emptying = {};
  // Whether the application that owns a source partition has processed it up to an offset. May be empty.
  std::function<Async<bool>(TopicPartition, std::int64_t)> was_processed = {};
  // Ends when the records that the source has now in the other topics have arrived. May be empty.
  std::function<Async<>()> before_connector_offsets = {};
  // Records that the copy of this source topic may lack tombstones. May be empty.
  std::function<Async<>(const std::string&)> before_missing_tombstones = {};
  // Whether the path to the leader of this source topic's copy is safe for pipelining. May be empty.
  std::function<Async<bool>(const std::string&, kafka::Leader)> allows_pipelining = {};
  // Limits the padding records in flight, and with that their memory and their share of the brokers.
  mutable Semaphore padding{scheduler, 2'000'000};
};

// One partition at both clusters.
struct PartitionLink {
  const ReplicationContext& context;
  TopicPartition name;  // at the source
  std::shared_ptr<const TopicSettings> settings;
  std::unique_ptr<SourceLog> source;
  std::unique_ptr<DestinationLog> destination;
};

// The source's log had leader epoch `epoch` up to at least `offset`.
struct EpochMark {
  std::int32_t epoch = -1;
  std::int64_t offset = -1;
};

// Identifies a source batch, and with it the topic where Fetch has no topic ids.
struct BatchFingerprint {
  std::int64_t last_offset;
  std::uint32_t crc;

  bool operator==(const BatchFingerprint&) const = default;
};

}  // namespace proxy
