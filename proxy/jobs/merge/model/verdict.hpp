#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// The findings that a running merge and the commands both derive, so that `--once`, `status`, the metrics and the
// page agree. A merge is in order if none of its findings is a problem.
namespace proxy {

// For how long a partition may fail before that is a problem. A broker's failover takes less.
inline constexpr std::chrono::seconds stall_limit{30};

// When a finding about an event of now is no longer reported. It is rounded, so that one that recurs does not change
// the stored position each time.
std::int64_t reported_until(std::int64_t now);

// How often a partition's owner stores its position at the destination.
inline constexpr std::chrono::seconds checkpoint_interval{5};

// Whether `--once` fails for it. Merging a fenced topic to its end is a step of a move, and `--once` is only for the
// records before an open transaction.
inline bool fails_once(const Finding& finding) {
  return finding.severity == Severity::problem && !finding.is(merge_found::source_fenced) &&
         !finding.is(merge_found::open_transaction);
}

// Such a problem is about the past, and stops nothing.
inline bool is_loss(const Finding& finding) {
  return finding.severity == Severity::problem &&
         (finding.is(merge_found::records_deleted) || finding.is(merge_found::destination_truncated) ||
          finding.is(merge_found::missed_tombstones));
}

// Whether such a problem keeps records from being merged.
inline bool stops_records(const Finding& finding) {
  return finding.severity == Severity::problem && !is_loss(finding) && !finding.is(merge_found::keeps_other_records);
}

// It becomes a problem when the oldest waiting record has used up half of the source's retention.ms.
Finding paused_topic(const std::string& topic, RetentionLimits retention, std::chrono::milliseconds behind);

// Adds what the source has deleted between a position and its log start.
Loss with_deletion(const MergeRoute& route, Loss loss, std::int64_t position, std::int64_t log_start);
// Nothing: no loss is reported now. It can be accepted only once the group's commit has it.
std::optional<Finding> source_deletion(const MergeRoute& route, const Loss& loss, bool is_committed = true);

// The stored backlog, or a later one that this instance has seen.
std::optional<Backlog> last_backlog(const MergeClusters& clusters, const TopicPartition& partition,
                                    const StoredPosition& stored);
// What is lost if the position's source topic was deleted. Empty once that is no longer reported.
Loss loss_with_topic(const MergeClusters& clusters, const TopicPartition& partition, const StoredPosition& stored);
// The same for a partition without a position, if its topic has replaced another one of that name.
Loss loss_with_predecessor(const MergeRoute& route);
std::string deleted_topic_text(std::int64_t lost_offsets);
// A warning, because nothing tells whether the topic had got records. The time is in milliseconds since 1970.
Finding deletion_during_outage(const FindingType& type, std::int64_t unread_since);

// Whether Kafka Streams gives such names to topics whose records it deletes once it has processed them.
bool is_repartition_topic(std::string_view name);

// Nothing while its age is ordinary.
std::optional<Finding> long_transaction(const MergeRoute& route, const OpenTransaction& open);

// See Passage::withheld.
std::optional<Finding> withheld_records(const MergeRoute& route, std::uint64_t count);

inline constexpr const char* tombstone_remedy =
    "Compare the keys of both topics, and write tombstones for those that the source lacks";
// For a gap that compaction has left in records which have waited for longer than delete.retention.ms.
Finding missed_tombstones(const MergeRoute& route);
// A stored finding, which the operator may have accepted since.
Finding with_acceptance(const MergeRoute& route, const Finding& stored);
Finding source_truncation(std::int64_t offsets);
// For a truncation of the destination that the merge cannot repair in full: the log has lost even the oldest mark.
Finding unrepaired_truncation(const MergeRoute& route);

// Without a reason, it is for a command that sees only the commits.
Finding stall(const std::string& reason = {});
std::optional<Finding> unmatched_topics(const Selection& selection);
std::optional<Finding> unmatched_pauses(const MergeClusters& clusters);
// What to do about two sources with one id.
std::string source_id_remedy(const MergeClusters& clusters);

}  // namespace proxy
