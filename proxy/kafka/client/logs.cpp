// The client's calls that go to a partition's leader.
#include "proxy/kafka/client/client.hpp"

namespace proxy::kafka {
namespace {

Async<std::int64_t> offset_once(Client& client, const TopicPartition& partition, OffsetSpec spec, Freshness freshness) {
  const auto leader = co_await client.leader(partition, freshness);
  co_return co_await client.list_offset(partition, leader, spec);
}

Async<Fetched> read_once(Client& client, const TopicPartition& partition, FetchRequest request, Freshness freshness) {
  const auto leader = co_await client.leader(partition, freshness);
  co_return co_await client.fetch(partition, leader, request);
}

}  // namespace

Async<std::int64_t> Client::list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec) {
  return cluster_.request<std::int64_t>(leader.node, {"ListOffsets", "Describe", partition.topic},
                                        [&](Broker& to) { return to.list_offset(partition, leader, spec); });
}

Async<std::int64_t> Client::offset_at(const TopicPartition& partition, Leader leader, std::int64_t timestamp) {
  return cluster_.request<std::int64_t>(leader.node, {"ListOffsets", "Describe", partition.topic},
                                        [&](Broker& to) { return to.offset_at(partition, leader, timestamp); });
}

Async<EpochEnd> Client::epoch_end(TopicPartition partition, Leader leader, std::int32_t epoch) {
  const auto end =
      co_await cluster_.request<EpochEnd>(leader.node, {"OffsetForLeaderEpoch", "Describe", partition.topic},
                                          [&](Broker& to) { return to.epoch_end(partition, leader, epoch); });
  if (end.offset >= 0 || epoch != leader.epoch) co_return end;
  // A replica that was moved to another directory knows its current epoch only after an append (KAFKA-15608).
  const auto log_end = co_await list_offset(partition, leader, OffsetSpec::log_end);
  co_return EpochEnd{epoch, log_end};
}

Async<Fetched> Client::fetch(const TopicPartition& partition, Leader leader, FetchRequest request) {
  return cluster_.request<Fetched>(leader.node, {"Fetch", "Read", partition.topic},
                                   [&](Broker& to) { return to.fetch(partition, leader, request); });
}

Async<std::vector<ProducerState>> Client::describe_producers(const TopicPartition& partition, Leader leader) {
  return cluster_.request<std::vector<ProducerState>>(leader.node, {"DescribeProducers", "Read", partition.topic},
                                                      [&](Broker& to) { return to.describe_producers(partition); });
}

Async<std::int64_t> Client::log_size(const TopicPartition& partition, std::int32_t node) {
  return cluster_.request<std::int64_t>(node, {"DescribeLogDirs"}, [&](Broker& to) { return to.log_size(partition); });
}

Async<Produced> Client::produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                                SendGuard guard, BatchKind kind) {
  return cluster_.request<Produced>(leader.node, {"Produce", "Write", partition.topic}, [&](Broker& to) {
    return to.produce(partition, leader, batch, kind, std::move(guard));
  });
}

Async<Produced> Client::produce_run(const TopicPartition& partition, Leader leader, BatchRun batches, SendGuard guard) {
  return cluster_.request<Produced>(leader.node, {"Produce", "Write", partition.topic}, [&](Broker& to) {
    return to.produce_run(partition, leader, std::move(batches), std::move(guard));
  });
}

Async<std::optional<std::int64_t>> Client::stored_id(const TopicPartition& partition, Leader leader,
                                                     std::int64_t producer_id) {
  return cluster_.request<std::optional<std::int64_t>>(
      leader.node, {"ApiVersions"}, [&](Broker& to) { return to.stored_id(partition, leader, producer_id); });
}

Async<> Client::write_markers(const TopicPartition& partition, Leader leader, Markers markers, SendGuard guard) {
  try {
    co_await cluster_.request<void>(leader.node, {"WriteTxnMarkers", "Alter", partition.topic},
                                    [&](Broker& to) { return to.write_markers(partition, markers, guard); });
  } catch (const Error& error) {
    if (!error.is_authorization_failure()) throw;
    throw Error(error.code(), std::string(error.what()) + " (ClusterAction instead of Alter before Kafka 3.8)");
  }
}

Async<> Client::write_pipelined(const TopicPartition& partition, Leader leader, PipelinedWrite write, SendGuard guard) {
  return cluster_.request<void>(leader.node, {"WriteTxnMarkers", "Alter", partition.topic}, [&](Broker& to) {
    return to.write_pipelined(partition, leader, std::move(write), std::move(guard));
  });
}

Async<bool> Client::closes_after_refusal(const std::string& topic, Leader leader) {
  return cluster_.request<bool>(leader.node, {"Produce", "Write", topic},
                                [&](Broker& to) { return to.closes_after_refusal(topic, leader); });
}

Async<> Client::delete_records(const TopicPartition& partition, Leader leader, std::int64_t before, SendGuard guard) {
  // Brokers take -1 for the high watermark, so an unknown offset would delete everything.
  if (before < 0) throw std::invalid_argument("DeleteRecords with a negative offset");
  return cluster_.request<void>(leader.node, {"DeleteRecords", "Delete", partition.topic},
                                [&](Broker& to) { return to.delete_records(partition, before, guard); });
}

Async<std::int64_t> Client::offset(const TopicPartition& partition, OffsetSpec spec) {
  return retry([this, partition = partition, spec](Freshness freshness) {
    return offset_once(*this, partition, spec, freshness);
  });
}

Async<std::vector<std::int64_t>> Client::offsets(const std::string& topic, std::int32_t partitions, OffsetSpec spec) {
  std::vector<Async<std::int64_t>> pending;
  for (TopicPartition one{topic, 0}; one.partition < partitions; ++one.partition) pending.push_back(offset(one, spec));
  return gather(std::move(pending));
}

Async<Fetched> Client::read(const TopicPartition& partition, FetchRequest request) {
  return retry([this, partition = partition, request](Freshness freshness) {
    return read_once(*this, partition, request, freshness);
  });
}

}  // namespace proxy::kafka
