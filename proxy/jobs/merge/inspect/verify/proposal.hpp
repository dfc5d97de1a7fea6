#pragma once
#include "proxy/jobs/merge/inspect/survey/survey.hpp"
#include "proxy/jobs/merge/inspect/verify/partition_verdict.hpp"

// Where a partition should continue, judging by the records of the destination. `continue` and `verify` both ask this.
// No I/O.
namespace proxy::inspect {

// What the partitions of one source topic tell about each other.
struct TopicEvidence {
  bool has_known_copier = false;              // one has a recognised copy, so a copier would have shown
  std::int32_t first_partitions = INT32_MAX;  // later ones were added after the merge had begun
};
// By source topic. A partition without a verdict was not compared.
std::map<std::string, TopicEvidence> evidence_by_topic(std::span<const SurveyedPartition> partitions,
                                                       std::span<const PartitionVerdict> verdicts);

// What is known beside a partition's own comparison.
struct CopyEvidence {
  TopicEvidence topic = {};
  bool has_records = false;  // the destination's topic
  bool has_deleted = false;  // the destination's partition has deleted its oldest records
  // The source's first offset whose copy the destination cannot have deleted, because it has kept older records.
  std::optional<std::int64_t> first_undeleted = {};
};

struct Proposal {
  enum class Basis {
    proof,
    deletion,          // the first copies are absent, and the destination has deleted as many records
    open_transaction,  // nothing can be said until that has ended
    guess,
  };

  Basis basis = Basis::proof;
  std::int64_t offset = 0;
  // The rest is for the bases `deletion` and `guess`.
  std::string doubt = {};
  std::int64_t safe_offset = 0;  // it loses nothing
  bool can_repeat = false;       // `offset` may also be too low
};

// Whether the absence of copies shows that the partition was never copied.
bool would_copies_show(const SurveyedPartition& partition, const TopicEvidence& topic);

Proposal propose_position(const SurveyedPartition& partition, const PartitionVerdict& verdict,
                          const CopyEvidence& evidence);

// The ways out of a doubt, each with its cost.
std::string choice_of_offsets(const MergeRoute& route, const Proposal& proposal);
std::string choice_between(const MergeRoute& route, const Proposal& proposal);  // without the import
// When to import offsets, when to choose `continue`, and when `none`.
std::string earlier_copies_remedy(const MergeClusters& clusters);
std::string none_remedy(const MergeClusters& clusters);

}  // namespace proxy::inspect
