#pragma once
#include <array>
#include <boost/container/static_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proxy/merge/model/hashed_records.hpp"

// Finds a part of the source's records among those of the destination.
namespace proxy::inspect {

// What tells records apart, beside key, value and headers.
struct Basis {
  bool has_sequence = true;  // and epoch. A mirror, or compaction at the source, changes them
  bool has_timestamp = true;
};

// A record's batch gives it a number, which tells it from equal ones.
struct Numbers {
  std::uint32_t kept = 0;  // from its producer's epoch and its sequence
  // From its offset in the source, as sequence_of_offset() gives it. Nothing: a stored batch is not joined.
  std::optional<std::int32_t> joined = {};
  // How many source offsets a stored joined batch has skipped. The record's true number can exceed `joined` by that.
  std::int32_t gaps = 0;
};

// For a record of a batch that has this label, `index` offsets behind the batch's first.
std::uint32_t kept_number(std::int16_t epoch, std::int32_t sequence, std::int64_t index);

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
  explicit SoughtRecords(Basis basis) : basis_(basis) {}

  void add(const HashedRecord& record, const Numbers& numbers);
  // Looks for equal records now. Otherwise that waits until one is met out of turn.
  void find_twins() { sorted(Form::kept); }
  // Takes the destination's records in their order. Equal ones are assigned in turn.
  void see(const HashedRecord& stored, const Numbers& numbers, std::int64_t holes);

  // Whether a record with a timestamp between these two can be one of them.
  bool overlaps(std::int64_t earliest, std::int64_t latest) const { return earliest <= latest_ && latest >= earliest_; }
  const std::vector<Sighting>& sightings() const { return sightings_; }

 private:
  enum class Form : std::size_t { kept, joined };

  struct Identity {
    std::uint64_t key;                     // a hash of the content, and of the timestamp if the basis counts it
    std::array<std::uint32_t, 2> numbers;  // by form
  };
  struct Entry {
    std::uint64_t key;
    std::uint32_t number, index;  // the latter in `sightings_`

    auto operator<=>(const Entry&) const = default;
  };
  // One thing that a stored record can be: a record with this key, and a number in this range.
  struct Claim {
    Form form;
    std::uint64_t key;
    std::uint32_t first, last;
  };
  using Claims = boost::container::static_vector<Claim, 6>;

  std::uint64_t key_of(std::uint64_t content, std::int64_t timestamp) const;
  Claims claims_of(const HashedRecord& stored, const Numbers& numbers) const;
  bool is_in_turn(const Claim& claim) const;
  bool is_at_edge(const Claim& claim) const;
  std::optional<std::size_t> find_free(const Claim& claim, Sighting*& taken);
  const std::vector<Entry>& sorted(Form form);

  Basis basis_;
  std::vector<Sighting> sightings_;
  std::vector<Identity> identities_;
  std::array<std::vector<Entry>, 2> sorted_;  // by form, once it is needed
  std::vector<std::pair<std::uint32_t, std::uint32_t>>
      stretches_;  // the first and last joined number of each partition
  // By key, how many stored records were matched although they may be copies of equal records that are not sought (see
  // is_at_edge()). The true copies may still follow, and must not count as duplicates.
  std::map<std::uint64_t, std::int64_t> uncertain_;
  std::size_t next_ = 0;  // follows the last one that was found
  std::int64_t earliest_ = INT64_MAX, latest_ = INT64_MIN;
};

}  // namespace proxy::inspect
