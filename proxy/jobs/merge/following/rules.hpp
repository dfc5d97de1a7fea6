#pragma once
#include "proxy/jobs/merge/following/facts.hpp"
#include "proxy/jobs/merge/following/stamp.hpp"

// Where a group stands at the destination, without I/O. docs/internals/following.md gives the reasons for the rules.
namespace proxy::following {

// A group's offsets in a topic of the source, one for each of `count` partitions. An offset that is missing or past its
// end counts as 0.
using SourceOffsets = std::vector<std::int64_t>;
SourceOffsets source_offsets(const kafka::GroupOffsets& commits, const std::string& topic,
                             std::span<const std::int64_t> ends, std::size_t count);

// A group in one partition of the destination.
struct GroupPartition {
  std::int64_t at_source = 0;
  std::optional<std::int64_t> commit = {};
  std::optional<std::int64_t> followed = {};  // nothing: the commit has no stamp for these two topics
  bool has_leader_epoch = false;              // so a consumer has made the commit, and no copier
};
std::vector<GroupPartition> group_partitions(const GroupFacts& group, const std::string& name, const TopicFacts& topic);

// The offset before which a group that is at `read` has no unread copy, provided that nobody else has written there.
std::int64_t target_offset(const Marks& marks, std::int64_t read);

// Whether the group has a commit in the topic that the merge must leave, and with it all the others.
bool has_foreign_commit(const TopicFacts& topic, std::span<const GroupPartition> group);

// What each partition's commit is to be. Empty: all stay as they are.
std::vector<Stamp> decide(const TopicFacts& topic, std::span<const GroupPartition> group,
                          const SourceOffsets& released);

// Whether the group can skip records until it has this stamp. Without any other stamp it only reads records again.
bool prevents_skipping(const PartitionFacts& facts, const GroupPartition& group, const Stamp& stamp);

// Why a group is behind. A later cause outweighs an earlier one.
enum class Cause : std::uint8_t {
  none,
  unreleased,      // it waits for the merge's positions, or for the next commit
  uncommitted,     // a commit is missing, lies below the log start, or has not followed a rewind
  before_import,   // it has not passed the imported position
  shared_log,      // its commit lies before offsets that may hold other records
  foreign_commit,  // see has_foreign_commit()
  unreadable       // an error of the group or the topic, which judge() never returns
};
// `noted` are earlier offsets at the source, which the destination should have reached by now.
Cause judge(const TopicFacts& topic, std::span<const GroupPartition> group, const SourceOffsets& noted);

}  // namespace proxy::following
