#pragma once
#include "proxy/base/record_budget.hpp"
#include "proxy/kafka/client/types.hpp"

namespace proxy::kafka {

// A client's part in the memory of its process.
struct SharedMemory {
  RecordBudget::Account* account = nullptr;  // null: it has none
  std::size_t copies = 1;                    // bytes that are reserved for each fetched one
};

// The limits that all fetches from a cluster share.
class FetchBudget {
 public:
  // `rate_max` is in bytes per second; 0: unlimited.
  FetchBudget(Scheduler& scheduler, std::size_t memory_max, std::uint64_t rate_max, SharedMemory shared)
      : scheduler_(scheduler),
        memory_(scheduler, memory_max),
        records_(scheduler, memory_max / 4),
        rate_max_(rate_max),
        shared_(shared) {}

  // Held while a broker has a backlog to fetch.
  std::shared_ptr<const void> join() const { return brokers_; }
  // Large enough to fill a long link, and small enough that a slow broker leaves memory for the others.
  std::size_t response_size_max(std::size_t partitions) const;
  // Waits for the rate limit and for memory.
  Async<Semaphore::Permit> admit(std::size_t bytes);
  // Waits until the process has room for a response that has begun to arrive. `expected` is what its request asked for,
  // which a large batch exceeds.
  Async<Semaphore::Permit> admit_response(FetchMode mode, std::size_t expected, std::size_t bytes);
  // Lowers the size of a response so that two fit the client's share, and that it crosses a link of this speed soon.
  std::size_t fit_to_share(std::size_t size, std::size_t bytes_per_second) const;
  void count_response(std::size_t bytes);
  // A broker has dropped a response for its quota, and pauses that connection.
  void note_throttled(Scheduler::Duration pause);
  // Waits until the rate limit allows a bulk lookup, and lowers its size to about a second's bytes. Those count at
  // once, so that many partitions do not start together. settle_bulk() then replaces them with what has arrived.
  Async<> admit_bulk(FetchRequest& request);
  void settle_bulk(const FetchRequest& request, std::size_t bytes);
  // Half of the memory. Nothing is fetched for a pool that is full.
  Semaphore& pool(std::int32_t id);
  // Also if it has half of the client's share of the process's memory.
  bool is_pool_full(std::int32_t id);
  // Makes `fetched` the owner of its records. It takes over `response` if given, and else copies them, so
  // that a slow partition does not keep the others' records in memory.
  void keep_records(Fetched& fetched, const FetchRequest& request, std::vector<std::byte>* response);

  FetchPressure pressure() const;

 private:
  void charge(std::size_t bytes);

  Scheduler& scheduler_;
  Semaphore memory_;   // records and reservations
  Semaphore records_;  // full when waiting for memory means waiting for writes
  std::shared_ptr<const void> brokers_ = std::make_shared<int>();  // shared with each broker that has a backlog
  std::map<std::int32_t, Semaphore> pools_;
  std::uint64_t rate_max_;
  SharedMemory shared_;
  Scheduler::Time next_fetch_;
  Scheduler::Time throttled_until_ = Scheduler::Time::min();
  Semaphore bulk_turns_{scheduler_, 1};
  Signal bulk_settled_;
  std::int64_t bulk_share_ = 0;  // bytes that bulk lookups may read without a turn, because the copy has read as many
  std::uint64_t bulk_bytes_ = 0;
  Scheduler::Duration bulk_waited_{};  // since the progress was last logged
};

}  // namespace proxy::kafka
