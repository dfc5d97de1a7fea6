#pragma once
#include "proxy/kafka/clusters/wire/channel.hpp"
#include "proxy/kafka/clusters/wire/fetch_api.hpp"
#include "proxy/kafka/clusters/wire/fetch_budget.hpp"
#include "proxy/kafka/clusters/wire/linger.hpp"
#include "proxy/kafka/clusters/wire/read_quota.hpp"

namespace proxy::kafka {

// Waits for new records in the partitions that are fetched to their end, in one fetch session (KIP-227) per broker.
//
// Requests and responses name only the partitions that changed, and so does the work here. The fetch of an idle
// partition completes without records every few seconds, as evidence that its offsets are current.
class FetchSession {
 public:
  FetchSession(Endpoint endpoint, ClientOptions options, FetchBudget& budget, ReadQuota& quota, Linger linger)
      : channel_(std::move(endpoint), std::move(options)), budget_(budget), quota_(quota), linger_(std::move(linger)) {}

  // Replaces an earlier fetch of the partition.
  Async<Fetched> submit(FetchItem item);

 private:
  struct Slot {
    FetchItem item;
    std::optional<Promise<Fetched>> promise;  // empty: nobody waits, so the next request removes the partition
    std::optional<FetchItem> at_broker;       // what the session has
    std::optional<Fetched> offsets;           // of the last response, without records
    bool is_changed = false;                  // since the request in flight was sent
  };

  Async<> run();
  Async<> exchange();
  void mark_changed(Slot& slot);
  void begin_session();
  FetchMessage next_message(codec::Version version);
  void settle_changes(codec::Version version);
  void complete(const codec::MessageValue& response, codec::Version version);
  void finish(Slot& slot, Fetched fetched);

  Channel channel_;
  FetchBudget& budget_;
  ReadQuota& quota_;
  Linger linger_;
  const Call* call_ = &fetch_call;
  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;  // of the next request
  bool is_valid_ = false;   // false: the next request begins a new session
  codec::Version version_ = -1;
  std::map<TopicPartition, Slot> slots_;
  std::map<FetchKey, Slot*> by_key_;  // the slots in the session
  std::vector<Slot*> changed_;
  Scheduler::Time busy_at_;  // when records last came, or a partition joined
  Scheduler::Time next_confirmation_;
  Scheduler::Time sent_at_, lingers_until_;
  Async<> task_;
};

}  // namespace proxy::kafka
