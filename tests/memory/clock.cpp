#include "tests/memory/clock.hpp"

#include <stdexcept>

namespace memory {

std::int64_t Clock::timestamp() const {
  constexpr std::int64_t first = 1'772'323'200'000;
  return first + std::chrono::floor<std::chrono::milliseconds>(now_ - start + skipped_).count();
}

// SplitMix64. The standard library's distributions differ between implementations.
std::uint32_t Clock::random() {
  auto bits = state_ += 0x9e3779b97f4a7c15;
  bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
  return static_cast<std::uint32_t>((bits ^ (bits >> 31)) >> 32);
}

Duration Clock::between(Duration low, Duration high) {
  constexpr std::uint32_t steps = 1024;
  return low + (high - low) * (random() % (steps + 1)) / steps;
}

void Clock::run_for(Duration duration) {
  const auto end = now_ + duration;
  for (auto next = run_due(); next <= end; next = run_due()) now_ = next;
  now_ = end;
}

void Clock::jump(Time to, Time limit) {
  if (to == Time::max()) throw std::logic_error("the task waits, but nothing is left to run");
  if (to > limit) throw std::logic_error("the task has not finished within a simulated day");
  now_ = to;
}

}  // namespace memory
