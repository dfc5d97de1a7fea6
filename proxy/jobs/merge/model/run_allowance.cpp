#include "proxy/jobs/merge/model/run_allowance.hpp"

#include <algorithm>

namespace proxy {

std::size_t RunAllowance::allowed(Time now) const {
  if (is_throttled(now)) return 0;
  std::size_t accepted = 0;
  // A broker drops its oldest sample whole, so the window's first second may be gone.
  for (const auto& [second, bytes] : accepted_)
    if (second > now - window + std::chrono::seconds(1)) accepted += bytes;
  // The next window can be a sample shorter, and what exceeds it by a byte would wait for a third one.
  return std::max(accepted / 8 * 7, initial_bytes);
}

std::size_t RunAllowance::available(Time now) const {
  return std::max(allowed(now), bytes_) - bytes_;
}

void RunAllowance::note_queued(Size size) {
  runs_ += size.batches > 1 ? 1 : 0;
  bytes_ += size.bytes;
}

void RunAllowance::note_finished(Size size) {
  runs_ -= size.batches > 1 ? 1 : 0;
  bytes_ -= size.bytes;
}

void RunAllowance::note_accepted(std::size_t bytes, Time sent_at) {
  accepted_[std::chrono::floor<std::chrono::seconds>(sent_at)] += bytes;
  while (accepted_.begin()->first < sent_at - window) accepted_.erase(accepted_.begin());
}

}  // namespace proxy
