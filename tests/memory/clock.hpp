#pragma once
#include <cstdint>

#include "proxy/base/scheduler.hpp"

namespace memory {

using Time = proxy::Scheduler::Time;
using Duration = proxy::Scheduler::Duration;

// Simulated time, which jumps to the next deadline, and the random numbers of one seed.
class Clock : public proxy::Scheduler {
 public:
  explicit Clock(std::uint64_t seed) : state_(seed) {}

  Time now() const override { return now_; }
  // Starts on 1 March 2026.
  std::int64_t timestamp() const override;
  std::uint32_t random() override;
  // Both bounds are included.
  Duration between(Duration low, Duration high);

  // Runs all coroutines until `task` has finished. Throws std::logic_error if none can run, or after a simulated day.
  template <typename T>
  T run(proxy::Async<T> task) {
    const auto limit = now_ + std::chrono::hours(24);
    for (auto next = run_due(); !task.is_done(); next = run_due()) jump(next, limit);
    return task.result();
  }
  void run_for(Duration duration);
  // Moves only timestamp(). That stands for a time in which nothing happens but that records and rows grow old.
  void skip_dates(Duration duration) { skipped_ += duration; }

 private:
  static constexpr Time start{std::chrono::hours(1)};

  void jump(Time to, Time limit);

  std::uint64_t state_;
  Time now_ = start;
  Duration skipped_ = {};
};

// The same time on a host whose date is wrong.
class SkewedClock final : public proxy::Scheduler {
 public:
  SkewedClock(Clock& clock, Duration skew) : Scheduler(&clock), clock_(clock), skew_(skew) {}

  Time now() const override { return clock_.now(); }
  std::int64_t timestamp() const override { return clock_.timestamp() + skew_ / std::chrono::milliseconds(1); }
  std::uint32_t random() override { return clock_.random(); }

 private:
  Clock& clock_;
  Duration skew_;
};

}  // namespace memory
