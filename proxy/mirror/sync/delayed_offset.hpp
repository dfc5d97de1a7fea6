#pragma once
#include <vector>

#include "proxy/base/scheduler.hpp"

namespace proxy {

// Follows a rising offset with a delay. It remembers a limited number of values, which can add a 32nd of the delay.
class DelayedOffset {
 public:
  // Notes the present value, and returns the latest one that is at least `delay` old, or 0.
  std::int64_t update(std::int64_t offset, Scheduler::Time now, Scheduler::Duration delay) {
    if (delay == Scheduler::Duration::zero()) return offset;
    if (seen_.empty() || (offset > seen_.back().second && now >= seen_.back().first + delay / 32))
      seen_.emplace_back(now, offset);
    while (seen_.size() > 1 && now >= seen_[1].first + delay) seen_.erase(seen_.begin());
    return now >= seen_.front().first + delay ? std::min(offset, seen_.front().second) : 0;
  }

 private:
  std::vector<std::pair<Scheduler::Time, std::int64_t>> seen_;
};

}  // namespace proxy
