#pragma once
#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "proxy/jobs/mirror/access/ledger.hpp"

namespace proxy {

// The ledger of one cluster, which changes only by compare-and-set. For one coroutine at a time.
class LedgerTopic {
 public:
  explicit LedgerTopic(kafka::Client& client);

  // Throws BlockedError if the cluster refuses the topic.
  Async<> refresh();
  // As last read.
  const Ledger& ledger() const { return ledger_; }
  // Throws a retriable kafka::Error if somebody else has written since the last read.
  Async<> store(const Ledger& desired);
  // Renews the guard. Throws as store() does if somebody else has written.
  Async<> confirm();
  // Holds for a part of a claim's lifetime after the last read, so that a paused process cannot act on an old plan.
  kafka::SendGuard guard() const;

 private:
  Async<> read();
  [[noreturn]] void throw_refusal() const;

  Scheduler& scheduler_;
  InternalTopic topic_;
  InternalTopic::Table table_;
  std::pair<mapping::TopicId, std::int64_t> parsed_up_to_;
  Ledger ledger_;
  std::chrono::nanoseconds read_at_{};  // in uptime
};

}  // namespace proxy
