#include "proxy/clusters/requests.hpp"

#include <librdkafka/rdkafka.h>

#include <algorithm>

#include "codec/client_messages.hpp"
#include "codec/messages.hpp"
#include "proxy/clusters/brokers.hpp"

namespace proxy {
namespace {

using codec::MessageValue;
using codec::Version;
using codec::Writer;

constexpr Call metadata_call{"Metadata", {12, 12}, &codec::metadata::response};
constexpr Call fetch_by_name{"Fetch", {12, 12}, &codec::fetch::response};
constexpr Call fetch_by_id{"Fetch", {13, 13}, &codec::fetch::response};
constexpr Call list_offsets_call{"ListOffsets", {7, 8}, &codec::list_offsets::response};
constexpr Call log_end_call{"OffsetForLeaderEpoch", {4, 4}, &codec::offset_for_leader_epoch::response};
constexpr Call producers_call{"DescribeProducers", {0, 0}, &codec::describe_producers::response};
constexpr Call markers_call{"WriteTxnMarkers", {1, 1}, &codec::write_txn_markers::response};
constexpr Call delete_records_call{"DeleteRecords", {2, 2}, &codec::delete_records::response};

constexpr std::int32_t no_epoch = -1;
constexpr std::int32_t no_replica = -1;

template <typename Number>
Number number(const MessageValue& fields, std::string_view name) {
  return static_cast<Number>(fields[name].number);
}

std::int16_t error_code_of(const MessageValue& fields) {
  return number<std::int16_t>(fields, "ErrorCode");
}

// The first partition of the first topic; where there is none, all its fields are 0.
const MessageValue& first_partition(const MessageValue& response) {
  static const MessageValue absent;
  const auto& topics = response["Topics"].elements;
  if (topics.empty() || topics[0]["Partitions"].elements.empty()) return absent;
  return topics[0]["Partitions"].elements[0];
}

// A topic with one partition, whose own fields `write` adds.
template <typename Write>
void write_partition(Writer& body, const TopicPartition& partition, Write write) {
  body.array(1).string(partition.topic).array(1);
  write();
  body.no_tags().no_tags();
}

template <typename Order>
bool is_same_topic(const Order& one, const Order& other) {
  if constexpr (requires { one.topic_id; })
    if (one.topic_id != other.topic_id) return false;
  return one.partition.topic == other.partition.topic;
}
constexpr auto write_name = [](Writer& body, const auto& order) { body.string(order.partition.topic); };

// Topics with their partitions; orders of one topic must follow each other.
template <typename Order, typename Write, typename WriteTopic = decltype(write_name)>
void write_topics(Writer& body, std::span<const Order> orders, Write write, WriteTopic write_topic = write_name) {
  const auto end_of_topic = [](std::span<const Order> rest) {
    return std::ranges::find_if(rest, [&](const Order& order) { return !is_same_topic(order, rest.front()); });
  };
  std::size_t topics = 0;
  for (auto rest = orders; !rest.empty(); ++topics) rest = {end_of_topic(rest), rest.end()};
  body.array(topics);
  while (!orders.empty()) {
    const std::span<const Order> topic(orders.begin(), end_of_topic(orders));
    write_topic(body, topic.front());
    body.array(topic.size());
    for (const auto& order : topic) {
      write(order);
      body.no_tags();
    }
    body.no_tags();
    orders = orders.subspan(topic.size());
  }
}

asio::awaitable<Result<LogOffset>> list_offset(Broker& leader, TopicPartition partition, std::int64_t which,
                                               Isolation isolation) {
  const BrokerConnection::WriteBody write = [&](Writer& body, Version) {
    body.integer(no_replica).integer(static_cast<std::int8_t>(isolation));
    write_partition(body, partition, [&] { body.integer(partition.partition).integer(no_epoch).integer(which); });
    body.no_tags();
  };
  const auto response = co_await leader.ask(list_offsets_call, write);
  if (!response) co_return response.error();
  const auto& listed = first_partition(response->fields);
  co_return LogOffset{error_code_of(listed), listed["Offset"].number};
}

}  // namespace

const Call produce_named{"Produce", {9, 9}, &codec::produce::response};

std::string to_string(const TopicPartition& partition) {
  return partition.topic + "-" + std::to_string(partition.partition);
}

std::string error_text(std::int16_t error_code) {
  return std::to_string(error_code) + " (" + rd_kafka_err2str(static_cast<rd_kafka_resp_err_t>(error_code)) + ")";
}

asio::awaitable<Result<ClusterMetadata>> ask_metadata(BrokerConnection& broker, std::vector<std::string> topics) {
  const BrokerConnection::WriteBody write = [&](Writer& body, Version) {
    body.array(topics.size());
    for (const auto& topic : topics) body.raw(mapping::TopicId{}.bytes).string(topic).no_tags();
    body.integer(std::int8_t{0}).integer(std::int8_t{0}).no_tags();  // none is created, no operations are told
  };
  const auto response = co_await broker.ask(metadata_call, write);
  if (!response) co_return response.error();
  ClusterMetadata metadata;
  metadata.cluster_id = response->fields["ClusterId"].text();
  for (const auto& node : response->fields["Brokers"].elements)
    metadata.nodes[number<std::int32_t>(node, "NodeId")] = {std::string(node["Host"].text()),
                                                            number<std::uint16_t>(node, "Port")};
  for (const auto& topic : response->fields["Topics"].elements) {
    auto& found = metadata.topics[std::string(topic["Name"].text())];
    found.error_code = error_code_of(topic);
    std::ranges::copy(topic["TopicId"].bytes, found.id.bytes.begin());
    for (const auto& partition : topic["Partitions"].elements)
      found.partitions[number<std::int32_t>(partition, "PartitionIndex")] = {
          number<std::int32_t>(partition, "LeaderId"), number<std::int32_t>(partition, "LeaderEpoch")};
  }
  co_return metadata;
}

asio::awaitable<Result<LogOffset>> ask_log_start(Broker& leader, TopicPartition partition) {
  constexpr std::int64_t earliest = -2;
  return list_offset(leader, std::move(partition), earliest, Isolation::read_uncommitted);
}

asio::awaitable<Result<LogOffset>> ask_readable_end(Broker& leader, TopicPartition partition, Isolation isolation) {
  constexpr std::int64_t latest = -1;
  return list_offset(leader, std::move(partition), latest, isolation);
}

struct LogEnds {
  explicit LogEnds(const asio::any_io_executor& executor) : news(executor, asio::steady_timer::time_point::max()) {}

  struct Order {
    TopicPartition partition;
    std::int32_t leader_epoch;
  };
  std::map<TopicPartition, Order> orders;
  std::optional<Result<std::map<TopicPartition, LogOffset>>> told;
  asio::steady_timer news;
};

asio::awaitable<Result<LogOffset>> ask_log_end(Broker& leader, TopicPartition partition, std::int32_t leader_epoch) {
  const bool is_first = !leader.log_ends;
  if (is_first) leader.log_ends = std::make_shared<LogEnds>(co_await asio::this_coro::executor);
  const auto ends = leader.log_ends;
  ends->orders.insert_or_assign(partition, LogEnds::Order{partition, leader_epoch});
  if (is_first) {
    const BrokerConnection::WriteBody write = [&](Writer& body, Version) {
      leader.log_ends.reset();  // who comes now is too late
      std::vector<LogEnds::Order> orders;
      for (const auto& [where, order] : ends->orders) orders.push_back(order);
      body.integer(no_replica);
      write_topics(body, std::span<const LogEnds::Order>(orders), [&](const LogEnds::Order& order) {
        body.integer(order.partition.partition).integer(order.leader_epoch).integer(order.leader_epoch);
      });
      body.no_tags();
    };
    const auto response = co_await leader.ask(log_end_call, write);
    if (leader.log_ends == ends) leader.log_ends.reset();
    if (!response) {
      ends->told = response.error();
    } else {
      std::map<TopicPartition, LogOffset> told;
      for (const auto& topic : response->fields["Topics"].elements)
        for (const auto& one : topic["Partitions"].elements)
          told[{std::string(topic["Topic"].text()), number<std::int32_t>(one, "Partition")}] = {
              error_code_of(one), one["EndOffset"].number};
      ends->told = std::move(told);
    }
    ends->news.cancel();
  }
  while (!ends->told) co_await ends->news.async_wait(no_throw);
  if (!*ends->told) co_return ends->told->error();
  const auto found = (*ends->told)->find(partition);
  if (found == (*ends->told)->end()) co_return failure("the leader says nothing of {}", to_string(partition));
  co_return found->second;
}

asio::awaitable<Result<ProducerStates>> ask_producers(Broker& leader, TopicPartition partition) {
  const BrokerConnection::WriteBody write = [&](Writer& body, Version) {
    body.array(1).string(partition.topic).array(1).integer(partition.partition).no_tags().no_tags();
  };
  const auto response = co_await leader.ask(producers_call, write);
  if (!response) co_return response.error();
  const auto& told = first_partition(response->fields);
  ProducerStates states{error_code_of(told), {}};
  for (const auto& producer : told["ActiveProducers"].elements)
    states.producers.push_back({producer["ProducerId"].number, number<std::int32_t>(producer, "ProducerEpoch"),
                                number<std::int32_t>(producer, "LastSequence"),
                                number<std::int32_t>(producer, "CoordinatorEpoch")});
  co_return states;
}

asio::awaitable<Result<std::int16_t>> write_markers(Broker& leader, TopicPartition partition, Markers markers,
                                                    std::function<void()> check) {
  const BrokerConnection::WriteBody write = [&](Writer& body, Version) {
    check();
    body.array(static_cast<std::size_t>(markers.count));
    for (std::int32_t i = 0; i < markers.count; ++i) {
      body.integer(markers.producer_id).integer(markers.producer_epoch).integer(std::int8_t{0});
      body.array(1).string(partition.topic).array(1).integer(partition.partition).no_tags();
      body.integer(markers.coordinator_epoch + i * markers.step).no_tags();
    }
    body.no_tags();
  };
  const auto response = co_await leader.ask(markers_call, write);
  if (!response) co_return response.error();
  for (const auto& marker : response->fields["Markers"].elements)
    for (const auto& topic : marker["Topics"].elements)
      for (const auto& one : topic["Partitions"].elements)
        if (const auto code = error_code_of(one); code != error::none) co_return code;
  co_return error::none;
}

asio::awaitable<Result<std::int16_t>> delete_records(Broker& leader, TopicPartition partition, std::int64_t offset) {
  constexpr std::int32_t timeout_ms = 5000;
  const BrokerConnection::WriteBody write = [&](Writer& body, Version) {
    write_partition(body, partition, [&] { body.integer(partition.partition).integer(offset); });
    body.integer(timeout_ms).no_tags();
  };
  const auto response = co_await leader.ask(delete_records_call, write);
  if (!response) co_return response.error();
  co_return error_code_of(first_partition(response->fields));
}

const Call& fetch_call(std::span<const FetchOrder> orders) {
  // A cluster that was once upgraded from 2.7 or older may have none.
  const bool are_known =
      std::ranges::none_of(orders, [](const FetchOrder& order) { return order.topic_id == mapping::TopicId{}; });
  return are_known ? fetch_by_id : fetch_by_name;
}

void write_fetch(Writer& body, std::span<const FetchOrder> orders, const FetchLimits& limits, Isolation isolation) {
  constexpr std::int32_t no_session = 0, no_session_epoch = -1;
  body.integer(no_replica).integer(static_cast<std::int32_t>(limits.wait.count())).integer(std::int32_t{1});
  body.integer(limits.size_max).integer(static_cast<std::int8_t>(isolation));
  body.integer(no_session).integer(no_session_epoch);
  const auto write_order = [&](const FetchOrder& order) {
    body.integer(order.partition.partition).integer(no_epoch).integer(order.offset).integer(order.last_epoch);
    body.integer(std::int64_t{-1}).integer(limits.partition_size_max);
  };
  if (&fetch_call(orders) == &fetch_by_id)
    write_topics(body, orders, write_order, [](Writer& to, const FetchOrder& order) { to.raw(order.topic_id.bytes); });
  else
    write_topics(body, orders, write_order);
  body.array(0).string("").no_tags();
}

std::optional<FetchResponse> read_fetch(const MessageValue& response, std::span<const FetchOrder> orders) {
  if (error_code_of(response) != error::none) return std::nullopt;
  std::map<mapping::TopicId, std::string> names;
  for (const auto& order : orders) names.try_emplace(order.topic_id, order.partition.topic);
  FetchResponse fetched;
  for (const auto& topic : response["Responses"].elements) {
    std::string name(topic["Topic"].text());
    if (name.empty()) {
      mapping::TopicId id;
      std::ranges::copy(topic["TopicId"].bytes, id.bytes.begin());
      const auto known = names.find(id);
      if (known == names.end()) return std::nullopt;
      name = known->second;
    }
    for (const auto& partition : topic["Partitions"].elements) {
      auto& one = fetched[{name, number<std::int32_t>(partition, "PartitionIndex")}];
      one.error_code = error_code_of(partition);
      one.high_watermark = partition["HighWatermark"].number;
      one.last_stable_offset = partition["LastStableOffset"].number;
      one.log_start_offset = partition["LogStartOffset"].number;
      for (const auto& aborted : partition["AbortedTransactions"].elements)
        one.aborted.push_back({aborted["ProducerId"].number, aborted["FirstOffset"].number});
      one.records = partition["Records"].bytes;
      if (const auto& diverging = partition["DivergingEpoch"]; !diverging.elements.empty())
        one.diverges_from = diverging["EndOffset"].number;
    }
  }
  return fetched;
}

asio::awaitable<Result<FetchedAlone>> fetch_alone(Broker& leader, FetchOrder order, Isolation isolation,
                                                  std::int32_t size_max) {
  // Where nothing comes at once there is a hole, or a remote storage that needs its time.
  const FetchLimits limits{.wait = std::chrono::milliseconds(500), .partition_size_max = size_max};
  const std::span<const FetchOrder> orders(&order, 1);
  const BrokerConnection::WriteBody write = [&](Writer& body, Version) {
    write_fetch(body, orders, limits, isolation);
  };
  constexpr int attempts_max = 100;  // a broker that limits this client answers without the partition
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    auto response = co_await leader.ask(fetch_call(orders), write);
    if (!response) co_return response.error();
    auto fetched = read_fetch(response->fields, orders);
    if (!fetched) co_return Failure{"Fetch was refused"};
    if (fetched->empty()) continue;
    auto& one = fetched->begin()->second;
    if (one.error_code == error::none && one.records.empty() && one.last_stable_offset > order.offset) {
      constexpr std::int64_t earliest_local = -4;  // KIP-405
      const auto local = co_await list_offset(leader, order.partition, earliest_local, Isolation::read_uncommitted);
      if (!local) co_return local.error();
      if (local->error_code != error::none || local->offset < 0)
        co_return failure("{}: the local log start is unknown: error {}", to_string(order.partition),
                          error_text(local->error_code));
      if (local->offset > order.offset)
        co_return failure("{}: the remote storage has not answered for offset {}", to_string(order.partition),
                          order.offset);
    }
    co_return FetchedAlone{std::move(response->bytes), std::move(one)};
  }
  co_return failure("{}: Fetch is answered without the partition: is this client's quota used up?",
                    to_string(order.partition));
}

void write_produce(Writer& body, std::span<const AppendOrder> orders, std::chrono::milliseconds timeout) {
  constexpr std::int16_t acks_all = -1;
  std::size_t size = 100;
  for (const auto& order : orders) size += order.batch.size() + order.partition.topic.size() + 20;
  body.data().reserve(body.data().size() + size);
  body.null_string().integer(acks_all).integer(static_cast<std::int32_t>(timeout.count()));
  write_topics(body, orders,
               [&](const AppendOrder& order) { body.integer(order.partition.partition).bytes(order.batch); });
  body.no_tags();
}

std::map<TopicPartition, Appended> read_produce(const MessageValue& response) {
  std::map<TopicPartition, Appended> appended;
  for (const auto& topic : response["Responses"].elements)
    for (const auto& partition : topic["PartitionResponses"].elements)
      appended[{std::string(topic["Name"].text()), number<std::int32_t>(partition, "Index")}] = {
          error_code_of(partition), partition["BaseOffset"].number, std::string(partition["ErrorMessage"].text())};
  return appended;
}

}  // namespace proxy
