#include "proxy/base/scheduler.hpp"

#include <random>

#include "proxy/base/finally.hpp"

namespace proxy {

Async<> notify_after(Async<> task, Signal& finished) {
  const Finally notify([&finished] { finished.notify(); });
  co_await task;
}

Scheduler::Waiter::~Waiter() = default;

void Scheduler::Waiter::await_suspend(std::coroutine_handle<> coroutine) {
  coroutine_ = coroutine;
  if (deadline_ != Time::max()) scheduler_->queue_.insert(*this);
  if (signal_ != nullptr) signal_->waiters_.push_back(*this);
}

void Scheduler::Waiter::leave_queues() {
  set_base_hook::unlink();
  list_base_hook::unlink();
}

void Scheduler::Waiter::make_ready() {
  leave_queues();
  deadline_ = Time::min();
  scheduler_->queue_.insert(*this);
}

std::uint32_t Scheduler::random() {
  thread_local std::mt19937 engine{std::random_device{}()};
  return static_cast<std::uint32_t>(engine());
}

Scheduler::Time Scheduler::run_due() {
  due_ = now();
  while (!queue_.empty()) {
    auto& waiter = *queue_.begin();
    if (waiter.deadline_ > due_) return waiter.deadline_;
    waiter.leave_queues();
    waiter.coroutine_.resume();
  }
  return Time::max();
}

Async<Semaphore::Permit> Semaphore::acquire(std::size_t units) {
  // A caller that takes nothing delays nobody, so it goes first.
  const auto turn = turns_.emplace(units == 0 ? turns_.begin() : turns_.end());
  const Finally leave([this, turn] {
    turns_.erase(turn);
    if (is_contended()) turns_.front().notify();
  });
  while (turn != turns_.begin() || (used_ > 0 && used_ + units > capacity_)) co_await scheduler_.wait(*turn);
  co_return take(units);
}

Semaphore::Permit Semaphore::take(std::size_t units) {
  used_ += units;
  return {this, [units](Semaphore* self) {
            self->used_ -= units;
            if (self->is_contended()) self->turns_.front().notify();
          }};
}

Async<bool> finishes_within(Scheduler& scheduler, Scheduler::Duration timeout, Async<> task) {
  Signal finished;
  auto watched = notify_after(std::move(task), finished);
  if (!watched.is_done()) co_await scheduler.wait(finished, scheduler.now() + timeout);
  if (!watched.is_done()) co_return false;
  watched.result();
  co_return true;
}

}  // namespace proxy
