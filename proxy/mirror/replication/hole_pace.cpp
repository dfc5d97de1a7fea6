#include "proxy/mirror/replication/hole_pace.hpp"

#include <algorithm>
#include <cmath>

namespace proxy {

void HolePace::observe(Scheduler::Time now, std::int64_t source_end, const WriteTotals& totals) {
  using Seconds = std::chrono::duration<double>;
  constexpr Seconds window(1.5), backlog_time(0.25);
  constexpr double holes_min = 4;              // fewer in a window are a stall rather than a rate
  constexpr double batches_per_hole_max = 10;  // with more, holes take less than half of the round trips
  constexpr int windows_behind_min = 4;        // pipelining has had its chance by then

  if (!window_start_) window_start_ = {now, source_end, totals};
  if (now - window_start_->time < window) return;
  const auto first = *std::exchange(window_start_, Sample{now, source_end, totals});
  const auto since = [&](std::int64_t WriteTotals::* total) {
    return static_cast<double>(totals.*total - first.totals.*total);
  };
  if (since(&WriteTotals::pipelined_holes) == 0) backlog_max_.reset();
  const auto holes = since(&WriteTotals::holes);
  const auto busy = Seconds(totals.busy - first.totals.busy).count();
  if (holes < holes_min || busy <= 0) {
    rates_.reset();
    windows_behind_ = 0;
    return;
  }

  const auto offsets_per_hole = since(&WriteTotals::offsets) / holes;
  const auto arrived = static_cast<double>(std::max<std::int64_t>(source_end - first.source_end, 0));
  const auto source = arrived / offsets_per_hole / Seconds(now - first.time).count();
  const auto destination = holes / busy;
  const bool is_limited_by_holes = since(&WriteTotals::batches) <= holes * batches_per_hole_max;
  if (is_limited_by_holes && source > destination * pipelining_load && !backlog_max_)
    backlog_max_ = std::llround(std::max(holes_min, destination * backlog_time.count()) * offsets_per_hole);
  windows_behind_ = is_limited_by_holes && source > destination ? std::min(windows_behind_ + 1, windows_behind_min) : 0;
  rates_ = {std::round(source), std::round(destination), windows_behind_ == windows_behind_min};
}

}  // namespace proxy
