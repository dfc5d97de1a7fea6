#pragma once
#include "proxy/base/scheduler.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy {

// Tells whether a partition is behind because of a quota, or because each of its small batches takes a request.
class LagCause {
 public:
  using Duration = Scheduler::Duration;

  struct Run {
    std::size_t batches, unjoined;  // the latter would take fewer requests with other settings
    std::int64_t offsets;           // by which it has advanced the position
    Duration duration;
    bool is_throttled;
    Duration round_trips;  // the part of the duration that the distance explains
  };

  // Judges after each period in which the partition has never caught up: the writes have taken most of it, and the lag
  // would take longer than another period.
  void note_run(const Run& run, std::int64_t lag, Scheduler::Time now) {
    // A broker averages a quota over several seconds, so not every period has a throttled response.
    if (run.is_throttled) throttled_until_ = now + 6 * period;
    if (sum_.batches == 0) began_at_ = now - run.duration;
    sum_ = {sum_.batches + run.batches,
            sum_.unjoined + run.unjoined,
            sum_.offsets + run.offsets,
            sum_.duration + run.duration,
            false,
            sum_.round_trips + run.round_trips};
    if (lag > 0 && now - began_at_ < period) return;
    if (2 * sum_.duration <= now - began_at_ || lag <= (cause_ != nullptr ? 0 : sum_.offsets))
      cause_ = nullptr;
    else if (now < throttled_until_)
      cause_ = &merge_found::throttled;
    else if (!probe_until_ && run.batches > 1 && may_be_throttled())
      probe_until_ = now + period / 2;
    else
      cause_ = 5 * sum_.unjoined >= 4 * sum_.batches ? &merge_found::small_batches : nullptr;
    sum_ = {};
  }
  void note_caught_up() { *this = {}; }
  // Live traffic is behind for a moment with each record, so a quota at the source counts only after a period.
  void note_behind(bool is_read_throttled, Scheduler::Time now) {
    if (!behind_since_) behind_since_ = now;
    is_read_throttled_ = is_read_throttled && now - *behind_since_ >= period;
  }

  // Requests with acks=0 are throttled without a response. So slow runs are followed by single batches for a while.
  bool wants_responses(Scheduler::Time now) const { return now < probe_until_ && now >= throttled_until_; }
  // Null: neither.
  const FindingType* cause() const { return is_read_throttled_ ? &merge_found::throttled_at_source : cause_; }

 private:
  static constexpr std::chrono::seconds period{10};

  // Single batches cost a distant merge most of its throughput, so runs that mainly wait for round trips do not count.
  bool may_be_throttled() const {
    return sum_.duration > sum_.batches * std::chrono::milliseconds(1) && sum_.duration > 2 * sum_.round_trips;
  }

  Run sum_{};
  Scheduler::Time began_at_;
  Scheduler::Time throttled_until_ = Scheduler::Time::min();
  std::optional<Scheduler::Time> probe_until_;
  const FindingType* cause_ = nullptr;
  std::optional<Scheduler::Time> behind_since_;
  bool is_read_throttled_ = false;
};

}  // namespace proxy
