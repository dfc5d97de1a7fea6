#pragma once
#include "codec/messages.hpp"
#include "proxy/base/scheduler.hpp"
#include "proxy/clusters/wire/api.hpp"

// The encoding of Fetch, and the limits that all fetches from a cluster share.
namespace proxy::kafka {

inline constexpr Call fetch_call{"Fetch", {10, 13}, &codec::fetch::response};
inline constexpr Call fetch_by_name_call{"Fetch", {10, 12}, &codec::fetch::response};
// Before version 11 the leader serves every fetch itself, whatever its replica selector prefers.
inline constexpr Call fetch_from_leader_call{"Fetch", {10, 10}, &codec::fetch::response};
inline constexpr codec::Version first_fetch_by_id = 13;

struct FetchItem {
  TopicPartition partition;
  Leader leader;
  FetchRequest request;
};

struct FetchMessage {
  std::int32_t wait_ms;
  std::size_t size_max;
  std::int32_t session_id = 0;
  std::int32_t session_epoch = -1;  // -1: no session; 0: begin one
  std::vector<const FetchItem*> items = {};
  std::vector<const FetchItem*> forgotten = {};
  bool is_read_committed = true;

  void write(codec::Writer& body, codec::Version version) const;
};

// How a response names a partition: by topic id or by name, with the other one empty.
using FetchKey = std::tuple<std::int32_t, mapping::TopicId, std::string>;
FetchKey fetch_key(const FetchItem& item, codec::Version version);
std::map<FetchKey, const codec::MessageValue*> fetched_partitions(const codec::MessageValue& response);
// The records still point into the response.
Fetched read_fetched(const codec::MessageValue& partition, codec::Version version);
bool names_read_replica(const codec::MessageValue& partition);
// Whether the partition has more records, but the response has no whole batch of it.
bool is_starved(const Fetched& fetched, const FetchRequest& request);

class FetchBudget {
 public:
  // `rate_max` is in bytes per second; 0: unlimited.
  FetchBudget(Scheduler& scheduler, std::size_t memory_max, std::uint64_t rate_max)
      : scheduler_(scheduler),
        memory_(scheduler, memory_max),
        records_(scheduler, memory_max / 4),
        rate_max_(rate_max) {}

  // Held while a broker has a backlog to fetch.
  std::shared_ptr<const void> join() const { return brokers_; }
  // Large enough to fill a long link, and small enough that a slow broker leaves memory for the others.
  std::size_t response_size_max(std::size_t partitions) const;
  // Waits for the rate limit and for memory.
  Async<Semaphore::Permit> admit(std::size_t bytes);
  void count_response(std::size_t bytes);
  // Half of the memory. Nothing is fetched for a pool that is full.
  Semaphore& pool(std::int32_t id);
  // Makes `fetched` the owner of its records. It takes over `response` if given, and else copies them, so
  // that a slow partition does not keep the others' records in memory.
  void keep_records(Fetched& fetched, const FetchRequest& request, std::vector<std::byte>* response);

  FetchPressure pressure() const;

 private:
  Scheduler& scheduler_;
  Semaphore memory_;   // records and reservations
  Semaphore records_;  // full when waiting for memory means waiting for writes
  std::shared_ptr<const void> brokers_ = std::make_shared<int>();  // shared with each broker that has a backlog
  std::map<std::int32_t, Semaphore> pools_;
  std::uint64_t rate_max_;
  Scheduler::Time next_fetch_;
};

}  // namespace proxy::kafka
