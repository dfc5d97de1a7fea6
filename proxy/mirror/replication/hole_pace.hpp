#pragma once
#include <optional>

#include "proxy/base/scheduler.hpp"
#include "proxy/mirror/model/hole_rates.hpp"

namespace proxy {

// What one writer has done so far.
struct WriteTotals {
  std::int64_t offsets = 0;
  std::int64_t batches = 0;
  std::int64_t holes = 0;
  std::int64_t pipelined_holes = 0;
  Scheduler::Duration busy = {};  // the time with a write in flight
};

// Compares the rate at which a partition's source makes holes with the rate at which the writer can fill them, and
// decides when to pipeline. That carries a risk, so it only keeps a partition from falling behind: it does not hasten
// a copy that would catch up anyway.
class HolePace {
 public:
  void observe(Scheduler::Time now, std::int64_t source_end, const WriteTotals& totals);

  // `backlog` is the number of offsets that are ready to be copied.
  bool needs_pipelining(std::int64_t backlog) const { return backlog_max_ && backlog > *backlog_max_; }
  // Of the last few seconds, if they had holes.
  const std::optional<HoleRates>& rates() const { return rates_; }

 private:
  struct Sample {
    Scheduler::Time time;
    std::int64_t source_end;
    WriteTotals totals;
  };

  std::optional<Sample> window_start_;
  std::optional<std::int64_t> backlog_max_;  // set while holes hold the partition back
  std::optional<HoleRates> rates_;
  int windows_behind_ = 0;  // consecutive ones
};

}  // namespace proxy
