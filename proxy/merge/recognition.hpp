#pragma once
#include "proxy/copy/reading/read.hpp"
#include "proxy/merge/destination_scan.hpp"
#include "proxy/merge/outgoing_batches.hpp"

namespace proxy {

// Finds out which batches have arrived after a takeover, or after a write whose outcome is not known. Brokers do not
// deduplicate mapped IDs, but they keep each batch's ID, epoch, sequence and bytes.
class Recognition {
 public:
  // Takes a batch that need not be sent again, and the offset behind it at the destination.
  using Found = std::function<void(const Write&, std::int64_t)>;

  struct Result {
    std::int64_t end;   // the destination's. What is sent from now on is stored behind it
    std::string doubt;  // why the next batch may be there although it was not found; empty: it is not
  };

  // `source` has the offsets whose batches may have been sent. They were stored from `destination_offset` on.
  Recognition(const MergeRoute& route, LogPair logs, OutgoingBatches& batches, OffsetRange source,
              std::int64_t destination_offset)
      : route_(route), logs_(logs), batches_(batches), rest_(source), scan_(logs.destination, destination_offset) {}

  // `duration`: how long the failed run was in flight.
  Async<Result> run(bool is_shifted, Scheduler::Duration duration, Found found);

 private:
  Async<std::int64_t> await_replication();
  Async<> require_min_in_sync();
  Async<bool> match(const Found& found);

  const MergeRoute& route_;
  LogPair logs_;
  OutgoingBatches& batches_;
  OffsetRange rest_;
  DestinationScan scan_;
};

}  // namespace proxy
