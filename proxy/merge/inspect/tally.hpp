#pragma once
#include <optional>

#include "proxy/merge/inspect/sought_records.hpp"

// The verdict on one partition of the source, from the sightings of its records.
namespace proxy::inspect {

// Consecutive records with the same fault.
struct Difference {
  enum class Kind { missing, doubled, out_of_order };

  Kind kind;
  std::int64_t from, to;  // the offsets of the first and the last one at the source
  std::uint64_t records;
  std::int64_t destination_offset = -1;  // of the first one's second copy, or of the first that came too early

  bool operator==(const Difference&) const = default;
};

const char* name_of(Difference::Kind kind);

struct Counts {
  std::uint64_t records = 0;  // that are there once, and in order
  std::uint64_t missing = 0, doubled = 0, out_of_order = 0;
  // Absent for a reason, so not judged.
  std::uint64_t skipped = 0, expired = 0, compacted = 0;
  std::vector<Difference> examples = {};  // the first few
  std::int64_t first_missing = -1;        // an offset at the source, which may lie behind the examples

  std::uint64_t differences() const { return missing + doubled + out_of_order; }
};

// Why a record may be absent. The merge's position only narrows the excuses, and never proves that a record is there.
struct Excuses {
  // These two hold only before the first record that is found.
  std::int64_t skipped_to = 0;    // `start` may have left out the offsets before this one
  std::int64_t expired_to = 0;    // the destination's retention may have deleted them
  std::uint64_t expired_max = 0;  // that it has deleted in all
  bool is_compacted = false;      // the destination; then each of its holes excuses one record
  // The merge's position. Records from there on are not merged yet, so compaction does not excuse their absence.
  // Without a position, no excuse holds unless at least one record is found.
  std::optional<std::int64_t> position = {};
};

class Tally {
 public:
  explicit Tally(const Excuses& excuses) : excuses_(excuses) {}

  // In the order of the source.
  void add(const Sighting& sighting);
  // `holes`: of the destination's whole log.
  Counts finish(std::int64_t holes);

 private:
  void close_gap(std::int64_t holes);
  void note(const Difference& difference);

  Excuses excuses_;
  Counts counts_;
  std::optional<Difference> all_;  // the records so far, while none is found
  std::optional<Difference> gap_;  // the absent records since the last one that was found
  std::uint64_t unmerged_ = 0;     // of those, from the position on
  std::optional<Sighting> found_;  // the last one
  std::int64_t highest_ = -1;      // offset at the destination so far
  bool continues_example_ = false;
};

}  // namespace proxy::inspect
