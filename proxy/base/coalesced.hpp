#pragma once
#include <functional>

#include "proxy/base/scheduler.hpp"

namespace proxy {

// An operation that concurrent callers share. Each caller gets the result of a run that began after its call.
template <typename T>
class Coalesced {
 public:
  // `pause` separates two runs.
  Coalesced(Scheduler& scheduler, std::function<Async<T>()> operation, Scheduler::Duration pause = {})
      : scheduler_(scheduler), operation_(std::move(operation)), pause_(pause) {}

  Async<T> operator()() {
    if (!next_) next_.emplace();
    if (runner_.is_done()) runner_ = run();
    return next_->get(scheduler_);
  }

 private:
  Async<> run() {
    while (next_) {
      co_await scheduler_.yield();
      const auto promise = *std::exchange(next_, std::nullopt);
      try {
        promise.set(co_await operation_());
      } catch (const std::exception&) {
        promise.fail(std::current_exception());
      }
      co_await scheduler_.sleep(pause_);
    }
  }

  Scheduler& scheduler_;
  std::function<Async<T>()> operation_;
  Scheduler::Duration pause_;
  std::optional<Promise<T>> next_;
  Async<> runner_;
};

}  // namespace proxy
