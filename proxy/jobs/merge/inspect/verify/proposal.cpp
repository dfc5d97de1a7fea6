#include "proxy/jobs/merge/inspect/verify/proposal.hpp"

#include <fmt/format.h>

namespace proxy::inspect {
namespace {

using Basis = Proposal::Basis;

// Why the last equal record may not be the copy of the last copied record. Null: it is.
const char* doubt_about_last_copy(const PartitionVerdict& verdict) {
  const auto& counts = verdict.counts;
  const auto& last = *verdict.last_copy;
  const bool is_undated = last.is_stamped && (last.is_lookalike() || last.is_other_merges());
  if (counts.by_content > 0 && (counts.out_of_order > 0 || (counts.is_last_early && last.is_by_content())))
    return "its equal records at the destination are out of order, so they may be copies of other records";
  // A tool that has crashed repeats records, and a repetition would pass for the copy of a later equal record. Another
  // site's equal records would pass for what a tool has left uncopied.
  if (verdict.is_ambiguous || (counts.has_last_twin && (is_undated || last.author == Author::client)) ||
      (last.is_other_merges() && counts.last_foreign >= 0) ||
      (is_undated && last.partition != verdict.destination.partition))
    return "its copies cannot be told from equal records";
  if (is_undated && last.is_older)
    return "its last equal record was stored at the destination before the original's timestamp, so it may be the copy "
           "of another record";
  return nullptr;
}

// An offset that loses nothing, whatever the equal records are.
std::int64_t offset_without_copies(const SurveyedPartition& partition, const PartitionVerdict& verdict) {
  const auto& counts = verdict.counts;
  const auto position = partition.position();
  if (!position) return partition.start();
  if (partition.details() == nullptr || counts.has_rival) return std::max(verdict.from, verdict.imported);
  return counts.missing > 0 ? std::min(*position, counts.first_missing) : *position;
}

Proposal without_copy(const SurveyedPartition& partition, const PartitionVerdict& verdict,
                      const CopyEvidence& evidence) {
  const auto position = partition.position();
  const auto first = position ? verdict.counts.next_missing : partition.start();
  if (first < 0) return {Basis::proof, partition.stable_end};
  const bool may_be_changed =
      evidence.has_records && verdict.counts.found == 0 && !would_copies_show(partition, evidence.topic);
  if (const auto aged_to = evidence.first_undeleted.value_or(partition.aged_to);
      !position && evidence.has_deleted && aged_to > first)
    return {Basis::guess, aged_to,
            fmt::format("it has no copy, and its records before offset {} are so old that the destination may have had "
                        "and deleted them",
                        aged_to),
            first, may_be_changed};
  if (may_be_changed)
    return {Basis::guess, position.value_or(partition.stable_end),
            "none of the destination's records is recognised as a copy from its topic, although a copier may have "
            "changed them",
            first, position.has_value()};
  return {Basis::proof, first};
}

Proposal after_last_copy(const SurveyedPartition& partition, const PartitionVerdict& verdict,
                         const CopyEvidence& evidence) {
  const auto& counts = verdict.counts;
  if (counts.next_missing < 0 && partition.stable_end < partition.end && counts.last_foreign >= 0)
    return {Basis::open_transaction};
  const auto or_end = [&](std::int64_t offset) { return offset < 0 ? partition.stable_end : offset; };
  const auto next = or_end(counts.next_missing), uncompacted = std::max(next, or_end(counts.next_unexplained));
  if (const auto* doubt = doubt_about_last_copy(verdict))
    return {Basis::guess, uncompacted, doubt, offset_without_copies(partition, verdict), true};

  // A position shows that the destination has had what it has deleted since.
  const auto last_deleted = partition.position() ? -1 : counts.last_expired;
  const bool began_late = evidence.first_undeleted && *evidence.first_undeleted <= last_deleted;
  const bool is_deleted_early = last_deleted >= partition.aged_to;
  auto safe = or_end(counts.first_missing);
  if (began_late) safe = *evidence.first_undeleted;
  if (is_deleted_early || counts.has_rival) safe = offset_without_copies(partition, verdict);
  const auto guess = [&](std::string doubt) { return Proposal{Basis::guess, uncompacted, std::move(doubt), safe}; };
  if (counts.has_gap())
    return guess(
        fmt::format("continuing after the last copy, of offset {}, would skip records that the destination "
                    "lacks, the first at offset {}",
                    counts.last_found, counts.first_missing));
  if (uncompacted > next) return guess("compaction may have removed the last copies");
  if (began_late)
    return guess(
        fmt::format("continuing after the last copy would skip the records from offset {} on, which the "
                    "destination lacks although it still has older records",
                    *evidence.first_undeleted));
  if (is_deleted_early)
    return {Basis::deletion, next,
            fmt::format("the {} records up to offset {} only count as copied, because the destination has deleted its "
                        "oldest records, and has the later copies",
                        counts.expired, last_deleted),
            safe};
  return {Basis::proof, next};
}

}  // namespace

// What a running merge has written itself says nothing about whether another tool's copies would be recognised.
std::map<std::string, TopicEvidence> evidence_by_topic(std::span<const SurveyedPartition> partitions,
                                                       std::span<const PartitionVerdict> verdicts) {
  std::map<TopicPartition, const PartitionVerdict*> compared;
  for (const auto& verdict : verdicts)
    if (verdict.failure.empty()) compared[verdict.source] = &verdict;
  std::map<std::string, TopicEvidence> all;
  for (const auto& partition : partitions) {
    auto& topic = all[partition.from.topic];
    if (const auto found = compared.find(partition.from); found != compared.end()) {
      const auto& verdict = *found->second;
      if (verdict.has_copy_before_import ||
          (partition.position() ? verdict.counts.by_content : verdict.counts.found) > 0)
        topic.has_known_copier = true;
    }
    if (const auto* details = partition.details(); details != nullptr && details->first_partitions > 0)
      topic.first_partitions = std::min(topic.first_partitions, details->first_partitions);
  }
  return all;
}

bool would_copies_show(const SurveyedPartition& partition, const TopicEvidence& topic) {
  return topic.has_known_copier || partition.from.partition >= topic.first_partitions;
}

Proposal propose_position(const SurveyedPartition& partition, const PartitionVerdict& verdict,
                          const CopyEvidence& evidence) {
  const bool has_copy = verdict.counts.last_found >= (partition.position() ? 0 : partition.start());
  return has_copy ? after_last_copy(partition, verdict, evidence) : without_copy(partition, verdict, evidence);
}

std::string choice_of_offsets(const MergeRoute& route, const Proposal& proposal) {
  return "If a copier has stored its offsets, stop it and run `mirrorpid import offsets` with the merge's file or "
         "options. " +
         choice_between(route, proposal);
}

std::string choice_between(const MergeRoute& route, const Proposal& proposal) {
  return fmt::format(
      "Otherwise stop the merge, and choose an offset. Offset {} {}, and {} loses nothing but can repeat records: {}",
      proposal.offset, proposal.can_repeat ? "can lose or repeat records" : "repeats nothing but can lose records",
      proposal.safe_offset, route.reset_command("OFFSET"));
}

std::string none_remedy(const MergeClusters& clusters) {
  return fmt::format(
      "If this source was never copied there, set {} to none: the merge then copies all records, and duplicates any "
      "that were copied",
      clusters.setting("earlier_copies"));
}

std::string earlier_copies_remedy(const MergeClusters& clusters) {
  return fmt::format(
      "If another tool has copied this source there, stop it, and run `mirrorpid import offsets` with the merge's file "
      "or options. If it has crashed or keeps no offsets, or was a merge, set {} to continue: the merge then begins "
      "after the last equal record, and so loses records if the equal ones are not their copies. {}",
      clusters.setting("earlier_copies"), none_remedy(clusters));
}

}  // namespace proxy::inspect
