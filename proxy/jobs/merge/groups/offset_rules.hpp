#pragma once
#include "proxy/jobs/merge/inspect/verify/partition_verdict.hpp"

// From the sightings of one source partition to a group's offset, without I/O.
namespace proxy::group_move {

// Where the hub has the copies of some records.
struct Copies {
  std::int64_t count = 0;
  std::int64_t first = INT64_MAX, first_ordinal = 0;
  std::int64_t end = 0;  // follows the last one, duplicates included

  void add(const Copies& other);
};

// Sums up the copies between the offsets of all groups, so that a record costs the same for any number of groups.
class CopiesByOffset {
 public:
  // Before the first sighting, for each group's offset at the source.
  void split_at(std::int64_t offset) { ranges_.try_emplace(offset); }
  void add(const inspect::Sighting& found);
  // Of the records before that offset, and of those from it on.
  std::pair<Copies, Copies> around(std::int64_t offset) const;

 private:
  std::map<std::int64_t, Copies> ranges_{{0, {}}};  // by their first offset at the source
};

// A group's offset in one partition of the hub.
class HubOffset {
 public:
  explicit HubOffset(std::int64_t end) : offset_(end) {}

  // For each source partition. `searched` counts the records that the ordinals refer to, and no copy of a record that
  // the group has read lies at or after `read_end`.
  void add(const Copies& unread, std::int64_t searched, std::int64_t read_end);

  std::int64_t offset() const { return offset_; }
  std::int64_t reread() const;
  // Whether `other` gives the group the same records of the sources. An earlier move leaves such an offset if the group
  // was caught up, and others have written to the hub since.
  bool is_equivalent(std::int64_t other) const { return other == offset_ || (other >= read_end_ && other < offset_); }

 private:
  std::int64_t offset_;
  std::int64_t delivered_ = 0, unread_ = 0;  // records from `offset_` on
  std::int64_t read_end_ = 0;
};

// What is known of a group and one source partition before a move back.
struct ReturnFacts {
  Marks marks;
  std::optional<std::int64_t> at_source, at_hub;  // the group's commits
  std::int64_t source_log_start = 0, hub_log_start = 0;
  bool has_rivals = false;  // other sources or partitions are merged into the same partition
};

// A group's offset in one partition of a source: it follows the leading records that the group has read at the hub.
class SourceOffset {
 public:
  explicit SourceOffset(const ReturnFacts& facts);

  // Where the search has to begin.
  const Mark& begin() const { return begin_; }

  void see(const inspect::Sighting& sighting, bool is_found);

  // After the search. An offset below `read.from` means that the source's log no longer has it.
  std::int64_t offset(const inspect::PartitionVerdict& read) const;
  std::int64_t reread(const inspect::PartitionVerdict& read) const;

 private:
  const std::int64_t hub_offset_;
  const bool has_rivals_;
  const Mark passed_;  // the newest mark that the group has passed at the hub
  const Mark begin_;
  std::int64_t offset_;               // follows the last record that is known to be read
  std::optional<std::int64_t> next_;  // of the first record from there on
  bool may_have_expired_;             // the copy of the next record
  bool is_final_ = false;
  std::int64_t reread_ = 0;
};

}  // namespace proxy::group_move
