#pragma once
#include "proxy/mirror/access/ledger_topic.hpp"
#include "proxy/mirror/access/plan.hpp"
#include "proxy/mirror/lifecycle/topic_records.hpp"

namespace proxy {

// Applies plans at the destination for as long as `topics` may be changed, and waits until the brokers have the result.
class PlanWriter {
 public:
  PlanWriter(kafka::Client& destination, TopicRecords& records, LedgerTopic& ledger, std::set<std::string> topics)
      : destination_(destination), records_(records), ledger_(ledger), may_change_(records.guard(std::move(topics))) {}

  Async<> apply(const AclPlan& plan);
  Async<> apply(const QuotaPlan& plan);

 private:
  Async<kafka::SendGuard> renew_guard();
  Async<> store(const Ledger& ledger);
  Async<> remove(const Acls& acls);
  template <typename Changes, typename Request>
  Async<> send(const Changes& changes, Async<> (*request)(kafka::Client&, Request, kafka::SendGuard));

  kafka::Client& destination_;
  TopicRecords& records_;
  LedgerTopic& ledger_;
  kafka::SendGuard may_change_;
};

}  // namespace proxy
