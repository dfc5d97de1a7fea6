#pragma once
#include "proxy/copy/reading/context.hpp"

// The commits of a merge's group; docs/internals/formats.md describes their metadata.
namespace proxy {

// What the next owner of a partition needs to find the batches that were sent after the commit.
struct CommitDetails {
  std::int32_t partition = 0;         // at the destination
  std::int64_t offset = 0;            // there. No batch from the position on is stored before it
  bool is_shifted = false;            // see OutgoingBatches
  bool is_clean = false;              // the owner has stopped, and no batch from the position on is stored
  std::int64_t complete_at = 0;       // when the copy last had every tombstone; 0: unknown
  std::int32_t first_partitions = 0;  // of the topic when it was first merged. Later ones have no history to leave out

  bool operator==(const CommitDetails&) const = default;
};

struct MergeCommit {
  std::int64_t position = -1;
  std::int32_t leader_epoch = -1;
  std::optional<mapping::TopicId> pair = {};  // none: an operator has made the commit
  std::optional<CommitDetails> details = {};  // none: an operator or release 0.3 has made it

  // False: either topic was recreated, which makes the position meaningless.
  bool is_for(const TopicSettings& settings) const;
};

mapping::TopicId topic_pair_id(const TopicSettings& settings);

// What follows the pair's id in the metadata.
std::string text_of(const CommitDetails& details);

std::optional<MergeCommit> find_commit(const kafka::GroupOffsets& commits, const TopicPartition& partition);

// Whether a partition continues at another group's commit, rather than at that of its own.
bool supersedes(const MergeCommit& other, const std::optional<MergeCommit>& own, const TopicSettings& settings);

}  // namespace proxy
