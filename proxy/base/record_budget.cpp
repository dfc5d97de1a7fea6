#include "proxy/base/record_budget.hpp"

#include <algorithm>
#include <vector>

namespace proxy {

// A request for memory, and then its permit.
struct RecordBudget::Claim {
  enum class State { waiting, overdue, granted, of_allowance };

  Claim(RecordBudget& its_budget, std::shared_ptr<Usage> its_usage, std::size_t size, bool may_wait)
      : budget(its_budget), usage(std::move(its_usage)), bytes(size) {
    const std::lock_guard lock(budget.mutex_);
    if (usage->of_allowance + bytes <= allowance) {
      usage->of_allowance += bytes;
      state = State::of_allowance;
      return;
    }
    serial = ++budget.serial_;
    if (usage->claims++ == 0) ++budget.active_accounts_;
    if (!may_wait) {
      budget.grant(*this);
      return;
    }
    budget.waiting_.push_back(this);
    budget.grant_waiting();
  }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  ~Claim() {
    const std::lock_guard lock(budget.mutex_);
    if (state == State::of_allowance) {
      usage->of_allowance -= bytes;
      return;
    }
    if (state < State::granted) {
      budget.waiting_.remove(this);
    } else {
      usage->held -= bytes;
      budget.used_ -= bytes;
      if (overtaken == budget.blocked_) budget.overtaking_ -= std::min(bytes, budget.overtaking_);
    }
    if (--usage->claims == 0) --budget.active_accounts_;
    budget.grant_waiting();
  }

  bool is_waiting() const {
    const std::lock_guard lock(budget.mutex_);
    return state < State::granted;
  }

  void become_overdue() {
    const std::lock_guard lock(budget.mutex_);
    if (state != State::waiting) return;
    state = State::overdue;
    budget.grant_waiting();
  }

  RecordBudget& budget;
  const std::shared_ptr<Usage> usage;
  const std::size_t bytes;
  State state = State::waiting;
  std::uint64_t serial = 0;
  std::uint64_t overtaken = 0;  // the budget's `blocked_` at the grant
};

RecordBudget& RecordBudget::of_process() {
  static RecordBudget budget(SIZE_MAX / 2);
  return budget;
}

RecordBudget& RecordBudget::of_searches() {
  static RecordBudget budget(SIZE_MAX / 2);
  return budget;
}

void RecordBudget::set_capacity(std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  capacity_ = bytes;
  grant_waiting();
}

// An eighth stays free for an account that is idle now, because the others may take long to release theirs.
std::size_t RecordBudget::share(const Usage& usage) const {
  const auto active = active_accounts_ + (usage.claims == 0 ? 1 : 0);
  return (active < accounts_ ? capacity_ / 8 * 7 : capacity_) / active;
}

void RecordBudget::grant(Claim& claim) {
  claim.state = Claim::State::granted;
  claim.overtaken = blocked_;
  claim.usage->held += claim.bytes;
  used_ += claim.bytes;
  overtaking_ += claim.bytes;
}

void RecordBudget::grant_waiting() {
  bool is_blocked = false;
  std::vector<const Usage*> passed;
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto place = next++;
    auto& claim = **place;
    const auto& usage = *claim.usage;
    // An account's small requests must not keep its large one waiting for ever.
    if (std::ranges::contains(passed, &usage)) continue;
    passed.push_back(&usage);
    if (usage.held > 0 && usage.held + claim.bytes > share(usage)) continue;
    if (fits(used_, claim.bytes) || (claim.state == Claim::State::overdue && used_ <= capacity_)) {
      passed.pop_back();
      grant(claim);
      waiting_.erase(place);
      if (usage.wake) usage.wake();
    } else if (!std::exchange(is_blocked, true)) {
      if (std::exchange(blocked_, claim.serial) != claim.serial) overtaking_ = 0;
      // Once it waits only for those that have overtaken it, no more may.
      if (fits(used_ - std::min(used_, overtaking_), claim.bytes)) return;
    }
  }
}

RecordBudget::Account::Account(RecordBudget& budget, Scheduler& scheduler, Post post)
    : budget_(budget), scheduler_(scheduler) {
  usage_->wake = [this, post = std::move(post)] { post([this] { granted_.notify(); }); };
  const std::lock_guard lock(budget_.mutex_);
  ++budget_.accounts_;
}

RecordBudget::Account::~Account() {
  const std::lock_guard lock(budget_.mutex_);
  usage_->wake = nullptr;
  --budget_.accounts_;
}

Async<RecordBudget::Permit> RecordBudget::Account::acquire(std::size_t bytes, Scheduler::Time deadline) {
  const auto claim = std::make_shared<Claim>(budget_, usage_, bytes, true);
  for (const auto overdue_at = scheduler_.now() + wait_max; claim->is_waiting();) {
    if (scheduler_.now() >= deadline && holds_records()) co_return take(bytes);
    co_await scheduler_.wait(granted_, scheduler_.now() + std::chrono::seconds(1));
    if (scheduler_.now() >= overdue_at) claim->become_overdue();
  }
  co_return claim;
}

RecordBudget::Permit RecordBudget::Account::take(std::size_t bytes) {
  return std::make_shared<Claim>(budget_, usage_, bytes, false);
}

std::size_t RecordBudget::Account::share() const {
  const std::lock_guard lock(budget_.mutex_);
  return budget_.share(*usage_);
}

bool RecordBudget::Account::holds_records() const {
  const std::lock_guard lock(budget_.mutex_);
  return usage_->held > 0;
}

bool RecordBudget::Account::is_waiting() const {
  const std::lock_guard lock(budget_.mutex_);
  return std::ranges::contains(budget_.waiting_, usage_, &Claim::usage);
}

}  // namespace proxy
