#pragma once
#include <map>

#include "codec/message_reader.hpp"
#include "codec/writer.hpp"
#include "proxy/kafka/client/types.hpp"
#include "tests/memory/batch.hpp"
#include "tests/memory/errors.hpp"

// The requests of Java's producer as frames, and the reader of all requests and responses. Clients send flexible
// versions.
namespace memory::wire {

enum class ApiKey : std::int16_t {
  produce = 0,
  fetch = 1,
  metadata = 3,
  offset_commit = 8,
  find_coordinator = 10,
  join_group = 11,
  heartbeat = 12,
  leave_group = 13,
  sync_group = 14,
  api_versions = 18,
  init_producer_id = 22,
  add_partitions_to_txn = 24,
  add_offsets_to_txn = 25,
  end_txn = 26,
  txn_offset_commit = 28,
  consumer_group_heartbeat = 68,
};

inline constexpr std::int32_t not_throttled = 0;

// The last version of Produce for `transaction.version` 1, and the first with topic ids.
inline constexpr codec::Version produce_without_adding = 11, produce_by_topic_id = 13;

struct Request {
  ApiKey key;
  codec::Version version;
  Bytes body;

  Bytes frame(std::int32_t correlation_id, std::string_view client_id = "app") const;
};

// Ends the body with its tagged fields.
Request request_of(ApiKey key, codec::Version version, codec::Writer& body);

struct ProduceRequest {
  codec::Version version;
  std::string transactional_id;
  std::string topic;
  mapping::TopicId topic_id;
  std::map<std::int32_t, Bytes> batches;  // by partition
};

// An empty transactional id is sent as null.
Request api_versions_request();
Request metadata_request(const std::string& topic);
Request find_coordinator_request(const std::string& key,
                                 kafka::CoordinatorType type = kafka::CoordinatorType::transaction);
Request init_producer_id_request(const std::string& transactional_id, kafka::ProducerEpoch current = {});
Request add_partitions_request(const std::string& transactional_id, kafka::ProducerEpoch producer,
                               const std::string& topic, const std::set<std::int32_t>& partitions);
Request end_txn_request(const std::string& transactional_id, const kafka::TransactionEnd& end);
Request produce_request(const ProduceRequest& request);
// With an id it has version 13, and otherwise 12. The response has the high watermark and no records.
Request fetch_request(const kafka::TopicPartition& partition, std::optional<mapping::TopicId> topic_id);

// A frame and its fields, which point into it. Reading throws std::logic_error if the frame is malformed.
class Message {
 public:
  static Message read_request(Bytes frame);
  static Message read_response(ApiKey key, codec::Version version, Bytes frame);
  Message(Message&&) = default;
  Message& operator=(Message&&) = default;

  const codec::MessageValue& operator[](std::string_view field) const { return fields_[field]; }
  // Whether the last field, an array without elements, is null. Its value does not tell.
  bool ends_with_null() const { return frame_.at(frame_.size() - 2) == std::byte{0}; }

  // ---- Of a response

  // For Produce, AddPartitionsToTxn and the commits, that of the first partition.
  kafka::Code error() const;
  // Of Produce and AddPartitionsToTxn: those of the only topic.
  const std::vector<codec::MessageValue>& partitions() const;
  // Of InitProducerId and EndTxn version 5.
  kafka::ProducerEpoch producer() const;

  ApiKey key = {};
  codec::Version version = -1;
  std::int32_t correlation_id = 0;
  bool is_flexible = true;
  std::string client_id;  // of a request

 private:
  explicit Message(Bytes frame) : frame_(std::move(frame)) {}
  void read(const codec::Message& table, codec::Cursor& in);

  Bytes frame_;
  codec::MessageValue fields_;
};

kafka::Code error_in(const codec::MessageValue& fields);
mapping::TopicId topic_id_in(const codec::MessageValue& fields);

}  // namespace memory::wire
