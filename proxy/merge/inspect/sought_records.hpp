#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

// Finds a part of the source's records among those of the destination.
namespace proxy::inspect {

// What tells records apart, beside key, value and headers.
struct Basis {
  bool has_sequence = true;  // and epoch. A mirror, or compaction at the source, changes them
  bool has_timestamp = true;
};

struct KeyedRecord {
  std::int64_t offset, timestamp;
  std::uint64_t key;  // a hash of all that the basis counts
};

// Replaces `records` with those of the batch, whose base offset has this epoch and sequence. False: it is corrupt.
bool read_keys(std::span<const std::byte> batch, std::int16_t epoch, std::int32_t sequence, Basis basis,
               std::vector<KeyedRecord>& records);

// A record of the source, and where the destination has it.
struct Sighting {
  std::int64_t offset = 0;
  std::int64_t stored = -1, again = -1;  // the first two offsets at the destination
  std::int64_t holes = 0;                // the offsets before `stored` that have no record
  std::uint32_t surplus = 0;             // copies after the first
  bool has_twin = false;                 // an equal record is sought too, so `stored` may be that one's
};

class SoughtRecords {
 public:
  void add(const KeyedRecord& record);
  // Looks for equal records now. Otherwise that waits until one is met out of turn.
  void find_twins();
  // Takes the destination's records in their order. Equal ones are assigned in turn.
  void see(const KeyedRecord& stored, std::int64_t holes);

  // Whether a record with a timestamp between these two can be one of them.
  bool overlaps(std::int64_t earliest, std::int64_t latest) const { return earliest <= latest_ && latest >= earliest_; }
  const std::vector<Sighting>& sightings() const { return sightings_; }

 private:
  using Entry = std::pair<std::uint64_t, std::size_t>;  // a key, and its index in `sightings_`

  std::vector<Sighting> sightings_;
  std::vector<std::uint64_t> keys_;
  std::vector<Entry> sorted_;
  std::size_t next_ = 0;  // follows the last one that was found
  std::int64_t earliest_ = INT64_MAX, latest_ = INT64_MIN;
};

}  // namespace proxy::inspect
