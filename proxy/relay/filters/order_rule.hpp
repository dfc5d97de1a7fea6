#pragma once
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <span>

#include "proxy/base/memory.hpp"
#include "proxy/relay/filters/partition_key.hpp"

namespace proxy {

// Keeps the copied batches of one connection from overtaking one that has failed. It decides without I/O.
//
// Brokers check no sequence for a negative producer ID, so they would append the batches that are in flight behind a
// failed one. A broker handles a connection's requests one at a time anyway. So a Produce request waits until the
// previous one has its response, and after a retriable error a partition admits only its oldest failed batch. The
// others get NOT_ENOUGH_REPLICAS, and queue up behind that one.
//
//   the connection:   ordinary --a copied batch--> copying
//                        '-------the listener query-------'--> merge
//
//   a partition:      open --a retriable error--> closed --each failed batch has ended or is forgotten--> open
//
// Failed batches are forgotten one by one, oldest first. If a partition opened at once, it could do so between two
// retries, and librdkafka takes the later one's success for the earlier one's too.
//
// Connections share nothing, because a client that has changed to another one does not bring its batches back here.
class OrderRule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // For how long a failed batch is awaited, since its error or the last return of the partition's oldest one.
  static constexpr std::chrono::seconds memory{30};
  // The same after NOT_LEADER_OR_FOLLOWER, once the client retries a later batch. Such a batch has normally gone to
  // another broker, and would stall its partition if the leader came back.
  static constexpr std::chrono::seconds short_memory{5};
  // A client that retries nothing would be refused for ever, because each refusal leaves another failed batch.
  static constexpr std::chrono::seconds patience = 2 * memory;
  static constexpr std::size_t failed_max = 65'536;

  struct Batch {
    PartitionKey partition;
    std::uint64_t tag = 0;  // equal when the client sends the batch again
  };
  struct RetriableError {
    PartitionKey partition;
    bool is_not_leader = false;
  };

  void note_copied_batch() {
    if (client_ == Client::ordinary) client_ = Client::copying;
  }
  // A merge keeps its own order, with one write in flight for each partition. It retries on any of its connections, and
  // not at all if it finds that the batch has arrived.
  void note_merge() { client_ = Client::merge; }
  // Ordinary producers keep their requests in flight, and have the order that the brokers give them.
  bool applies() const { return client_ == Client::copying; }

  // Whether the next Produce request has to wait for a response.
  bool must_wait() const { return applies() && unanswered_ > 0; }
  // Whether the connection has exceeded `patience` or `failed_max`.
  bool must_close() const { return is_out_of_patience_ || failed_count_ > failed_max; }
  // False: the batch is to be refused with a retriable error.
  bool admits(const Batch& batch, Time now) { return !applies() || closed_.empty() || is_next(batch, now); }

  // A Produce request is forwarded that will get a response.
  void note_request() { ++unanswered_; }
  // The response to the oldest such request. `errors` ascend by partition.
  void note_response(std::span<const Batch> sent, std::span<const RetriableError> errors, Time now);

  std::size_t held() const { return charge_.bytes(); }

 private:
  enum class Client : std::uint8_t { ordinary, copying, merge };

  struct Failure {
    std::uint64_t tag = 0;
    Time at;
    bool is_not_leader = false;
  };
  // The failed batches of a partition.
  struct Failed {
    std::list<Failure> queue;  // in the order in which they first came
    std::map<std::uint64_t, std::list<Failure>::iterator> places;
    Time progress_at;  // when the partition closed, or its oldest batch last came back
  };

  bool is_next(const Batch& batch, Time now);
  void note_failure(PartitionKey partition, const Failure& failure);
  void remove(Failed& failed, std::uint64_t tag);
  void forget_absent(Failed& failed, Time now, std::optional<std::uint64_t> arrived);
  void sweep(Time now);

  Client client_ = Client::ordinary;
  bool is_out_of_patience_ = false;
  std::uint32_t unanswered_ = 0;
  std::map<PartitionKey, Failed> closed_;
  std::size_t failed_count_ = 0;
  Time swept_at_;
  MemoryCharge charge_;
};

}  // namespace proxy
