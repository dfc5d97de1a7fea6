#pragma once
#include "config/types/merge.hpp"
#include "proxy/jobs/copy/reading/context.hpp"
#include "proxy/jobs/merge/model/marks.hpp"
#include "proxy/jobs/merge/schemas/history.hpp"

// The commits of a merge's group; docs/internals/formats.md describes their metadata.
namespace proxy {

// The batches from `position` on were sent again from `offset` on, although an earlier request may still be on its way.
struct Watch {
  std::int64_t position = 0;
  std::int64_t offset = 0;
  std::int64_t until = 0;  // in milliseconds since 1970

  bool operator==(const Watch&) const = default;
};
inline constexpr std::size_t watches_max = 8;

// The source's batch that has the last merged record.
struct LastBatch {
  std::int64_t offset = -1;  // of that record; -1: unknown
  std::uint32_t crc = 0;

  bool operator==(const LastBatch&) const = default;
};

// Offsets that the source has deleted before they were merged.
struct Loss {
  std::int64_t offsets = 0;
  std::int64_t from = 0, to = 0;  // they lie within this range
  std::int64_t until = 0;         // when it is no longer reported, in milliseconds since 1970

  bool is_of_deleted_topic = false;  // so the offsets are not those of a present topic of that name

  bool operator==(const Loss&) const = default;
};

// What the next owner of a partition needs to find the batches that were sent after the commit.
struct CommitDetails {
  std::int32_t partition = 0;         // at the destination
  std::int64_t offset = 0;            // there. No batch from the position on is stored before it
  bool is_shifted = false;            // see OutgoingBatches
  bool is_clean = false;              // the owner has stopped, and no batch from the position on is stored
  std::int64_t complete_at = 0;       // when the copy last had every tombstone; 0: unknown
  std::int32_t first_partitions = 0;  // of the topic when it was first merged. Later ones have no history to leave out
  std::int64_t serial = 0;            // rises when the position moves to another cluster, goes back or is reset
  std::uint64_t doubts = 0;           // of all owners
  Marks marks = {};                   // none: release 0.4 has made the commit
  std::vector<Watch> watches = {};    // the oldest first
  bool is_joining = false;            // batches from the position on may be stored joined
  bool is_stalled = false;            // the source's group can take this while the destination is out of reach
  std::uint32_t broker = 0;           // see broker_checksum()
  std::string source_id = {};         // empty: the source's cluster id
  std::vector<std::string> former_ids = {};  // under which earlier records were merged, the oldest first
  std::int64_t id_changed_at = 0;            // the position at the last such change
  LastBatch last = {};
  Loss loss = {};
  std::uint64_t withheld = 0;  // records before the position; see Passage::withheld
  config::EarlierCopies earlier_copies = config::EarlierCopies::ask;  // with which the partition began
  std::optional<schemas::History> translation = {};                   // nothing: its records keep their schema ids
  std::int64_t imported = 0;                                          // the position that `import offsets` has set last
  std::int64_t imported_at = 0;  // when the partition began there, in milliseconds since 1970; 0: unknown
  bool is_slow = false;          // the batches from the position on may arrive with long pauses, as under a quota
  // The pair before the source's topic got or lost its ID, which the groups' stamps may still have.
  std::optional<mapping::TopicId> former_pair = {};

  bool operator==(const CommitDetails&) const = default;
};

struct MergeCommit {
  std::int64_t position = -1;
  std::int32_t leader_epoch = -1;
  std::optional<mapping::TopicId> pair = {};  // none: an operator has made the commit
  std::optional<CommitDetails> details = {};  // none: an operator or release 0.3 has made it
  bool is_imported = false;                   // the operator has used `import offsets`

  // False: either topic was recreated, which makes the position meaningless.
  bool is_for(const TopicSettings& settings) const;
};

mapping::TopicId topic_pair_id(const TopicSettings& settings);
mapping::TopicId topic_pair_id(const mapping::TopicId& source, const mapping::TopicId& destination);

// What follows the pair's id in the metadata.
std::string text_of(const CommitDetails& details);

// What `import offsets` commits.
kafka::CommittedOffset imported_commit(std::int64_t position);

MergeCommit parse_commit(const kafka::CommittedOffset& committed);
std::optional<MergeCommit> find_commit(const kafka::GroupOffsets& commits, const TopicPartition& partition);

// Whether a partition continues at another group's commit, rather than at that of its own.
bool supersedes(const MergeCommit& other, const std::optional<MergeCommit>& own, const TopicSettings& settings);

}  // namespace proxy
