#pragma once
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/reading/seen_ends.hpp"
#include "proxy/jobs/copy/reading/write.hpp"

namespace proxy {

// Turns a replicator's events into its status and its log lines.
class PartitionProgress {
 public:
  explicit PartitionProgress(const PartitionLink& link);

  const PartitionStatus& status() const { return status_; }
  // How long the current run of errors has lasted.
  Scheduler::Duration failing_for() const;
  Scheduler::Duration source_end_age() const;

  void recovered(std::int64_t position, const Tail& tail);
  void saw_source_end(std::int64_t high_watermark);
  void lost_source_end();
  void fetched(const kafka::Fetched& response);
  void saw_waiting_batch(std::int64_t timestamp);
  void sending(const Write& write);
  void written(const Write& write);
  void measured(const std::optional<HoleRates>& rates);
  void advanced(std::int64_t position);
  // A merge goes back, because one of its logs was truncated.
  void rewound(std::int64_t position);

  void forget_position() { status_.position = -1; }
  // The source begins at `source_start`, after the position.
  void source_deleted_up_to(std::int64_t source_start);
  // Call it before that if the application has purged the records after processing them, which is no loss.
  void application_purged_up_to(std::int64_t source_start) { expired_to_ = std::max(expired_to_, source_start); }
  // The next deletion at the source removes padding and loses no records.
  void expect_padding_deletion() { is_padding_next_ = true; }
  // Whether a gap that compaction has left could have had a tombstone that concerns the copy.
  bool is_too_late_for_tombstones() const;
  void set_held(bool is_held) { status_.is_held = is_held; }
  // `remedy` ends the warning that tombstones may have been missed.
  // Returns whether it has warned.
  bool met_compaction_gap(std::string_view remedy);
  // When the copy last had every tombstone, unless it has warned since. A merge keeps that in its commit.
  std::optional<std::int64_t> tombstones_complete_at() const { return tombstones_complete_at_; }
  void had_all_tombstones_at(std::int64_t timestamp) { tombstones_complete_at_ = timestamp; }

  // Most errors end within seconds, so only lasting ones are reported.
  void retrying(const std::string& reason);
  void blocked(const std::string& reason);
  void stuck(const std::string& reason);
  // The same for a finding, whose code the log line gets.
  void stuck(const std::string& reason, const FindingType& type);
  void stopped(const std::string& reason, std::string remedy = {});
  void diverged(const std::string& reason, std::string remedy);
  void warn(std::string_view message, std::int64_t offsets) const;

 private:
  void succeeded();
  void note_awaited_transaction();

  const PartitionLink& link_;
  PartitionStatus status_;
  std::optional<Scheduler::Time> failing_since_;
  Scheduler::Time source_end_seen_at_;
  SeenEnds seen_ends_;
  bool has_record_timestamp_ = false;      // whether `reached_timestamp` is a record's
  std::int64_t expired_to_ = 0;            // deleted offsets before this one are counted
  std::int64_t awaited_transaction_ = -1;  // the first offset of the last one that the copy has waited for
  bool is_padding_next_ = false;
  Scheduler::Time next_pace_warning_ = Scheduler::Time::min();
  // When the copy last had every tombstone that concerns it. Empty once the risk of a missed one is reported.
  std::optional<std::int64_t> tombstones_complete_at_;
};

}  // namespace proxy
