#pragma once
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <utility>
#include <vector>

#include "codec/error_codes.hpp"
#include "codec/schema.hpp"
#include "mapping/state/state.hpp"
#include "proxy/base/loop_time.hpp"
#include "proxy/base/memory.hpp"
#include "proxy/relay/filters/order_rule.hpp"
#include "proxy/relay/filters/partition_key.hpp"
#include "proxy/relay/filters/sasl_tokens.hpp"
#include "proxy/relay/filters/switch/group_rules.hpp"

namespace proxy {

inline constexpr std::int32_t own_correlation_id = -1;  // of the requests that the proxy sends itself

// A partition whose batch was made refusable because it may not leave yet: its INVALID_RECORD (87) is to become the
// retriable NOT_ENOUGH_REPLICAS (19).
struct DeferredPartition {
  PartitionKey key;
  std::optional<mapping::Identity> work;  // a salt is to be written for it, once the broker has judged the batch
};

// An id of a source in a WriteTxnMarkers request. The answer must name the one that the client sent: clients look
// theirs up in it, and it comes in an order of the broker's.
struct MappedMarker {
  mapping::ProducerId mapped;
  mapping::ProducerId sent;
};

// A partition whose response has to be made up for a request that concerns a former cluster.
struct CarriedPartition {
  PartitionKey key;
  std::int64_t end_offset = -1;                // for OffsetForLeaderEpoch
  codec::Code error_code = codec::Code::none;  // for Produce: what becomes of INVALID_RECORD
};

// A request whose response has still to begin: a response does not say what it answers.
struct PendingResponse {
  std::int32_t correlation_id = 0;
  std::int16_t api_key = -1;
  codec::Version version = -1;
  bool is_local = false;             // the proxy answers it itself, when its turn comes
  bool is_own = false;               // the proxy asked it itself: the response goes no further
  bool is_token = false;             // no request at all but a bare SASL token, and so will be the answer
  bool may_stay_unanswered = false;  // of a token
  std::uint32_t size = 0;            // bytes of the request
  Moment sent_at = {};               // to its last byte; at first unknown
  mapping::ProducerId producer_id = mapping::no_producer_id;  // of EndTxn with `switch`: the broker's
  groups::Request group = {};
  std::vector<DeferredPartition> deferred = {};
  std::vector<MappedMarker> markers = {};
  std::vector<PartitionKey> emptied = {};  // of Produce: their batches had no records, so INVALID_RECORD means success
  std::vector<PartitionKey> refusable = {};  // of Produce: the broker must not append their batches
  std::vector<CarriedPartition> carried = {};
  std::vector<OrderRule::Batch> copies = {};  // of Produce
  std::vector<std::int64_t> stored_ids = {};  // the response to a codec::id_query
};

// Brokers answer each connection in order, and clients rely on it, so pending responses form a queue. A request that
// gets no response (Produce with acks 0) never enters it. Bare SASL tokens do, though the last one may get none.
class InFlight {
 public:
  explicit InFlight(std::size_t size_max) : size_max_(size_max) {}

  // Whether a further request has to wait: for an answer to others, or for that to the handshake before it. A token
  // that may stay unanswered has a place of its own, or the request behind it could wait for ever.
  bool full() const {
    return queue_.size() >= size_max_ + (awaits_optional_answer() ? 1 : 0) || tokens.awaits_answer();
  }
  bool awaits_optional_answer() const { return !empty() && front().may_stay_unanswered; }
  bool empty() const { return queue_.empty(); }
  std::size_t size() const { return queue_.size(); }
  bool has_own() const { return own_ > 0; }
  void push(PendingResponse pending) {
    if (pending.is_own) ++own_;
    queue_.push_back(std::move(pending));
  }
  const PendingResponse& front() const { return queue_.front(); }
  // To be kept in mind until the last one's answer comes.
  void add(DeferredPartition partition) {
    queue_.back().deferred.push_back(std::move(partition));
    charge_.set(charge_.bytes() + sizeof(DeferredPartition));
  }
  void add(MappedMarker marker) {
    queue_.back().markers.push_back(marker);
    charge_.set(charge_.bytes() + sizeof(MappedMarker));
  }
  void add(CarriedPartition partition) {
    queue_.back().carried.push_back(partition);
    charge_.set(charge_.bytes() + sizeof(CarriedPartition));
  }
  void add(const OrderRule::Batch& batch) {
    auto& copies = queue_.back().copies;
    const auto before = copies.capacity();
    copies.push_back(batch);
    charge_.set(charge_.bytes() + (copies.capacity() - before) * sizeof batch);  // not for each: it is an atomic write
  }
  void add_emptied(PartitionKey partition) {
    queue_.back().emptied.push_back(partition);
    charge_.set(charge_.bytes() + sizeof(PartitionKey));
  }
  void add_refusable(PartitionKey partition) {
    auto& refusable = queue_.back().refusable;
    if (!refusable.empty() && refusable.back() == partition) return;
    refusable.push_back(partition);
    charge_.set(charge_.bytes() + sizeof(PartitionKey));
  }
  void add_stored_id(mapping::ProducerId id) {
    queue_.back().stored_ids.push_back(id.value);
    charge_.set(charge_.bytes() + sizeof(id.value));
  }
  void add(mapping::ProducerId producer_id) { queue_.back().producer_id = producer_id; }
  void add(const groups::Request& request) { queue_.back().group = request; }
  std::list<PendingResponse>::const_iterator begin() const { return queue_.begin(); }
  std::list<PendingResponse>::const_iterator end() const { return queue_.end(); }
  const PendingResponse& back() const { return queue_.back(); }
  PendingResponse pop() {
    auto front = std::move(queue_.front());
    queue_.pop_front();
    if (front.is_own) --own_;
    forget(front);
    return front;
  }
  void pop_back() {
    forget(queue_.back());
    queue_.pop_back();
  }
  // Those that were read to their end have left by now.
  void note_sent(Moment now, bool is_last_incomplete) {
    auto at = queue_.rbegin();
    if (is_last_incomplete && at != queue_.rend()) ++at;
    for (; at != queue_.rend() && !at->sent_at.is_known(); ++at) at->sent_at = now;
  }
  std::size_t held() const { return charge_.bytes(); }
  // The first that is no token; nothing where there is none.
  const PendingResponse* first_request() const {
    for (const auto& pending : queue_)
      if (!pending.is_token) return &pending;
    return nullptr;
  }

  SaslTokens tokens;
  OrderRule order;

 private:
  void forget(const PendingResponse& pending) {
    charge_.set(charge_.bytes() - pending.deferred.size() * sizeof(DeferredPartition) -
                pending.markers.size() * sizeof(MappedMarker) - pending.carried.size() * sizeof(CarriedPartition) -
                pending.stored_ids.size() * sizeof(std::int64_t) -
                pending.copies.capacity() * sizeof(OrderRule::Batch) -
                (pending.emptied.size() + pending.refusable.size()) * sizeof(PartitionKey));
  }

  MemoryCharge charge_;
  std::list<PendingResponse> queue_;  // an empty one takes nothing beside itself
  std::size_t size_max_;
  std::size_t own_ = 0;  // of the proxy's own
};

}  // namespace proxy
