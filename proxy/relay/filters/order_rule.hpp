#pragma once
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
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
//   a partition:      open --a retriable error--> closed --the last failed batch is stored, or refused for good--> open
//                                                   '-----the oldest one stays away for `memory`-------------------^
//
// Connections share nothing, because a client that has changed to another one does not bring its batches back here.
class OrderRule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::seconds memory{30};
  static constexpr std::size_t failed_max = 65'536;

  struct Batch {
    PartitionKey partition;
    std::uint64_t tag = 0;  // equal when the client sends the batch again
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
  // Whether the connection has to be closed, because its order would take too much memory.
  bool is_overfull() const { return failed_count_ > failed_max; }
  // False: the batch is to be refused with a retriable error.
  bool admits(const Batch& batch, Time now) const { return !applies() || closed_.empty() || is_next(batch, now); }

  // A Produce request is forwarded that will get a response.
  void note_request() { ++unanswered_; }
  // The response to the oldest such request. `retriable` has the partitions with such an error, in ascending order.
  void note_response(std::span<const Batch> sent, std::span<const PartitionKey> retriable, Time now);

  std::size_t held() const { return charge_.bytes(); }

 private:
  enum class Client : std::uint8_t { ordinary, copying, merge };

  // The failed batches of a partition. There is at least one.
  struct Failed {
    std::list<std::uint64_t> tags;  // in the order in which they first came
    std::map<std::uint64_t, std::list<std::uint64_t>::iterator> places;
    Time since;  // when the first of them got its last response, or became the first

    bool has_expired(Time now) const { return now - since > memory; }
  };
  using Closed = std::map<PartitionKey, Failed>;

  bool is_next(const Batch& batch, Time now) const;
  void note_failure(const Batch& batch, Time now);
  void note_end(const Batch& batch);
  Closed::iterator open(Closed::iterator partition);
  void forget_expired(Time now);

  Client client_ = Client::ordinary;
  std::uint32_t unanswered_ = 0;
  Closed closed_;
  std::size_t failed_count_ = 0;
  Time swept_at_;
  MemoryCharge charge_;
};

}  // namespace proxy
