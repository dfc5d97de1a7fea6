#pragma once
#include <functional>
#include <list>
#include <mutex>

#include "proxy/base/scheduler.hpp"

namespace proxy {

// The memory for the records of all merges of a process. Each merge has an account, on its own thread.
//
// Requests are granted in their order, with these exceptions:
// - An account that has used up its share waits until it has released some, and delays nobody.
// - A request that fits overtakes one that would have to wait anyway, so a slow site does not hold up the others.
// - A request above the capacity is granted when nothing else is in use.
// - A request that has waited for `wait_max` may exceed the capacity, unless another one does.
// - Each account has a small allowance outside the budget, so that a trickle of records never waits.
class RecordBudget {
 public:
  class Account;
  using Permit = Semaphore::Permit;

  static constexpr std::size_t allowance = 256 << 10;

  static constexpr std::chrono::seconds wait_max{10};

  static RecordBudget& of_process();
  // Limits how many searches run at a time. Their responses count in the other budget, but cannot wait for it.
  static RecordBudget& of_searches();

  explicit RecordBudget(std::size_t capacity) : capacity_(capacity) {}

  void set_capacity(std::size_t bytes);

 private:
  struct Usage {
    std::size_t held = 0, of_allowance = 0;
    std::size_t claims = 0;  // granted or waiting, without those of the allowance
    std::function<void()> wake = {};
  };
  struct Claim;

  // These need the lock.
  std::size_t share(const Usage& usage) const;
  bool fits(std::size_t used, std::size_t bytes) const { return used == 0 || used + bytes <= capacity_; }
  void grant(Claim& claim);
  void grant_waiting();

  mutable std::mutex mutex_;  // also of each Usage and Claim
  std::size_t capacity_, used_ = 0;
  std::size_t accounts_ = 0, active_accounts_ = 0;
  std::list<Claim*> waiting_;
  std::uint64_t serial_ = 0;
  std::uint64_t blocked_ = 0;   // the serial of the first claim that does not fit
  std::size_t overtaking_ = 0;  // bytes that were granted since it is that
};

// The budget must outlive the account and its permits, and the account its calls.
class RecordBudget::Account {
 public:
  // Runs a function on the scheduler's thread, unless the account is gone by then. It is called on any thread.
  using Post = std::function<void(std::function<void()>)>;

  Account(RecordBudget& budget, Scheduler& scheduler, Post post);
  Account(const Account&) = delete;
  Account& operator=(const Account&) = delete;
  ~Account();

  // Waits until the bytes are granted. From the deadline on, an account that holds records takes them anyway.
  Async<Permit> acquire(std::size_t bytes, Scheduler::Time deadline = Scheduler::Time::max());
  // Accounts for bytes that are in use already.
  Permit take(std::size_t bytes);
  // How much the account may hold beside the others that have records.
  std::size_t share() const;
  bool holds_records() const;  // beyond its allowance
  bool is_waiting() const;

 private:
  RecordBudget& budget_;
  Scheduler& scheduler_;
  const std::shared_ptr<Usage> usage_ = std::make_shared<Usage>();
  Signal granted_;
};

}  // namespace proxy
