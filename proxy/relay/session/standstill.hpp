#pragma once
#include <chrono>
#include <cstdint>

namespace proxy {

// For how long a position, such as a count of bytes, has not advanced. It is looked at every tick, so whatever moves
// the position needs no clock.
class Standstill {
 public:
  using Clock = std::chrono::steady_clock;

  // Starts again if the position is not expected to advance, or has advanced by at least `step`.
  void watch(std::uint64_t position, Clock::time_point now, bool is_expected = true, std::uint64_t step = 1) {
    if (is_expected && since_ <= now && position - position_ < step) return;
    position_ = position;
    since_ = now;
  }
  // Zero before the first look.
  Clock::duration lasted(Clock::time_point now) const { return since_ < now ? now - since_ : Clock::duration(); }

 private:
  std::uint64_t position_ = 0;
  Clock::time_point since_ = Clock::time_point::max();
};

}  // namespace proxy
