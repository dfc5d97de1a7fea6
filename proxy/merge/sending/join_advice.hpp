#pragma once
#include "proxy/base/scheduler.hpp"

namespace proxy {

// Tells whether a partition is behind because each of its small batches takes a request.
class JoinAdvice {
 public:
  using Duration = Scheduler::Duration;

  struct Run {
    std::size_t batches, joinable;
    std::int64_t offsets;  // by which it has advanced the position
    Duration duration;
  };

  // Judges after each period in which the partition has never caught up: the writes have taken most of it, nearly all
  // their batches could be joined, and the lag would take longer than another period.
  void note_run(const Run& run, std::int64_t lag, Scheduler::Time now) {
    constexpr std::chrono::seconds period{10};
    if (sum_.batches == 0) began_at_ = now - run.duration;
    sum_ = {sum_.batches + run.batches, sum_.joinable + run.joinable, sum_.offsets + run.offsets,
            sum_.duration + run.duration};
    if (lag > 0 && now - began_at_ < period) return;
    applies_ = 2 * sum_.duration > now - began_at_ && 5 * sum_.joinable >= 4 * sum_.batches &&
               lag > (applies_ ? 0 : sum_.offsets);
    sum_ = {};
  }
  void note_caught_up() { *this = {}; }

  bool applies() const { return applies_; }

 private:
  Run sum_{};
  Scheduler::Time began_at_;
  bool applies_ = false;
};

}  // namespace proxy
