#pragma once
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "proxy/relay/session/counters.hpp"

namespace proxy {

// How far a session has come, when it must end, and why it ends.
//
//   opening --> relaying --> answering --> over
//
// A phase can be skipped, but none returns. A drain can begin in the first two: the session then takes only what its
// client had sent by then.
class Lifecycle {
 public:
  using Clock = std::chrono::steady_clock;

  enum class Phase : std::uint8_t {
    opening,    // until a request has begun and its broker is connected
    relaying,   // both ways
    answering,  // no further request is taken, and those in flight get their responses
    over,       // nothing goes either way
  };

  Phase phase() const { return phase_; }
  bool is_over() const { return phase_ == Phase::over; }
  void advance(Phase phase) { phase_ = std::max(phase_, phase); }

  // Positions are those of Stream::position() at the client's side. `end` lies behind what is in its socket now.
  void begin_drain(std::uint64_t end) { drain_end_ = end; }
  bool is_draining() const { return drain_end_.has_value(); }
  bool is_drained(std::uint64_t position) const { return is_draining() && position >= *drain_end_; }
  bool is_beyond_drain(std::uint64_t position) const { return is_draining() && position > *drain_end_; }

  // Of several deadlines, the earliest counts.
  void set_deadline(Clock::duration timeout) { deadline_ = std::min(deadline_, Clock::now() + timeout); }
  void clear_deadline() { deadline_ = Clock::time_point::max(); }
  bool is_late(Clock::time_point now) const { return now >= deadline_; }

  // Of several causes, the first counts.
  void note_cause(Cause cause) {
    if (cause_ == Cause::failure) cause_ = cause;
  }
  Cause cause() const { return cause_; }

 private:
  Phase phase_ = Phase::opening;
  Cause cause_ = Cause::failure;
  std::optional<std::uint64_t> drain_end_;
  Clock::time_point deadline_ = Clock::time_point::max();
};

}  // namespace proxy
