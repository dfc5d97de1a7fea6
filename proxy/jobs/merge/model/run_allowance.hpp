#pragma once
#include <map>

#include "proxy/base/scheduler.hpp"

namespace proxy {

// Limits the runs that a merge has in flight to one broker, so that no quota can hold them back for long.
//
// A broker throttles by not reading from a connection. The rest of a run then waits in the socket, and is appended even
// after its sender has stopped. A client is not told its quota, but the broker averages it over a window. So the bytes
// that the broker has accepted within one window without throttling take about one more window at most.
//
// A single batch is never held back, because the broker responds to it before it throttles. But its bytes count for the
// quota, so it must wait for the runs if it exceeds the allowance.
class RunAllowance {
 public:
  using Time = Scheduler::Time;

  struct Size {
    std::size_t batches, bytes;
  };

  // Kafka's default for quota.window.num times quota.window.size.seconds.
  static constexpr std::chrono::seconds window{11};
  // The bytes that may be in flight before the broker has accepted any.
  static constexpr std::size_t initial_bytes = 256 << 10;

  // Whether the broker has throttled the merge within the last window. Every batch then needs its own response.
  bool is_throttled(Time now) const { return now < throttled_until_; }
  // The bytes that a further run may have.
  std::size_t available(Time now) const;
  // Whether a single batch that is queued must wait until a run has finished.
  bool must_wait(Time now) const { return runs_ > 0 && bytes_ > allowed(now); }

  void note_queued(Size size);
  void note_finished(Size size);
  void note_accepted(std::size_t bytes, Time sent_at);
  void note_throttled(Time until) { throttled_until_ = std::max(throttled_until_, until + window); }

 private:
  std::size_t allowed(Time now) const;

  std::map<Time, std::size_t> accepted_;  // bytes, by the second in which they were sent
  std::size_t runs_ = 0, bytes_ = 0;      // queued or in flight; the bytes include those of single batches
  Time throttled_until_ = Time::min();
};

}  // namespace proxy
