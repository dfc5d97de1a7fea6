#pragma once
#include "codec/message_reader.hpp"
#include "proxy/kafka/client/error.hpp"
#include "proxy/kafka/clusters/wire/fetch_budget.hpp"

namespace proxy::kafka {

// Fits the Fetch requests to one broker into what its quota has left.
//
// A broker drops a whole response that would exceed a quota, and does not tell how much is left. If other clients share
// the quota, the same request would never pass. So requests shrink after each dropped response, and grow again after
// each large one that has passed. Small responses, such as those of live traffic, prove nothing.
class ReadQuota {
 public:
  ReadQuota(Scheduler& scheduler, std::string broker, FetchBudget& budget)
      : scheduler_(scheduler), broker_(std::move(broker)), budget_(budget) {}

  // A first batch that is larger is still returned whole.
  std::size_t fit(std::size_t size) const { return std::min(size, size_max_); }
  // Returns whether the broker has dropped the response. Both sizes are in bytes.
  bool note_response(const codec::MessageValue& response, std::size_t received, std::size_t requested);
  // For a lookup that cannot wait any longer.
  Error refusal() const;

 private:
  static constexpr std::size_t size_min = 16 << 10, unlimited = 1 << 30;

  Scheduler& scheduler_;
  std::string broker_;
  FetchBudget& budget_;
  std::size_t size_max_ = unlimited;
  Scheduler::Time next_warning_ = Scheduler::Time::min();
};

}  // namespace proxy::kafka
