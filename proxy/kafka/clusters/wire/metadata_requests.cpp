// The requests about the cluster and a broker's APIs.
#include "codec/api_names.hpp"
#include "codec/security_messages.hpp"
#include "proxy/kafka/clusters/wire/metadata_api.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

TopicMetadata read_topic(const codec::MessageValue& fields) {
  TopicMetadata topic{code_of(fields), topic_id_of(fields), {}};
  topic.is_internal = fields["IsInternal"].number != 0;
  const auto& partitions = fields["Partitions"].elements;
  topic.leaders.resize(partitions.size());
  topic.replicas.resize(partitions.size());
  topic.in_sync_counts.resize(partitions.size());
  for (const auto& partition : partitions) {
    const auto index = static_cast<std::size_t>(partition["PartitionIndex"].number);
    if (index >= partitions.size()) continue;
    topic.leaders[index] = {int32_of(partition["LeaderId"]), int32_of(partition["LeaderEpoch"]), topic.id};
    for (const auto& node : partition["ReplicaNodes"].elements)
      topic.replicas[index].push_back(int32_of(node.elements[0]));
    topic.in_sync_counts[index] = static_cast<std::int32_t>(partition["IsrNodes"].elements.size());
  }
  return topic;
}

Metadata read_metadata(const codec::MessageValue& response) {
  Metadata metadata{string_of(response["ClusterId"]), {}, int32_of(response["ControllerId"]), {}};
  for (const auto& fields : response["Brokers"].elements)
    metadata.brokers[int32_of(fields["NodeId"])] = {string_of(fields["Host"]),
                                                    static_cast<std::uint16_t>(fields["Port"].number)};
  for (const auto& fields : response["Topics"].elements)
    metadata.topics[string_of(fields["Name"])] = read_topic(fields);
  return metadata;
}

}  // namespace

void write_metadata(const std::optional<std::set<std::string>>& topics, codec::Writer& body, codec::Version version) {
  constexpr std::int8_t no = 0;
  if (topics) {
    body.array(topics->size());
    for (const auto& topic : *topics) {
      if (version >= 10) body.raw(mapping::TopicId{}.bytes);
      body.string(topic).no_tags();
    }
  } else {
    body.null_array();
  }
  body.integer(no);                                     // AllowAutoTopicCreation
  if (version >= 8 && version <= 10) body.integer(no);  // IncludeClusterAuthorizedOperations
  if (version >= 8) body.integer(no);                   // IncludeTopicAuthorizedOperations
  body.no_tags();
}

Async<Metadata> WireBroker::metadata(std::optional<std::set<std::string>> topics) {
  auto& connection = channel(Lane::metadata);
  const BrokerConnection::WriteBody write = std::bind_front(write_metadata, std::move(topics));
  co_await connection.ready(metadata_call);
  const bool has_epoch_ends = offers_epoch_ends(connection);
  const auto response = co_await connection.send(metadata_call, write);
  auto metadata = read_metadata(response->fields);
  metadata.has_epoch_ends = has_epoch_ends;
  co_return metadata;
}

// Each of these API versions came with the same release as the feature.
Async<Features> WireBroker::features() {
  static constexpr Call any_metadata{"Metadata", {0, 12}, &codec::metadata::response};
  auto& connection = channel(Lane::metadata);
  co_await connection.ready(any_metadata);
  Features features{
      connection.offers({"DescribeClientQuotas", codec::since(0), &codec::describe_client_quotas::response}),
      connection.offers({"Produce", codec::since(13), &codec::produce::response}),
      connection.offers({"ApiVersions", codec::since(5), &codec::api_versions::response})};
  note_write_features(connection, features);
  co_return features;
}

Async<FeatureLevels> WireBroker::feature_levels() {
  static constexpr Call call{"ApiVersions", {3, 3}, &codec::api_versions::response};
  const BrokerConnection::WriteBody write = [](codec::Writer& body, codec::Version) {
    body.string("mirrorpid").string("1").no_tags();
  };
  auto& connection = channel(Lane::metadata);
  co_await connection.ready(call);
  const auto response = co_await connection.send(call, write);
  if (const auto code = code_of(response->fields); code != Code::none) throw broker_error(code);
  FeatureLevels levels;
  for (const auto& feature : response->fields["FinalizedFeatures"].elements)
    levels[string_of(feature["Name"])] = static_cast<std::int16_t>(feature["MaxVersionLevel"].number);
  co_return levels;
}

Async<LowestVersions> WireBroker::lowest_versions() {
  static constexpr Call call{"ApiVersions", {0, 2}, &codec::api_versions::response};
  constexpr std::int16_t produce = codec::api("Produce"), fetch = codec::api("Fetch");
  const BrokerConnection::WriteBody write = [](codec::Writer&, codec::Version) {};
  auto& connection = channel(Lane::metadata);
  co_await connection.ready(call);
  const auto response = co_await connection.send(call, write);
  if (const auto code = code_of(response->fields); code != Code::none) throw broker_error(code);
  LowestVersions versions;
  for (const auto& api : response->fields["ApiKeys"].elements)
    versions[static_cast<std::int16_t>(api["ApiKey"].number)] = static_cast<std::int16_t>(api["MinVersion"].number);
  // Kafka 4 has dropped the old message formats, but lists their Produce versions for librdkafka (KAFKA-18659).
  if (versions[fetch] >= 4) versions[produce] = std::max<std::int16_t>(versions[produce], 3);
  co_return versions;
}

Async<Nothing> WireBroker::require_apis(Use use) {
  std::vector<const Call*> apis;
  add_log_apis(apis, use);
  add_admin_apis(apis, use);
  add_group_apis(apis);
  for (const auto* api : apis) co_await channel(Lane::metadata).ready(*api);
  co_return Nothing();
}

}  // namespace proxy::kafka
