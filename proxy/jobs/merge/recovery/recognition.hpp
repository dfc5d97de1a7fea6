#pragma once
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/merge/matching/destination_scan.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/recovery/late_batches.hpp"
#include "proxy/jobs/merge/sending/outgoing_batches.hpp"

namespace proxy {

// Finds out which records have arrived after a takeover, or after a write whose outcome is not known. Brokers do not
// deduplicate mapped IDs, but they keep each batch's ID, epoch, sequence and records.
class Recognition {
 public:
  // Takes records that need not be sent again: their number, their batch, and the mark behind them.
  using Found = std::function<void(std::int32_t records, const Write& write, const Mark& mark)>;

  struct Result {
    std::int64_t end;           // the destination's. What is sent from now on is stored behind it
    std::string doubt = {};     // why the next batch may be there although it was not found; empty: it is not
    SourceBatches unseen = {};  // the first batches that may still be on their way
  };

  // `source` has the offsets whose batches may have been sent. They were stored within `destination`.
  Recognition(const MergeRoute& route, LogPair logs, OutgoingBatches& batches, OffsetRange source,
              OffsetRange destination, Evidence evidence)
      : route_(route),
        logs_(logs),
        batches_(batches),
        evidence_(evidence),
        rest_(source),
        destination_end_(destination.to),
        scan_(logs.destination, destination.from, evidence, route.settings.translated) {}

  // See DestinationScan.
  void restrict_to(std::function<bool(std::int64_t)> is_candidate) { scan_.restrict_to(std::move(is_candidate)); }
  // See DestinationScan. A search that is interrupted resumes behind such batches, so this cannot wait for the result.
  bool is_overtaken() const { return scan_.is_overtaken(); }
  bool has_met_others() const { return scan_.has_met_others(); }
  // `details` are those with which the batches were sent.
  Async<Result> run(const CommitDetails& details, Found found);

 private:
  Async<std::int64_t> await_replication();
  Async<> require_min_in_sync();
  Async<bool> match(const Found& found);
  Async<Result> look_ahead(std::int64_t end, bool is_shifted);
  Async<LogSlice> read_source(std::int64_t offset);

  const MergeRoute& route_;
  LogPair logs_;
  OutgoingBatches& batches_;
  Evidence evidence_;
  OffsetRange rest_;
  std::int64_t destination_end_;
  DestinationScan scan_;
  SourceBatches first_;
};

}  // namespace proxy
