#pragma once
#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <chrono>
#include <cstdint>
#include <list>
#include <memory>

#include "proxy/base/async.hpp"

namespace proxy {

class Signal;

// The clock of one thread's coroutines, and the queue of those that wait. Coroutines resume in deadline order and,
// at equal deadlines, in the order in which they waited, so a simulated clock makes a run deterministic.
class Scheduler {
  using AutoUnlink = boost::intrusive::link_mode<boost::intrusive::auto_unlink>;

 public:
  using Time = std::chrono::steady_clock::time_point;
  using Duration = Time::duration;

  // A suspended coroutine. It lives in the coroutine's frame, so cancellation removes it from every queue.
  class [[nodiscard]] Waiter : public boost::intrusive::set_base_hook<AutoUnlink>,
                               public boost::intrusive::list_base_hook<AutoUnlink> {
   public:
    Waiter(Scheduler& scheduler, Time deadline, Signal* signal)
        : scheduler_(&scheduler), deadline_(deadline), signal_(signal) {}
    ~Waiter();  // not inline, because every co_await would get its code several times
    bool await_ready() const { return false; }
    void await_suspend(std::coroutine_handle<> coroutine);
    void await_resume() const {}
    bool operator<(const Waiter& other) const { return deadline_ < other.deadline_; }

   private:
    friend class Scheduler;
    friend class Signal;
    void leave_queues();
    void make_ready();

    Scheduler* scheduler_;
    Time deadline_;
    Signal* signal_;
    std::coroutine_handle<> coroutine_;
  };

  virtual ~Scheduler() = default;

  virtual Time now() const = 0;
  // Milliseconds since 1970, as in record timestamps.
  virtual std::int64_t timestamp() const = 0;

  // The clock of leases. Unlike now(), it must go on while the machine is suspended.
  virtual Duration uptime() const { return now().time_since_epoch(); }

  // Not for secrets. A simulation draws these from its seed.
  virtual std::uint32_t random();

  Waiter sleep_until(Time deadline) { return {*runner_, deadline, nullptr}; }
  Waiter sleep(Duration duration) { return sleep_until(now() + duration); }
  // Resumes at the signal's next notification or at the deadline.
  Waiter wait(Signal& signal, Time deadline = Time::max()) { return {*runner_, deadline, &signal}; }
  // Resumes after all coroutines that are due have run, which lets their requests accumulate.
  Waiter yield() { return sleep_until(runner_->due_); }
  // The next multiple of `interval`. Periodic work that waits for it runs together and shares requests.
  Time next_tick(Duration interval) const { return Time((now().time_since_epoch() / interval + 1) * interval); }

  // Resumes every coroutine that is due, and returns the next deadline.
  Time run_due();

 protected:
  Scheduler() = default;
  // Its coroutines wait in the queue of `runner`, as those of a simulated host whose date differs.
  explicit Scheduler(Scheduler* runner) : runner_(runner) {}

 private:
  Scheduler* runner_ = this;
  boost::intrusive::multiset<Waiter, boost::intrusive::constant_time_size<false>> queue_;
  Time due_{};  // when run_due() last began
};

// Wakes the coroutines that wait for it. They resume later, from the scheduler, and check their condition again.
class Signal {
 public:
  void notify() {
    while (!waiters_.empty()) waiters_.front().make_ready();
  }

 private:
  friend class Scheduler::Waiter;
  boost::intrusive::list<Scheduler::Waiter, boost::intrusive::constant_time_size<false>> waiters_;
};

// A result that arrives later. Copies share it.
template <typename T>
class Promise {
 public:
  void set(T value) const {
    state_->value.emplace(std::move(value));
    state_->completed.notify();
  }
  void fail(std::exception_ptr exception) const {
    state_->exception = std::move(exception);
    state_->completed.notify();
  }
  Async<T> get(Scheduler& scheduler) const {
    const auto state = state_;
    while (!state->value && !state->exception) co_await scheduler.wait(state->completed);
    if (state->exception) std::rethrow_exception(state->exception);
    co_return *state->value;
  }
  // Whether every coroutine that awaited the result was cancelled.
  bool is_abandoned() const { return state_.use_count() == 1; }

 private:
  struct State {
    std::optional<T> value;
    std::exception_ptr exception;
    Signal completed;
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Limits the use of a resource, such as bytes of memory. Must outlive its permits.
class Semaphore {
 public:
  using Permit = std::shared_ptr<const void>;  // releases its units when the last copy is destroyed

  Semaphore(Scheduler& scheduler, std::size_t capacity) : scheduler_(scheduler), capacity_(capacity) {}

  // Waits until the units fit, in the order of the calls. More than the capacity is granted when nothing else is in
  // use.
  Async<Permit> acquire(std::size_t units);
  // Accounts for units that are in use already, whether or not they fit.
  Permit take(std::size_t units);
  std::size_t capacity() const { return capacity_; }
  std::size_t available() const { return capacity_ - std::min(used_, capacity_); }
  bool is_contended() const { return !turns_.empty(); }

 private:
  Scheduler& scheduler_;
  std::size_t capacity_;
  std::size_t used_ = 0;
  std::list<Signal> turns_;  // one for each waiting caller
};

// Notifies `finished` when `task` has ended, also with an exception.
Async<> notify_after(Async<> task, Signal& finished);
// Awaits `task` for at most `timeout`, then cancels it. Returns whether it finished.
Async<bool> finishes_within(Scheduler& scheduler, Scheduler::Duration timeout, Async<> task);

}  // namespace proxy
