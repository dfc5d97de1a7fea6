#include "proxy/state/topic/survey.hpp"

#include <fmt/format.h>

#include <cstring>

#include "codec/records.hpp"
#include "proxy/state/topic/settings.hpp"

namespace proxy::state_topic {
namespace {

using namespace std::chrono_literals;
using Answers = std::map<std::int32_t, kafka::Metadata>;  // by broker

enum class Extent { first_batch, all };

struct PartitionLog {
  std::int64_t start = 0, end = 0;
  Records records = {};
};

// Follows the end as it moves, because compaction may replace an unread record by a later one.
Async<PartitionLog> read_log(kafka::Client& client, kafka::TopicPartition partition, Extent extent) {
  PartitionLog log;
  log.start = co_await client.offset(partition, kafka::OffsetSpec::log_start);
  log.end = co_await client.offset(partition, kafka::OffsetSpec::high_watermark);
  kafka::FetchRequest request{log.start, kafka::FetchMode::uncommitted, 128 << 10};
  for (auto progress = client.scheduler().now(); request.offset < log.end;) {
    if (client.scheduler().now() > progress + 30s)
      throw kafka::Error(kafka::Code::no_response, to_string(partition) + " cannot be read to its end");
    auto fetched = co_await client.read(partition, request);
    log.end = std::max(log.end, fetched.high_watermark);
    if (fetched.records.empty()) co_await client.scheduler().sleep(100ms);
    for (auto batch = codec::take_batch(fetched.records); !batch.empty(); batch = codec::take_batch(fetched.records)) {
      auto records = codec::read_batch(batch);
      if (!records) throw kafka::Error(kafka::Code::invalid_record, to_string(partition) + " has a corrupt batch");
      codec::RecordBatchHeader header{};
      std::memcpy(&header, batch.data(), sizeof header);
      request.offset = header.last_offset() + 1;
      progress = client.scheduler().now();
      if (header.is_control()) continue;
      for (auto& record : *records) log.records.push_back({record.key.value_or(""), std::move(record.value)});
    }
    if (extent == Extent::first_batch && !log.records.empty()) break;
  }
  co_return log;
}

Async<std::vector<PartitionLog>> read_logs(kafka::Client& client, const std::string& topic, std::int32_t partitions,
                                           Extent extent) {
  std::vector<Async<PartitionLog>> reads;
  reads.reserve(static_cast<std::size_t>(partitions));
  for (std::int32_t index = 0; index < partitions; ++index) reads.push_back(read_log(client, {topic, index}, extent));
  return gather(std::move(reads));
}

// A topic of ours begins with a registration, unless its first records were deleted.
bool is_ours(const PartitionLog& log) {
  return log.start > 0 || std::ranges::any_of(log.records, &Record::is_registration);
}

// A replica that is down counts, because it may return without the upgrade.
std::size_t count_brokers(const kafka::Metadata& metadata) {
  std::set<std::int32_t> nodes;
  for (const auto& broker : metadata.brokers) nodes.insert(broker.first);
  const auto& usual = metadata.topic(usual_name);
  for (const auto& replicas : usual.replicas) nodes.insert_range(replicas);
  return nodes.size();
}

std::size_t count_reserving(const Answers& answers) {
  return static_cast<std::size_t>(
      std::ranges::count_if(answers, [](const auto& answer) { return answer.second.topic(usual_name).is_internal; }));
}

// Returns at least one answer. A broker that hangs must not delay the start at a cluster that reserves nothing.
Async<Answers> ask_brokers(kafka::Client& client, std::set<std::string> topics) {
  std::map<std::int32_t, Async<kafka::Metadata>> pending;
  for (const auto& broker : client.metadata().brokers) pending[broker.first] = client.metadata_at(broker.first, topics);
  Answers answers;
  const auto deadline = client.scheduler().now() + 2s;
  while (!pending.empty() && (answers.empty() || count_reserving(answers) > 0 || client.scheduler().now() < deadline)) {
    const auto done = std::ranges::find_if(pending, [](const auto& entry) { return entry.second.is_done(); });
    if (done == pending.end()) {
      co_await client.scheduler().sleep(5ms);
      continue;
    }
    try {
      answers.emplace(done->first, done->second.result());
    } catch (const kafka::Error&) {
      if (answers.empty() && pending.size() == 1) throw;
    }
    pending.erase(done);
  }
  co_return answers;
}

// Without `is_contested` the name is certain, so the records are not read, and the caller reports missing permissions.
Async<Condition> condition_of(kafka::Client& client, const Answers& answers, std::string name, bool is_contested) {
  // A broker may not know a new topic yet.
  const auto best =
      std::ranges::max_element(answers, {}, [&](const auto& answer) { return answer.second.topic(name).partitions(); });
  const auto& topic = best->second.topic(name);
  if (topic.error == kafka::Code::topic_authorization_failed) co_return Condition::hidden;
  if (topic.partitions() == 0) co_return Condition::missing;
  try {
    const auto config = co_await client.describe_config_at(best->first, name);
    if (config.value("retention.ms") == restoring_retention) co_return Condition::restoring;
    if (config.value("retention.ms") == moved_retention) co_return Condition::moved;
  } catch (const kafka::Error& error) {
    if (is_contested || error.is_retriable()) throw;
  }
  if (!is_contested) co_return Condition::used;
  const auto logs = co_await read_logs(client, name, topic.partitions(), Extent::first_batch);
  co_return std::ranges::any_of(logs, is_ours) ? Condition::used : Condition::unused;
}

// Nothing if it is missing.
Async<std::optional<kafka::TopicMetadata>> find_topic(kafka::Client& client, std::string name) {
  try {
    co_return co_await client.topic(name, kafka::Freshness::refreshed);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
  }
  co_return std::nullopt;
}

}  // namespace

Async<Location> locate(kafka::Client& client, std::string configured) {
  // Brokers log a denied request for a named topic, so the fallback is named only where it can matter.
  co_await client.refresh_metadata();
  const auto brokers = count_brokers(client.metadata());
  const bool has_fallback = client.metadata().topic(fallback_name).partitions() > 0;
  std::set<std::string> names;
  names.insert(configured);
  auto answers = co_await ask_brokers(client, names);
  const auto reserving = count_reserving(answers);
  const bool is_contested = configured == usual_name && (reserving > 0 || has_fallback);
  const auto condition = co_await condition_of(client, answers, configured, is_contested);
  if (configured != usual_name || (!is_contested && condition != Condition::moved))
    co_return located_at(configured, condition);

  names.insert(fallback_name);
  answers = co_await ask_brokers(client, names);
  const auto fallback = co_await condition_of(client, answers, fallback_name, true);
  const auto reserved = reserving == 0        ? Reserved::nowhere
                        : reserving < brokers ? Reserved::partly
                                              : Reserved::everywhere;
  co_return choose_location(reserved, condition, fallback);
}

Async<std::optional<Contents>> read_contents(kafka::Client& client, Location location) {
  const auto topic = co_await find_topic(client, location.name);
  if (!topic) co_return std::nullopt;
  const auto config = co_await client.describe_config(location.name);
  auto logs = co_await read_logs(client, location.name, topic->partitions(), Extent::all);
  const auto afterwards = co_await client.topic(location.name, kafka::Freshness::refreshed);
  if (afterwards.id != topic->id) throw std::runtime_error("the state topic was recreated while it was read");

  Contents contents;
  contents.is_restoring = config.value("retention.ms") == restoring_retention;
  contents.was_written = std::ranges::any_of(logs, [](const PartitionLog& log) { return log.end > 0; });
  contents.cleanup_policy = config.value("cleanup.policy");
  auto& snapshot = contents.snapshot;
  snapshot.cluster_id = client.metadata().cluster_id;
  snapshot.topic = location.name;
  snapshot.expiration =
      std::chrono::milliseconds(std::strtoll(config.value("delete.retention.ms").c_str(), nullptr, 10));
  for (auto& log : logs) {
    if (log.start > 0)
      contents.damage = fmt::format("records were deleted from partition {}", snapshot.partitions.size());
    // In a reserved topic these are Kafka's own.
    if (location.must_move())
      std::erase_if(log.records,
                    [](const Record& one) { return std::holds_alternative<mapping::UnknownType>(one.decode()); });
    snapshot.partitions.push_back(compacted(std::move(log.records)));
  }
  if (!contents.damage) contents.damage = damage_of(snapshot);
  co_return contents;
}

}  // namespace proxy::state_topic
