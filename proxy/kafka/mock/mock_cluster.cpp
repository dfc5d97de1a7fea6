#include "proxy/kafka/mock/mock_cluster.hpp"

#include <fmt/format.h>

#include <string_view>

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "config/parse.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"

namespace proxy {
namespace {

Async<> write_batches(kafka::Client& client, kafka::TopicPartition partition, const MockCluster::Batches& batches) {
  const auto leader = co_await client.leader(partition, kafka::Freshness::refreshed);
  const kafka::SendGuard none;
  for (const auto& batch : batches) co_await client.produce(partition, leader, batch, none);
}

Async<MockCluster::Batches> read_batches(kafka::Client& client, kafka::TopicPartition partition) {
  const auto end = co_await client.offset(partition, kafka::OffsetSpec::high_watermark);
  MockCluster::Batches batches;
  for (kafka::FetchRequest request; request.offset < end;) {
    auto fetched = co_await client.read(partition, request);
    const auto batch = codec::take_batch(fetched.records);
    if (batch.empty()) throw std::runtime_error(fmt::format("no batch at {}", request.offset));
    auto header = codec::load<codec::RecordBatchHeader>(batch);
    request.offset = header.last_offset() + 1;
    header.base_offset = 0;
    header.partition_leader_epoch = -1;
    codec::store(batch, header);
    batches.emplace_back(batch.begin(), batch.end());
  }
  co_return batches;
}

}  // namespace

MockCluster::MockCluster(int brokers) {
  auto* conf = rd_kafka_conf_new();
  rd_kafka_conf_set_log_cb(conf, [](const rd_kafka_t*, int, const char*, const char*) {});
  client_.reset(rd_kafka_new(RD_KAFKA_PRODUCER, conf, nullptr, 0));
  cluster_.reset(rd_kafka_mock_cluster_new(client_.get(), brokers));
  const std::string_view all = rd_kafka_mock_cluster_bootstraps(cluster_.get());
  address_ = config::parse_host_port(all.substr(0, all.find(','))).value();
}

void MockCluster::create_topic(const std::string& topic, int partitions) {
  rd_kafka_mock_topic_create(cluster_.get(), topic.c_str(), partitions, 1);
}

void MockCluster::set_leader(const std::string& topic, int partition, int broker) {
  rd_kafka_mock_partition_set_leader(cluster_.get(), topic.c_str(), partition, broker);
}

void MockCluster::refuse_next_produce(int broker) const {
  constexpr std::int16_t produce = 0;
  rd_kafka_mock_broker_push_request_error_rtts(cluster_.get(), broker, produce, 1, RD_KAFKA_RESP_ERR_INVALID_RECORD, 0);
}

void MockCluster::set_up(int broker, bool is_up) {
  (is_up ? rd_kafka_mock_broker_set_up : rd_kafka_mock_broker_set_down)(cluster_.get(), broker);
}

void MockCluster::write(const std::string& topic, int partition, const Batches& batches) const {
  EventLoop loop;
  kafka::WireClient client(loop, {.bootstrap_servers = {address_}}, "mock cluster");
  loop.run(write_batches(client, {topic, partition}, batches));
}

MockCluster::Batches MockCluster::read(const std::string& topic, int partition) const {
  EventLoop loop;
  kafka::WireClient client(loop, {.bootstrap_servers = {address_}}, "mock cluster");
  return loop.run(read_batches(client, {topic, partition}));
}

}  // namespace proxy
