#include "proxy/mirror/cutover/fence.hpp"

#include <fmt/ranges.h>

#include "proxy/clusters/client/security_requests.hpp"
#include "proxy/clusters/client/transaction_requests.hpp"

namespace proxy::cutover {
namespace {

using namespace std::chrono_literals;
using kafka::Freshness;

// Brokers check a batch's size before its CRC, so this one is never appended and its error shows the limit.
std::vector<std::byte> corrupt_batch_above(std::int64_t size) {
  const codec::Record record{0, "", std::string(static_cast<std::size_t>(size) + 1, 'x')};
  auto batch = codec::build_batch(std::span(&record, 1), {});
  batch[offsetof(codec::RecordBatchHeader, crc)] ^= std::byte{1};
  return batch;
}

Async<std::int64_t> stable_end(kafka::Client& client, const TopicPartition& partition, Freshness freshness) {
  const auto leader = co_await client.leader(partition, freshness);
  auto pending = client.list_offset(partition, leader, kafka::OffsetSpec::last_stable);
  const auto end = co_await client.epoch_end(partition, leader, leader.epoch);
  const auto stable = co_await pending;
  if (stable != end.offset)
    throw RetriableError(
        fmt::format("{} has an open transaction or unreplicated records at offset {}", to_string(partition), stable));
  co_return stable;
}

bool involves(const kafka::Transaction& transaction, const Topics& topics) {
  return std::ranges::any_of(topics,
                             [&](const SelectedTopic& topic) { return transaction.topics.contains(topic.name); });
}

}  // namespace

TopicRecord::Unfenced unfenced_value(const kafka::TopicConfig& config) {
  return {config.value(fence_key), config.overrides.contains(fence_key)};
}

Async<> Fence::check(const SelectedTopic& topic) {
  auto validating = client_.alter_config(topic.name, {{fence_key, "0"}}, kafka::AdminMode::validate_only);
  co_await validating;
  const auto metadata = co_await client_.topic(topic.name, Freshness::cached);
  if (std::ranges::all_of(metadata.replicas, [](const auto& replicas) { return replicas.size() <= 1; })) co_return;
  const bool is_old = co_await is_old_();
  if (is_old)
    throw FatalError(
        "before Kafka 2.6 followers apply max.message.bytes too, so the fence would stop replication. Stop the "
        "producers, and use --no-fence");
}

// DescribeClientQuotas came with that release.
Async<bool> Fence::is_before_2_6() {
  try {
    co_await kafka::describe_quotas(client_, client_.metadata().controller);
    co_return false;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return error.code() == kafka::Code::unsupported_api;
  }
}

Async<> Fence::refuse_records(const Topics& topics) {
  return for_each(topics, [this](const SelectedTopic& topic) { return set(topic, marker_size); });
}

// A producer that the first stage refuses aborts its transaction, and may begin another.
Async<> Fence::require_quiet(const Topics& topics) {
  if (topics.empty()) co_return;
  const auto before = co_await require_no_transactions(topics);
  co_await client_.scheduler().sleep(1s);
  const auto after = co_await require_no_transactions(topics);
  if (before == after) co_return;
  const auto index = static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  throw RetriableError(to_string(partitions_of(topics)[index]) +
                       " still receives writes or transaction markers: stop its producers");
}

Async<> Fence::refuse_markers(const Topics& topics) {
  if (topics.empty()) co_return;
  std::exception_ptr error;
  try {
    co_await require_no_transactions(topics);
    auto closing = for_each(topics, [this](const SelectedTopic& topic) { return set(topic, 0); });
    co_await closing;
    co_await require_no_transactions(topics);
    co_return;
  } catch (const RetriableError&) {
    error = std::current_exception();
  }
  co_await refuse_records(topics);  // lets a transaction end that began in between
  std::rethrow_exception(error);
}

Async<> Fence::set(const SelectedTopic& topic, std::int64_t size) {
  const auto metadata = co_await client_.topic(topic.name, Freshness::refreshed);
  auto altering =
      client_.alter_config(topic.name, {{fence_key, std::to_string(size)}}, kafka::AdminMode::apply, guard_of_(topic));
  co_await altering;
  std::map<std::int32_t, Async<>> probes;  // by broker, which applies a change to all of a topic's logs at once
  for (TopicPartition partition{topic.name, 0}; partition.partition < metadata.partitions(); ++partition.partition) {
    const auto& leader = metadata.leaders[static_cast<std::size_t>(partition.partition)];
    if (!probes.contains(leader.node)) probes[leader.node] = probe(partition, leader, size);
  }
  for (auto& entry : probes) co_await entry.second;
}

Async<> Fence::probe(TopicPartition partition, kafka::Leader leader, std::int64_t size) {
  auto& scheduler = client_.scheduler();
  const auto batch = corrupt_batch_above(size);
  for (const auto deadline = scheduler.now() + 10s; scheduler.now() < deadline;) {
    co_await scheduler.sleep_until(scheduler.next_tick(50ms));
    const auto config = co_await client_.describe_config_at(leader.node, partition.topic);
    if (number_of(config, fence_key, -1) != size) continue;
    try {
      co_await client_.produce(partition, leader, batch, nullptr);
      throw FatalError(to_string(partition) + " cannot be fenced: its broker ignores max.message.bytes");
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::message_too_large) co_return;
      if (error.code() == kafka::Code::corrupt_message) continue;
      if (!error.is_authorization_failure()) throw;
    }
    // Without Write there is only the broker's report, which comes a moment before its logs use the value.
    co_await scheduler.sleep(500ms);
    co_return;
  }
  throw RetriableError(fmt::format("broker {} has not applied the fence to {}", leader.node, partition.topic));
}

Async<std::vector<kafka::TopicConfig>> Fence::configs_at_leaders(const std::string& topic) {
  const auto metadata = co_await client_.topic(topic, Freshness::cached);
  std::vector<Async<kafka::TopicConfig>> pending;
  for (const auto& broker : client_.metadata().brokers)
    if (std::ranges::count(metadata.leaders, broker.first, &kafka::Leader::node) > 0)
      pending.push_back(client_.describe_config_at(broker.first, topic));
  co_return co_await gather(std::move(pending));
}

Async<> Fence::lift(const SelectedTopic& topic, TopicRecord::Unfenced original) {
  co_await client_.topic(topic.name, Freshness::refreshed);
  auto altering = original.is_override ? client_.alter_config(topic.name, {{fence_key, original.value}},
                                                              kafka::AdminMode::apply, guard_of_(topic))
                                       : client_.reset_config(topic.name, fence_key, guard_of_(topic));
  co_await altering;
  co_await client_.scheduler().sleep(500ms);  // an interrupted request for the fence may have gone to another broker
  const auto configs = co_await configs_at_leaders(topic.name);
  if (std::ranges::any_of(configs, is_fenced))
    throw RetriableError("a broker still reports the fence on " + topic.name);
}

Async<std::vector<std::int64_t>> Fence::stable_ends(const Topics& topics) {
  const auto partitions = partitions_of(topics);
  std::vector<Async<std::int64_t>> pending;
  pending.reserve(partitions.size());
  for (const auto& partition : partitions)
    pending.push_back(
        client_.retry([this, &partition](Freshness freshness) { return stable_end(client_, partition, freshness); }));
  co_return co_await gather(std::move(pending));
}

// The logs do not show a transaction whose records were all refused, and the listing may be incomplete.
Async<std::vector<std::int64_t>> Fence::require_no_transactions(const Topics& topics) {
  auto ends = stable_ends(topics);
  const auto transactions = co_await kafka::unfinished_transactions(client_);
  std::vector<std::string> ids;
  const auto now = client_.scheduler().now();
  auto earlier = std::exchange(ending_since_, {});
  for (const auto& transaction : transactions) {
    if (!involves(transaction, topics)) continue;
    // Markers that take this long were refused by an earlier fence, and will not come.
    const auto since = earlier.try_emplace(transaction.id, now).first->second;
    if (!transaction.is_ongoing) ending_since_[transaction.id] = since;
    if (transaction.is_ongoing || now < since + 3s) ids.push_back(transaction.id);
  }
  if (!ids.empty())
    throw RetriableError(
        fmt::format("these transactional ids have an open transaction: {}. Stop their producers, or wait for their "
                    "transaction.timeout.ms",
                    fmt::join(ids, ", ")));
  co_return co_await ends;
}

Async<> Fence::report_unfinished(const Topics& topics, Report& report) {
  const auto transactions = co_await kafka::unfinished_transactions(client_);
  for (const auto& transaction : transactions)
    if (involves(transaction, topics))
      report.warn("transactional id " + transaction.id +
                  " began a transaction at the old source that the fence keeps from ending. See \"Transactional "
                  "producers\" in the manual's failover page");
}

}  // namespace proxy::cutover
