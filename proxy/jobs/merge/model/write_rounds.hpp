#pragma once
#include "proxy/base/scheduler.hpp"

namespace proxy {

// Keeps the partitions of one Fetch response together on their way to one broker of the destination, so that they share
// their Produce requests. Some of them need a response first, such as their log's end or a listener's producer IDs.
class WriteRounds {
 public:
  using Place = std::shared_ptr<const void>;  // the other partitions wait while it exists

  static constexpr std::chrono::milliseconds wait_max{20};

  explicit WriteRounds(Scheduler& scheduler) : scheduler_(scheduler) {}

  // For a partition that begins to prepare its batches.
  Place join() {
    ++preparing_;
    return {this, [](WriteRounds* self) {
              if (--self->preparing_ == 0) self->ready_.notify();
            }};
  }

  // For a partition that is ready. Waits until all are, unless no response could arrive within `wait_max`.
  Async<> await_others(Place place, Scheduler::Duration round_trip) {
    place.reset();
    co_await scheduler_.yield();  // the response's other partitions join meanwhile
    if (preparing_ > 0 && round_trip < wait_max) co_await scheduler_.wait(ready_, scheduler_.now() + wait_max);
  }

 private:
  Scheduler& scheduler_;
  std::size_t preparing_ = 0;
  Signal ready_;
};

}  // namespace proxy
