#pragma once
#include "proxy/merge/inspect/sighting.hpp"
#include "proxy/merge/model/commit.hpp"

// From the sightings of one source partition to a group's offset, without I/O.
namespace proxy::group_move {

// The newest mark whose `side` is at most `limit`.
std::optional<Mark> mark_up_to(const Marks& marks, std::int64_t Mark::* side, std::int64_t limit);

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

// A group's offset in one partition of a source: it follows the leading records that the group has read at the hub.
class SourceOffset {
 public:
  // The group has read all before `begin`.
  SourceOffset(Mark begin, std::int64_t hub_offset, std::int64_t hub_log_start, bool has_rivals)
      : hub_offset_(hub_offset),
        has_rivals_(has_rivals),
        offset_(begin.position),
        may_have_expired_(begin.offset < hub_log_start) {}

  void see(const inspect::Sighting& sighting, bool is_found);

  // `from` and `to`: the offsets that were read at the source. A result below `from` means that records are gone.
  std::int64_t offset(std::int64_t from, std::int64_t to) const;
  std::int64_t reread() const { return reread_; }

 private:
  const std::int64_t hub_offset_;
  const bool has_rivals_;
  std::int64_t offset_;               // follows the last record that is known to be read
  std::optional<std::int64_t> next_;  // of the first record from there on
  bool may_have_expired_;             // the copy of the next record
  bool is_final_ = false;
  std::int64_t reread_ = 0;
};

}  // namespace proxy::group_move
