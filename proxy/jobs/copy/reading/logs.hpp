#pragma once
#include "proxy/base/async.hpp"
#include "proxy/kafka/client/types.hpp"

// All that a replicator sees of Kafka. Each call is one attempt that ends within a timeout, throws kafka::Error if it
// fails, and may be cancelled. A write that failed or was cancelled can still take effect later.
namespace proxy {

class PartitionLog {
 public:
  virtual ~PartitionLog() = default;

  virtual Async<kafka::Leader> leader(kafka::Freshness freshness) = 0;
  virtual Async<std::int64_t> list_offset(kafka::Leader leader, kafka::OffsetSpec spec) = 0;
  // The first record below the last stable offset that is at least this new. -1: there is none.
  virtual Async<std::int64_t> offset_at(kafka::Leader leader, std::int64_t timestamp) = 0;
  virtual Async<kafka::EpochEnd> epoch_end(kafka::Leader leader, std::int32_t epoch) = 0;
  virtual Async<kafka::Fetched> fetch(kafka::Leader leader, kafka::FetchRequest request) = 0;
};

// What the partition's owner commits to the mirror's group. It only bounds the comparison in recovery: the position
// is always the destination's log end offset.
struct Checkpoint {
  std::int64_t offset;
  mapping::TopicId copy;           // the destination topic
  bool is_copy = true;             // false: the owner found that the logs differ, and the offset is 0
  std::int32_t leader_epoch = -1;  // only a merge commits one
  std::string details = {};        // likewise

  bool operator==(const Checkpoint&) const = default;
};

class SourceLog : public PartitionLog {
 public:
  virtual Async<std::optional<Checkpoint>> checkpoint() = 0;
};

// Whether a consumer group is subscribed to the destination topic, and would therefore receive padding.
enum class Subscribers { none, unknown, some };

class DestinationLog : public PartitionLog {
 public:
  virtual Async<std::vector<kafka::ProducerState>> producers(kafka::Leader leader) = 0;
  // Batches are sent in the order of the calls. Writes carry no leader epoch.
  virtual Async<kafka::Produced> produce(kafka::Leader leader, std::span<const std::byte> batch,
                                         kafka::SendGuard guard) = 0;
  // Padding need not be ordered with other batches, so it can be kept from delaying other partitions.
  virtual Async<kafka::Produced> produce_padding(kafka::Leader leader, std::span<const std::byte> batch,
                                                 kafka::SendGuard guard) {
    return produce(leader, batch, std::move(guard));
  }
  virtual Async<> write_markers(kafka::Leader leader, kafka::Markers markers, kafka::SendGuard guard) = 0;
  virtual Async<> write_pipelined(kafka::Leader leader, kafka::PipelinedWrite write, kafka::SendGuard guard) = 0;
  virtual Async<> delete_records(kafka::Leader leader, std::int64_t before) = 0;
  virtual Async<Subscribers> subscribers() = 0;
  // Reads the topic record. False: the topic has been promoted, or is no copy for another reason.
  virtual Async<bool> is_still_mirrored() { co_return true; }
};

}  // namespace proxy
