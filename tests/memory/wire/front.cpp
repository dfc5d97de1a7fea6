#include "tests/memory/wire/front.hpp"

#include <algorithm>

#include "codec/writer.hpp"
#include "tests/memory/connection.hpp"
#include "tests/memory/wire/group_front.hpp"

namespace memory::wire {
namespace {

// Reads one request, and writes the body of its response.
class Responder {
 public:
  Responder(const Handler& handler, const Message& request) : handler_(handler), request_(request) {}

  proxy::Async<Bytes> frame() {
    out_.integer(request_.correlation_id);
    if (request_.key != ApiKey::api_versions) out_.no_tags();
    switch (request_.key) {
      case ApiKey::api_versions: api_versions(); co_return out_.frame();
      case ApiKey::produce: produce(); break;
      case ApiKey::fetch: fetch(); break;
      case ApiKey::metadata: metadata(); break;
      case ApiKey::find_coordinator: find_coordinator(); break;
      case ApiKey::init_producer_id: init_producer_id(); break;
      case ApiKey::add_partitions_to_txn: add_partitions_to_txn(); break;
      case ApiKey::end_txn: end_txn(); break;
      default: co_await respond_to_member(handler_, request_, out_);
    }
    co_return out_.no_tags().frame();
  }

 private:
  std::string text(std::string_view field) const { return std::string(request_[field].text()); }

  // It lists only Produce, the one API whose version the simulated clients choose.
  void api_versions() {
    constexpr std::uint32_t epoch_tag = 1, features_tag = 2;
    const auto& options = handler_.cluster().options;
    out_.integer(std::int16_t{0}).array(1).integer(static_cast<std::int16_t>(ApiKey::produce)).integer(std::int16_t{0});
    out_.integer(options.is_kafka_3 ? produce_without_adding : produce_by_topic_id).no_tags().integer(not_throttled);
    codec::Writer features(true);
    features.array(options.feature_levels.size());
    for (const auto& [name, level] : options.feature_levels)
      features.string(name).integer<std::int16_t>(level).integer<std::int16_t>(level).no_tags();
    out_.unsigned_varint(2).unsigned_varint(epoch_tag).unsigned_varint(sizeof(std::int64_t)).integer(std::int64_t{1});
    out_.unsigned_varint(features_tag).unsigned_varint(static_cast<std::uint32_t>(features.data().size()));
    out_.raw(features.data());
  }

  void metadata() {
    std::set<std::string> names;
    for (const auto& topic : request_["Topics"].elements) names.emplace(topic["Name"].text());
    const auto known = handler_.metadata(names);
    out_.integer(not_throttled).array(known.brokers.size());
    for (const auto& [node, address] : known.brokers)
      out_.integer(node).string(address.host).integer<std::int32_t>(address.port).null_string().no_tags();
    out_.string(known.cluster_id).integer(known.controller).array(known.topics.size());
    for (const auto& [name, topic] : known.topics) {
      out_.integer(static_cast<std::int16_t>(topic.error)).string(name).raw(topic.id.bytes).integer(std::int8_t{0});
      out_.array(topic.leaders.size());
      for (std::int32_t index = 0; index < topic.partitions(); ++index)
        describe(index, *handler_.cluster().locate({name, index}).partition);
      out_.integer(std::int32_t{INT32_MIN}).no_tags();  // no authorized operations
    }
  }

  void describe(std::int32_t index, const Partition& partition) {
    out_.integer(
        static_cast<std::int16_t>(partition.leader < 0 ? kafka::Code::leader_not_available : kafka::Code::none));
    out_.integer(index).integer(partition.leader).integer(partition.log.epoch());
    for (const auto* nodes : {&partition.replicas, &partition.isr}) {
      out_.array(nodes->size());
      for (const auto node : *nodes) out_.integer(node);
    }
    out_.array(0).no_tags();
  }

  void find_coordinator() {
    const auto type =
        request_["KeyType"].number == 0 ? kafka::CoordinatorType::group : kafka::CoordinatorType::transaction;
    config::HostPort address{};
    out_.integer(not_throttled).integer(code_of([&] { address = handler_.find_coordinator(text("Key"), type); }));
    const auto& nodes = handler_.cluster().nodes;
    const auto node = std::ranges::find(nodes, address.host, [](const Node& one) { return one.advertised.host; });
    const bool is_found = node != nodes.end();
    out_.null_string().integer(is_found ? node->id : -1).string(address.host);
    out_.integer<std::int32_t>(is_found ? address.port : -1);
  }

  void init_producer_id() {
    const auto timeout_ms = static_cast<std::int32_t>(request_["TransactionTimeoutMs"].number);
    kafka::ProducerEpoch given;
    const auto error =
        code_of([&] { given = handler_.init_producer_id(text("TransactionalId"), timeout_ms, request_.producer()); });
    out_.integer(not_throttled).integer(error).integer(given.producer_id).integer(given.epoch);
  }

  void add_partitions_to_txn() {
    const kafka::ProducerEpoch producer{request_["V3AndBelowProducerId"].number,
                                        static_cast<std::int16_t>(request_["V3AndBelowProducerEpoch"].number)};
    const auto& topics = request_["V3AndBelowTopics"].elements;
    std::set<kafka::TopicPartition> partitions;
    for (const auto& topic : topics)
      for (const auto& index : topic["Partitions"].elements)
        partitions.insert({std::string(topic["Name"].text()), static_cast<std::int32_t>(index[""].number)});
    const auto error = code_of(
        [&] { handler_.add_partitions_to_transaction(text("V3AndBelowTransactionalId"), producer, partitions); });
    out_.integer(not_throttled).array(topics.size());
    for (const auto& topic : topics) {
      out_.string(topic["Name"].text()).array(topic["Partitions"].elements.size());
      for (const auto& index : topic["Partitions"].elements)
        out_.integer(static_cast<std::int32_t>(index[""].number)).integer(error).no_tags();
      out_.no_tags();
    }
  }

  void end_txn() {
    const auto outcome =
        request_["Committed"].number != 0 ? kafka::TransactionOutcome::commit : kafka::TransactionOutcome::abort;
    const kafka::TransactionEnd end{request_.producer(), outcome, request_.version >= 5};
    kafka::ProducerEpoch next;
    out_.integer(not_throttled).integer(code_of([&] {
      next = handler_.end_transaction(text("TransactionalId"), end);
    }));
    if (end.raises_epoch) out_.integer(next.producer_id).integer(next.epoch);
  }

  // Writes the topic as the request has it, and returns its name.
  std::string repeat_topic(const codec::MessageValue& topic, std::string_view name_field) {
    std::string name(topic[name_field].text());
    if (!name.empty()) {
      out_.string(name);
      return name;
    }
    const auto id = topic_id_in(topic);
    for (const auto& entry : handler_.cluster().topics)
      if (entry.second.id == id) name = entry.first;
    out_.raw(id.bytes);
    return name;
  }

  void fetch() {
    constexpr std::int64_t unknown = -1;
    const auto& topic = request_["Topics"].elements.at(0);
    out_.integer(not_throttled).integer(std::int16_t{0}).integer(std::int32_t{0}).array(1);
    const kafka::TopicPartition partition{
        repeat_topic(topic, "Topic"),
        static_cast<std::int32_t>(topic["Partitions"].elements.at(0)["Partition"].number)};
    auto end = unknown;
    const auto error = code_of([&] { end = handler_.list_offset(partition, {}, kafka::OffsetSpec::high_watermark); });
    out_.array(1).integer(partition.partition).integer(error).integer(end).integer(unknown).integer(unknown);
    out_.array(0).integer(std::int32_t{-1}).bytes({}).no_tags().no_tags();
  }

  void produce() {
    const auto& topics = request_["TopicData"].elements;
    out_.array(topics.size());
    for (const auto& topic : topics) {
      const auto id = topic_id_in(topic);
      const auto name = repeat_topic(topic, "Name");
      out_.array(topic["PartitionData"].elements.size());
      for (const auto& data : topic["PartitionData"].elements)
        append({name, static_cast<std::int32_t>(data["Index"].number)}, {.topic_id = id}, data["Records"].bytes);
      out_.no_tags();
    }
    out_.integer(not_throttled);
  }

  void append(const kafka::TopicPartition& partition, kafka::Leader leader, std::span<const std::byte> records) {
    constexpr std::int64_t unknown = -1;
    const Bytes batch(records.begin(), records.end());
    const auto id = text("TransactionalId");
    const bool adds_partition = request_.version > produce_without_adding;
    auto offset = unknown;
    const auto error = code_of([&] {
      offset = id.empty() ? handler_.produce(partition, leader, batch).base_offset
                          : handler_.produce_in_transaction(id, partition, leader, batch, adds_partition).base_offset;
    });
    out_.integer(partition.partition).integer(error).integer(offset).integer(unknown).integer(unknown);
    out_.array(0).null_string().no_tags();
  }

  const Handler& handler_;
  const Message& request_;
  codec::Writer out_{request_.is_flexible};
};

proxy::Async<> serve(Peer broker, std::string principal, std::unique_ptr<Socket> accepted) {
  proxy::Signal readable;
  const auto socket = std::move(accepted);  // a parameter would stay open until the coroutine is destroyed
  socket->notify(readable);
  const Handler handler(*broker.cluster, broker.node, principal);
  while (!socket->has_ended()) {
    co_await broker.cluster->clock.wait(readable, socket->next_arrival());
    while (auto frame = socket->take_frame()) {
      if (!broker.is_running()) co_return;
      const auto request = Message::read_request(std::move(*frame));
      Responder responder(handler, request);
      const auto response = co_await responder.frame();
      if (!broker.is_running()) co_return;
      socket->add(response);
    }
  }
}

}  // namespace

std::unique_ptr<Socket> connect(Network& network, const config::HostPort& address, std::string principal) {
  const auto [cluster, node] = network.find(address);
  if (!cluster || !cluster->node(node).is_running) return nullptr;
  auto [near, far] = Socket::pair(network.clock());
  network.adopt(serve({cluster, node, cluster->node(node).stops}, std::move(principal), std::move(far)));
  return std::move(near);
}

}  // namespace memory::wire
