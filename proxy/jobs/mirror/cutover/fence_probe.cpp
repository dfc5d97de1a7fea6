#include "proxy/jobs/mirror/cutover/fence_probe.hpp"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "codec/records.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"

namespace proxy::cutover {
namespace {

using namespace std::chrono_literals;

// Apache Kafka checks a batch's size before its CRC, so this one is never appended and its error shows the limit.
std::vector<std::byte> corrupt_batch_above(std::int64_t size) {
  const codec::Record record{0, "", std::string(static_cast<std::size_t>(size) + 1, 'x')};
  auto batch = codec::build_batch(std::span(&record, 1), {});
  batch[offsetof(codec::RecordBatchHeader, crc)] ^= std::byte{1};
  return batch;
}

}  // namespace

Async<> FenceProbe::await_limit(const FenceTarget& target, kafka::TopicMetadata metadata, std::int64_t size) {
  std::map<std::int32_t, Async<>> probes;  // by broker, which applies a change to all of a topic's logs at once
  for (TopicPartition partition{target.name, 0}; partition.partition < metadata.partitions(); ++partition.partition) {
    const auto& leader = metadata.leaders[static_cast<std::size_t>(partition.partition)];
    if (!probes.contains(leader.node)) probes[leader.node] = probe(target, partition, leader, size);
  }
  for (auto& entry : probes) co_await entry.second;
}

Async<> FenceProbe::probe(const FenceTarget& target, TopicPartition partition, kafka::Leader leader,
                          std::int64_t size) {
  constexpr int misses_max = 10;  // Apache Kafka applies a setting within moments of reporting it
  auto& scheduler = client_.scheduler();
  const auto batch = corrupt_batch_above(size);
  int misses = 0;
  for (const auto deadline = scheduler.now() + 10s; scheduler.now() < deadline;) {
    co_await scheduler.sleep_until(scheduler.next_tick(50ms));
    const auto config = co_await client_.describe_config_at(leader.node, partition.topic);
    if (number_of(config, fence_key, -1) != size) continue;
    if (misses == misses_max) co_await find_check_order(target, partition, leader);
    try {
      co_await client_.produce(partition, leader, batch, nullptr);
      throw FatalError(to_string(partition) + " cannot be fenced: its broker ignores max.message.bytes");
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::message_too_large) co_return;
      if (error.code() == kafka::Code::corrupt_message) {
        ++misses;
        const auto order = check_orders_.find(leader.node);
        if (order == check_orders_.end() || order->second == CheckOrder::size_first) continue;
      } else if (!error.is_authorization_failure() && error.code() != kafka::Code::not_enough_replicas) {
        throw;
      }
    }
    // Then there is only the broker's report, which comes a moment before its logs use the value.
    co_await scheduler.sleep(500ms);
    co_return;
  }
  throw RetriableError(fmt::format("broker {} has not applied the fence to {}", leader.node, partition.topic));
}

// A batch above the topic's own limit is too large whether or not the fence applies. One is sent to each broker.
Async<> FenceProbe::find_check_order(const FenceTarget& target, TopicPartition partition, kafka::Leader leader) {
  constexpr std::int64_t size_max = 32 << 20;  // brokers close the connection for a huge request
  if (!target.original) co_return;
  const auto limit = number_of({{{fence_key, target.original->value}}}, fence_key, INT64_MAX);
  if (limit > size_max || !check_orders_.emplace(leader.node, CheckOrder::size_first).second) co_return;
  const auto batch = corrupt_batch_above(limit);
  try {
    co_await client_.produce(partition, leader, batch, nullptr);
  } catch (const kafka::Error& error) {
    if (error.code() == kafka::Code::corrupt_message)
      check_orders_[leader.node] = CheckOrder::crc_first;
    else if (error.code() != kafka::Code::message_too_large)
      check_orders_.erase(leader.node);
  }
}

Async<> FenceProbe::require_open(const FenceTarget& target) {
  if (target.partitions == 0) co_return;
  const auto metadata = co_await client_.topic(target.name, kafka::Freshness::refreshed);
  const auto batch = corrupt_batch_above(marker_size);
  std::set<std::int32_t> probed{-1};  // a broker that becomes a leader has caught up with the settings before
  for (TopicPartition partition{target.name, 0}; partition.partition < metadata.partitions(); ++partition.partition) {
    const auto leader = metadata.leaders[static_cast<std::size_t>(partition.partition)];
    if (!probed.insert(leader.node).second) continue;
    try {
      co_await client_.produce(partition, leader, batch, nullptr);
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::message_too_large)
        throw RetriableError(fmt::format("broker {} still applies the fence to {}", leader.node, target.name));
    }
  }
}

void FenceProbe::report_unconfirmed(Report& report) const {
  if (std::ranges::contains(check_orders_ | std::views::values, CheckOrder::crc_first))
    report.warn(
        found::fence_unconfirmed, {},
        "the source's brokers report the fence, but no probe can confirm it, because they check a batch's CRC before "
        "its size",
        "A trial with that cluster as the destination shows whether they enforce it");
}

}  // namespace proxy::cutover
