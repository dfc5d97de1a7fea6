#include "proxy/mirror/sync/first_copy.hpp"

#include <fmt/format.h>

#include "proxy/mirror/sync/seeding.hpp"

namespace proxy {
namespace {

using State = TopicRecord::State;

// Whether the partition has done what the state requires of it.
Async<bool> has_finished(kafka::Client& destination, TopicPartition partition, const TopicRecord& record,
                         bool is_overdue) {
  const auto initial = offset_of(record.initial_offsets, partition.partition);
  const auto seed_end = offset_of(record.seed_ends, partition.partition);
  if (seed_end <= initial) {
    if (initial == 0) co_return true;
    const auto end = co_await destination.offset(partition, kafka::OffsetSpec::high_watermark);
    co_return end >= initial;
  }
  if (record.state == State::seeding) co_return co_await is_fully_replicated(destination, partition, seed_end);
  if (record.state == State::rolling) co_return co_await is_fully_replicated(destination, partition, seed_end + 1);
  const auto broker = co_await replica_with_padding(destination, partition, seed_end);
  if (broker && is_overdue)
    throw RetriableError(fmt::format(
        "the log cleaner of destination broker {} has not removed the padding from {}. It may be busy, off or stuck: "
        "check log.cleaner.enable, log.cleaner.backoff.ms, its log and the topic's min.compaction.lag.ms. To use "
        "markers instead, set seeding to never "
        "and delete the topic at the destination",
        *broker, to_string(partition)));
  co_return !broker;
}

// Throws while a replica is offline. A broker that is recovering its logs begins to follow with the settings from
// before the recovery, and would append the marker without rolling.
Async<> await_setting(MirrorClusters& clusters, const SelectedTopic& topic, const char* key, double value) {
  const auto has_value = [&](const kafka::TopicConfig& config) {
    return std::strtod(config.value(key).c_str(), nullptr) == value;
  };
  const auto metadata = co_await clusters.destination.topic(topic.destination_name, kafka::Freshness::refreshed);
  std::set<std::int32_t> nodes;
  for (const auto& replicas : metadata.replicas) nodes.insert(replicas.begin(), replicas.end());
  for (int attempt = 0; attempt < 100; ++attempt) {
    std::vector<Async<kafka::TopicConfig>> pending;
    pending.reserve(nodes.size());
    for (const auto node : nodes)
      pending.push_back(clusters.destination.describe_config_at(node, topic.destination_name));
    const auto configs = co_await gather(std::move(pending));
    if (std::ranges::all_of(configs, has_value)) co_return;
    co_await clusters.scheduler.sleep(std::chrono::milliseconds(100));
  }
  throw RetriableError(fmt::format("seeding needs {}={}, which not every replica reports", key, value));
}

}  // namespace

SeedPhase seed_phase(State state) {
  switch (state) {
    case State::seeding: return SeedPhase::writing;
    case State::rolling: return SeedPhase::rolling;
    case State::cleaning: return SeedPhase::cleaning;
    default: return SeedPhase::none;
  }
}

ConfigPolicy config_policy(const TopicRecord& record) {
  return {record.follow_log_start.value_or(!record.is_adopted),
          record.state == State::padding || record.state == State::seeding, seed_phase(record.state)};
}

TopicSettings topic_settings(const TopicRecord& record, const kafka::TopicConfig& source,
                             const kafka::TopicConfig& destination) {
  TopicSettings settings{record.source_topic_id, record.destination_topic_id, record.is_adopted};
  const bool has_delete_policy = destination.value("cleanup.policy").find("delete") != std::string::npos;
  settings.follows_log_start = config_policy(record).follows_log_start;
  settings.allows_deletion = has_delete_policy;
  settings.initial_offsets = record.initial_offsets;
  settings.is_source_compacted = is_compacted(source);
  settings.is_destination_compacted = is_compacted(destination);
  settings.delete_retention_ms = number_of(source, "delete.retention.ms", 0);
  settings.batch_size_max = static_cast<std::size_t>(std::min(number_of(destination, "max.message.bytes", 1 << 20),
                                                              number_of(destination, "segment.bytes", INT32_MAX)));
  if (has_delete_policy && number_of(destination, "retention.bytes", 0) < 0) {
    const auto retention = number_of(destination, "retention.ms", 0);
    settings.assured_retention_ms = retention < 0 ? INT64_MAX : retention;
  }
  settings.seed_phase = seed_phase(record.state);
  settings.seed_ends = record.seed_ends;
  settings.reversed_at = record.reversed_at;
  return settings;
}

kafka::Configs original_configs(const kafka::TopicConfig& source, const TopicRecord& record) {
  auto policy = config_policy(record);
  policy.needs_padding = !record.initial_offsets.empty() || !record.seed_ends.empty();
  if (!record.seed_ends.empty()) policy.seed_phase = SeedPhase::rolling;
  auto originals = overridden_config(source, desired_config(source, policy));
  // Not every broker takes an empty policy, and unlimited retention means the same.
  if (source.value("cleanup.policy").empty())
    for (const auto* key : {"cleanup.policy", "retention.ms", "retention.bytes"}) originals.erase(key);
  return originals;
}

Async<std::vector<std::int64_t>> plan_seeding(MirrorClusters& clusters, const SelectedTopic& topic) {
  const auto setting = clusters.config.seeding;
  std::vector<std::int64_t> ends;
  if (setting == config::Seeding::never) co_return ends;
  std::vector<Async<HoleSurvey>> pending;
  for (TopicPartition partition{topic.name, 0}; partition.partition < topic.partitions; ++partition.partition)
    pending.push_back(survey_holes(clusters.source, partition));
  const auto surveys = co_await gather(std::move(pending));
  if (!is_worth_seeding(surveys, setting, clusters.scheduler.timestamp())) co_return ends;

  std::string obstacle;
  const auto subscribers = co_await clusters.subscribers_of(topic.destination_name);
  if (setting != config::Seeding::always && subscribers == Subscribers::some)
    obstacle = "a consumer group is subscribed to it at the destination";
  const auto broker = co_await broker_without_cleaner(clusters.destination);
  if (broker) obstacle = fmt::format("the log cleaner of destination broker {} is off", *broker);
  try {
    static const kafka::Configs temporary{
        {"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}};
    if (topic.destination_partitions > 0)  // a dry run has not created the topic
      co_await clusters.destination.alter_config(topic.destination_name, temporary, kafka::AdminMode::validate_only);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    obstacle = fmt::format("its temporary settings are refused ({})", error.what());
  }
  if (!obstacle.empty()) {
    clusters.warn(fmt::format("topic {}: not seeded, because {}. Markers fill its holes, which is much slower",
                              topic.name, obstacle));
    co_return ends;
  }
  ends.reserve(surveys.size());
  for (const auto& survey : surveys) ends.push_back(std::max<std::int64_t>(survey.last_hole, 0));
  co_return ends;
}

// A KRaft broker reports a value before its logs use it, but applies one change before it reports the next. So the
// dirty ratio is set last, and vouches for segment.ms.
Async<> begin_rolling_config(MirrorClusters& clusters, const SelectedTopic& topic, kafka::SendGuard guard) {
  auto pending = clusters.destination.alter_config(topic.destination_name, {{"segment.ms", "1"}},
                                                   kafka::AdminMode::apply, std::move(guard));
  co_await pending;
  co_await await_setting(clusters, topic, "segment.ms", 1);
}

Async<> await_rolling_config(MirrorClusters& clusters, const SelectedTopic& topic) {
  co_await await_setting(clusters, topic, "segment.ms", 1);
  co_await await_setting(clusters, topic, "min.cleanable.dirty.ratio", 0);
  co_await clusters.scheduler.sleep(std::chrono::milliseconds(500));  // for ZooKeeper, and a ratio that was 0 before
}

Async<State> next_state(MirrorClusters& clusters, const SelectedTopic& topic, const TopicRecord& record,
                        bool is_overdue) {
  if (record.state == State::mirroring || topic.destination_partitions < topic.partitions) co_return record.state;
  std::vector<Async<bool>> pending;
  for (TopicPartition partition{topic.destination_name, 0}; partition.partition < topic.partitions;
       ++partition.partition)
    pending.push_back(has_finished(clusters.destination, partition, record, is_overdue));
  const auto finished = co_await gather(std::move(pending));
  if (std::ranges::count(finished, false) > 0) co_return record.state;
  if (record.state == State::seeding) co_return State::rolling;
  co_return record.state == State::rolling ? State::cleaning : State::mirroring;
}

}  // namespace proxy
