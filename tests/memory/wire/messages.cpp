#include "tests/memory/wire/messages.hpp"

#include "codec/frame.hpp"
#include "codec/switch_apis.hpp"
#include "codec/writer.hpp"

namespace memory::wire {
namespace {

// The messages for which the codec has no tables, and those of classic groups, whose rewriting these tables check.
namespace unread {
using codec::Field;
using codec::since;
using codec::Type;

constexpr Field software[] = {{"ClientSoftwareName", Type::string}, {"ClientSoftwareVersion", Type::string}};
constexpr codec::Message api_versions{"ApiVersionsRequest", {3, 3}, 3, software};

constexpr Field coordinator_key[] = {{"Key", Type::string}, {"KeyType", Type::int8}};
constexpr codec::Message find_coordinator{"FindCoordinatorRequest", {3, 3}, 3, coordinator_key};

constexpr Field member[] = {{"GroupId", Type::string},
                            {"GenerationId", Type::int32},
                            {"MemberId", Type::string},
                            {"GroupInstanceId", Type::string}};
constexpr codec::Message heartbeat{"HeartbeatRequest", {4, 4}, 4, member};
constexpr Field result[] = {{"ThrottleTimeMs", Type::int32}, {"ErrorCode", Type::int16}};
constexpr codec::Message heartbeat_result{"HeartbeatResponse", {4, 4}, 4, result};

constexpr Field leaver[] = {{"MemberId", Type::string}, {"GroupInstanceId", Type::string}};
constexpr Field leaving[] = {{"GroupId", Type::string}, {"Members", Type::structs, {}, {}, leaver}};
constexpr codec::Message leave{"LeaveGroupRequest", {4, 4}, 4, leaving};
constexpr Field left[] = {
    {"ThrottleTimeMs", Type::int32}, {"ErrorCode", Type::int16}, {"Members", Type::structs, {}, {}, leaver}};
constexpr codec::Message leave_result{"LeaveGroupResponse", {4, 4}, 4, left};

constexpr Field protocol[] = {{"Name", Type::string}, {"Metadata", Type::bytes}};
constexpr Field joining[] = {
    {"GroupId", Type::string},
    {"SessionTimeoutMs", Type::int32},
    {"RebalanceTimeoutMs", Type::int32},
    {"MemberId", Type::string},
    {"GroupInstanceId", Type::string, since(5)},
    {"ProtocolType", Type::string},
    {"Protocols", Type::structs, {}, {}, protocol},
    {"Reason", Type::string, since(8)},
};
constexpr codec::Message join{"JoinGroupRequest", {3, 9}, 6, joining};
constexpr Field peer[] = {
    {"MemberId", Type::string}, {"GroupInstanceId", Type::string, since(5)}, {"Metadata", Type::bytes}};
constexpr Field joined[] = {
    {"ThrottleTimeMs", Type::int32},          {"ErrorCode", Type::int16},     {"GenerationId", Type::int32},
    {"ProtocolType", Type::string, since(7)}, {"ProtocolName", Type::string}, {"Leader", Type::string},
    {"SkipAssignment", Type::int8, since(9)}, {"MemberId", Type::string},     {"Members", Type::structs, {}, {}, peer},
};
constexpr codec::Message join_result{"JoinGroupResponse", {3, 9}, 6, joined};

constexpr Field assignment[] = {{"MemberId", Type::string}, {"Assignment", Type::bytes}};
constexpr Field syncing[] = {
    {"GroupId", Type::string},
    {"GenerationId", Type::int32},
    {"MemberId", Type::string},
    {"GroupInstanceId", Type::string},
    {"ProtocolType", Type::string},
    {"ProtocolName", Type::string},
    {"Assignments", Type::structs, {}, {}, assignment},
};
constexpr codec::Message sync{"SyncGroupRequest", {5, 5}, 4, syncing};
constexpr Field synced[] = {
    {"ThrottleTimeMs", Type::int32}, {"ErrorCode", Type::int16},  {"ProtocolType", Type::string},
    {"ProtocolName", Type::string},  {"Assignment", Type::bytes},
};
constexpr codec::Message sync_result{"SyncGroupResponse", {5, 5}, 4, synced};

constexpr Field partition[] = {{"PartitionIndex", Type::int32}, {"ErrorCode", Type::int16}};
constexpr Field topic[] = {{"Name", Type::string}, {"PartitionResponses", Type::structs, {}, {}, partition}};
constexpr Field added[] = {{"ThrottleTimeMs", Type::int32}, {"Responses", Type::structs, {}, {}, topic}};
constexpr codec::Message add_partitions{"AddPartitionsToTxnResponse", {3, 3}, 3, added};
}  // namespace unread

const codec::Api& api_of(ApiKey key) {
  const auto* api = codec::switch_apis.find(static_cast<std::int16_t>(key));
  if (api == nullptr) throw std::logic_error("the codec has no table for this API");
  return *api;
}

const codec::Message& request_table(ApiKey key) {
  switch (key) {
    case ApiKey::api_versions: return unread::api_versions;
    case ApiKey::find_coordinator: return unread::find_coordinator;
    case ApiKey::join_group: return unread::join;
    case ApiKey::heartbeat: return unread::heartbeat;
    case ApiKey::leave_group: return unread::leave;
    case ApiKey::sync_group: return unread::sync;
    default: return *api_of(key).request;
  }
}

const codec::Message& response_table(ApiKey key) {
  switch (key) {
    case ApiKey::add_partitions_to_txn: return unread::add_partitions;
    case ApiKey::join_group: return unread::join_result;
    case ApiKey::heartbeat: return unread::heartbeat_result;
    case ApiKey::add_offsets_to_txn: return codec::add_offsets_to_txn::response;
    case ApiKey::leave_group: return unread::leave_result;
    case ApiKey::sync_group: return unread::sync_result;
    default: return *api_of(key).response;
  }
}

codec::Writer begin_with(const std::string& transactional_id) {
  codec::Writer out(true);
  if (transactional_id.empty())
    out.null_string();
  else
    out.string(transactional_id);
  return out;
}

}  // namespace

Request request_of(ApiKey key, codec::Version version, codec::Writer& body) {
  return {key, version, std::move(body.no_tags().data())};
}

Bytes Request::frame(std::int32_t correlation_id, std::string_view client_id) const {
  codec::Writer out(true);
  out.integer(static_cast<std::int16_t>(key)).integer(version).integer(correlation_id);
  return out.classic_string(client_id).no_tags().raw(body).frame();
}

Request api_versions_request() {
  return request_of(ApiKey::api_versions, 3, codec::Writer(true).string("simulation").string("1"));
}

Request metadata_request(const std::string& topic) {
  codec::Writer out(true);
  out.array(1).raw(mapping::TopicId().bytes).string(topic).no_tags();
  return request_of(ApiKey::metadata, 12, out.integer(std::int8_t{0}).integer(std::int8_t{0}));
}

Request find_coordinator_request(const std::string& key, kafka::CoordinatorType type) {
  const std::int8_t key_type = type == kafka::CoordinatorType::group ? 0 : 1;
  return request_of(ApiKey::find_coordinator, 3, begin_with(key).integer(key_type));
}

Request init_producer_id_request(const std::string& transactional_id, kafka::ProducerEpoch current) {
  auto out = begin_with(transactional_id);
  out.integer(std::int32_t{60'000}).integer(current.producer_id).integer(current.epoch);
  return request_of(ApiKey::init_producer_id, 5, out);
}

Request add_partitions_request(const std::string& transactional_id, kafka::ProducerEpoch producer,
                               const std::string& topic, const std::set<std::int32_t>& partitions) {
  auto out = begin_with(transactional_id);
  out.integer(producer.producer_id).integer(producer.epoch).array(1).string(topic).array(partitions.size());
  for (const auto partition : partitions) out.integer(partition);
  return request_of(ApiKey::add_partitions_to_txn, 3, out.no_tags());
}

Request end_txn_request(const std::string& transactional_id, const kafka::TransactionEnd& end) {
  auto out = begin_with(transactional_id);
  out.integer(end.producer.producer_id).integer(end.producer.epoch);
  out.integer(static_cast<std::int8_t>(end.outcome == kafka::TransactionOutcome::commit));
  return request_of(ApiKey::end_txn, end.raises_epoch ? 5 : 4, out);
}

Request fetch_request(const kafka::TopicPartition& partition, std::optional<mapping::TopicId> topic_id) {
  constexpr std::int32_t none = -1, size_max = 1 << 20;
  codec::Writer out(true);
  out.integer(none).integer(0).integer(0).integer(size_max).integer(std::int8_t{0}).integer(0).integer(none).array(1);
  if (topic_id)
    out.raw(topic_id->bytes);
  else
    out.string(partition.topic);
  out.array(1).integer(partition.partition).integer(none).integer(std::int64_t{0}).integer(none);
  out.integer(std::int64_t{none}).integer(size_max).no_tags().no_tags();
  return request_of(ApiKey::fetch, topic_id ? 13 : 12, out.array(0).string(""));
}

Request produce_request(const ProduceRequest& request) {
  constexpr std::int16_t acks_all = -1;
  auto out = begin_with(request.transactional_id);
  out.integer(acks_all).integer(std::int32_t{30'000}).array(1);
  if (request.version >= produce_by_topic_id)
    out.raw(request.topic_id.bytes);
  else
    out.string(request.topic);
  out.array(request.batches.size());
  for (const auto& [partition, batch] : request.batches) out.integer(partition).bytes(batch).no_tags();
  return request_of(ApiKey::produce, request.version, out.no_tags());
}

Message Message::read_request(Bytes frame) {
  Message message(std::move(frame));
  codec::Cursor in(message.frame_);
  in.take(codec::frame_prefix_size);
  message.key = static_cast<ApiKey>(in.integer<std::int16_t>());
  message.version = in.integer<std::int16_t>();
  message.correlation_id = in.integer<std::int32_t>();
  const auto client_id = in.take(in.integer<std::uint16_t>());
  message.client_id.assign(reinterpret_cast<const char*>(client_id.data()), client_id.size());
  const auto& table = request_table(message.key);
  message.is_flexible = table.is_flexible(message.version);
  if (message.is_flexible) in.unsigned_varint();  // no tagged fields
  message.read(table, in);
  return message;
}

Message Message::read_response(ApiKey key, codec::Version version, Bytes frame) {
  Message message(std::move(frame));
  codec::Cursor in(message.frame_);
  in.take(codec::frame_prefix_size);
  message.key = key;
  message.version = version;
  message.correlation_id = in.integer<std::int32_t>();
  if (key != ApiKey::api_versions) in.unsigned_varint();  // no tagged fields
  message.read(response_table(key), in);
  return message;
}

void Message::read(const codec::Message& table, codec::Cursor& in) {
  auto fields = codec::read_message(table, version, in);
  if (!fields || in.remaining() > 0) throw std::logic_error("malformed " + std::string(table.name));
  fields_ = std::move(*fields);
}

kafka::Code Message::error() const {
  if (key == ApiKey::offset_commit || key == ApiKey::txn_offset_commit)
    return error_in(fields_["Topics"].elements.at(0)["Partitions"].elements.at(0));
  return error_in(fields_.declares("ErrorCode") ? fields_ : partitions().at(0));
}

const std::vector<codec::MessageValue>& Message::partitions() const {
  return fields_["Responses"].elements.at(0)["PartitionResponses"].elements;
}

kafka::ProducerEpoch Message::producer() const {
  return {fields_["ProducerId"].number, static_cast<std::int16_t>(fields_["ProducerEpoch"].number)};
}

kafka::Code error_in(const codec::MessageValue& fields) {
  return static_cast<kafka::Code>(fields["ErrorCode"].number);
}

mapping::TopicId topic_id_in(const codec::MessageValue& fields) {
  mapping::TopicId id;
  std::ranges::copy(fields["TopicId"].bytes, id.bytes.begin());
  return id;
}

}  // namespace memory::wire
