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
#include "proxy/relay/filters/source_position.hpp"

namespace proxy {

// Keeps the copied batches of one connection from overtaking one that has failed. It decides without I/O.
//
// Brokers check no sequence for a negative producer ID, so they would append the batches that are in flight behind a
// failed one. A broker handles a connection's requests one at a time anyway. So a Produce request waits until the
// previous one has its response, and a partition with failed batches admits only the first of them. The others get
// NOT_ENOUGH_REPLICAS, and join that queue: at its end, but before the batches that they replace, or precede at their
// source. So a changed batch, the halves of a split one, and a tool that goes back to its checkpoint all go first.
//
//   the connection:   ordinary --a copied batch--> copying
//                        '-------the listener query-------'--> merge
//
//   a partition:      open --an error--> closed --each failed batch has ended or is given up--> open
//
// A client does not say that it has given a batch up, changed it, or sent it to another broker. It shows that by
// retrying a later batch twice and not this one, or by raising its epoch. Only such batches leave the queue. A
// partition must not open at some point in time, because that could be between two retries, and librdkafka takes the
// later one's success for the earlier one's too.
//
// Connections share nothing, because a client that has changed to another one does not bring its batches back here.
class OrderRule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // A failed batch is awaited for at least so long, because a client's backoff can be longer for it than for others.
  static constexpr std::chrono::seconds patience{2};
  // A partition is forgotten when none of its batches has failed for so long.
  static constexpr std::chrono::seconds memory{30};
  // A client that repeats no batch shows nothing, and would be refused for ever. So its connection is closed once it
  // has been refused for `patience`, and then sends more new batches than an idempotent producer can have in flight.
  static constexpr int late_batches_max = 5;
  static constexpr std::size_t failed_max = 65'536;
  // A batch passes at most so many in the queue, which keeps the cost linear.
  static constexpr std::size_t passed_max = 256;

  struct Batch {
    PartitionKey partition;
    std::uint64_t tag = 0;  // equal when the client sends the batch again
    SourcePosition position = {};
  };
  // An error after which the client may send the batch's records again.
  struct Error {
    enum class Kind : std::uint8_t {
      retriable,
      not_leader,  // the batch normally goes to another broker
      too_large,   // the batch itself will not come back, but its halves may
    };
    PartitionKey partition;
    Kind kind = Kind::retriable;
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
  bool must_close() const { return is_out_of_patience_ || has_too_many_failures(); }
  bool has_too_many_failures() const { return failed_count_ > failed_max; }
  // False: the batch is to be refused with a retriable error.
  bool admits(const Batch& batch, Time now) { return !applies() || closed_.empty() || is_next(batch, now); }

  // A Produce request is forwarded that will get a response.
  void note_request() { ++unanswered_; }
  // The response to the oldest such request. `errors` ascend by partition.
  void note_response(std::span<const Batch> sent, std::span<const Error> errors, Time now);

  std::size_t held() const { return charge_.bytes(); }

 private:
  enum class Client : std::uint8_t { ordinary, copying, merge };

  struct FailedBatch {
    std::uint64_t tag = 0;
    SourcePosition position;
    Error::Kind error = {};  // its last one
    Time failed_at = {};
    // The numbers of the responses with its last two errors, or 0 for an error that it has not had.
    std::uint64_t last_response = 0, previous_response = 0;
  };
  using Queue = std::list<FailedBatch>;
  // What has happened since the partition closed, or its first batch last came back.
  struct Stall {
    Time began_at;
    std::optional<Time> first_refusal_at = {};
    int late_batches = 0;
  };
  struct ClosedPartition {
    Queue queue;
    std::map<std::uint64_t, Queue::iterator> places;  // by tag
    Time failed_at;
    Stall stall;
  };
  using Partitions = std::map<PartitionKey, ClosedPartition>;

  static Queue::iterator place_for(const SourcePosition& position, Queue& queue);
  bool is_next(const Batch& batch, Time now);
  void remove_obsolete(ClosedPartition& partition, const SourcePosition& arrived);
  void remove_given_up(ClosedPartition& partition, const FailedBatch& retried, Time now);
  void note_failure(const Batch& batch, const Error& error, Time now);
  void note_end(const Batch& batch, Time now);
  void remove(ClosedPartition& partition, Queue::iterator failed);
  Partitions::iterator forget(Partitions::iterator partition);
  void sweep(Time now);

  Client client_ = Client::ordinary;
  bool is_out_of_patience_ = false;
  std::uint32_t unanswered_ = 0;
  std::uint64_t responses_ = 0;
  Partitions closed_;
  std::size_t failed_count_ = 0;
  Time swept_at_;
  MemoryCharge charge_;
};

}  // namespace proxy
