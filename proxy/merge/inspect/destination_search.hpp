#pragma once
#include "proxy/copy/reading/log_scanner.hpp"
#include "proxy/merge/inspect/sought_records.hpp"

namespace proxy::inspect {

// Searches a partition of the destination for one set of records after another. The first search reads all of it, and
// notes the timestamps in each stretch. Later ones read only the stretches that can have their records.
class DestinationSearch {
 public:
  // Whether a batch with this producer ID can be the source's.
  using IsCandidate = std::function<bool(std::int64_t)>;

  DestinationSearch(const verification::Log& log, verification::ReadShare& share, std::int64_t from, std::int64_t to,
                    Basis basis)
      : log_(log), share_(share), from_(from), to_(to), basis_(basis) {}

  // False: the broker has replaced timestamps that the basis counts. Throws as LogScanner does.
  Async<bool> search(SoughtRecords& sought, const IsCandidate& is_candidate);
  // For when more producer IDs have become candidates.
  void forget_stretches() {
    is_indexed_ = false;
    stretches_.clear();
  }
  // The offsets without a record. After a search.
  std::int64_t holes() const { return to_ - from_ - records_; }

 private:
  struct Stretch {
    std::int64_t from, to;
    std::int64_t records_before;
    std::int64_t earliest = INT64_MAX, latest = INT64_MIN;  // timestamps of the candidates
  };

  Async<bool> scan(Stretch stretch, SoughtRecords& sought, const IsCandidate& is_candidate);
  void index(const HashedRecord& record, std::int64_t records_before);

  const verification::Log& log_;
  verification::ReadShare& share_;
  const std::int64_t from_, to_;
  const Basis basis_;
  bool is_indexed_ = false;
  std::vector<Stretch> stretches_;
  std::int64_t records_ = 0;
};

}  // namespace proxy::inspect
