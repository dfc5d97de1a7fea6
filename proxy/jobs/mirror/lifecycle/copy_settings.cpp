#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"

#include <fmt/format.h>

namespace proxy {

using State = TopicRecord::State;

// A record of a deleted topic does not count. Neither does one of another source: the last cluster of a chain can be
// switched to the first, which has the same offsets.
std::optional<TopicRecord> record_for_mirror(const std::optional<TopicRecord>& stored, const SelectedTopic& topic,
                                             const std::string& source_cluster_id) {
  if (!stored || stored->state == State::recopying) return stored;
  const bool is_of_topic = stored->destination_topic_id == topic.destination_id;
  const bool is_of_source = stored->source_cluster_id == source_cluster_id;
  // Applications that delete a promoted topic, to reset it for example, must not get the old source's records again.
  if (stored->is_promoted() && !stored->is_released && is_of_source && stored->source_topic_id == topic.id)
    return stored;
  return is_of_topic && (is_of_source || !stored->is_synced()) ? stored : std::nullopt;
}

bool is_source_recreated(const TopicRecord& record, const SelectedTopic& topic) {
  const mapping::TopicId none;
  return record.source_topic_id != topic.id && record.source_topic_id != none && topic.id != none;
}

kafka::TopicConfig real_config(kafka::TopicConfig config, const std::optional<TopicRecord>& record) {
  if (!record) return config;
  const kafka::TopicConfig real{record->real_configs()};
  // The next promotion works out a size limit and the ISR anew. For retention.ms, see held_retention().
  auto substitutes = is_a_copy(record) ? desired_config(real, config_policy(*record, Retention::none))
                                       : record->unrestored.value_or(kafka::Configs());
  if (!is_a_copy(record))
    std::erase_if(substitutes,
                  [](const auto& one) { return one.first != "retention.bytes" && one.first != min_in_sync_key; });
  else if (!config.overrides.contains(min_in_sync_key))
    substitutes[min_in_sync_key] = config.value(min_in_sync_key);
  // Applications may have moved to a copy without a promotion, and its settings been changed since.
  const auto changed = config_changes(substitutes, config);
  for (const auto& [key, value] : real.values)
    if (substitutes.contains(key) && !changed.contains(key)) config.values[key] = value;
  return config;
}

kafka::Configs delayed_retention(const TopicRecord& record, const kafka::TopicConfig& source) {
  auto earlier = record.log_start_delay.count() > 0 ? record.source_configs : kafka::Configs();
  std::erase_if(earlier,
                [&](const auto& entry) { return !retains_less(entry.first, source.value(entry.first), entry.second); });
  return earlier;
}

Retention retention_for(bool follows_log_start, const kafka::Features& features, const kafka::Permissions& at_copy,
                        const kafka::TopicConfig& copy) {
  if (!follows_log_start || !features.has_delete_records) return Retention::source;
  if (at_copy.lacks(kafka::Permission::alter_configs) && !copy.values.empty()) {
    if (number_of(copy, "retention.bytes", -1) >= 0) return Retention::source;
    if (number_of(copy, "retention.ms", -1) >= 0) return Retention::time_only;
  }
  return at_copy.lacks(kafka::Permission::remove) ? Retention::source : Retention::none;
}

SeedPhase seed_phase(State state) {
  switch (state) {
    case State::seeding: return SeedPhase::writing;
    case State::rolling: return SeedPhase::rolling;
    case State::cleaning: return SeedPhase::cleaning;
    default: return SeedPhase::none;
  }
}

ConfigPolicy config_policy(const TopicRecord& record, Retention retention) {
  return {retention, record.state == State::padding || record.state == State::seeding, seed_phase(record.state)};
}

void note_source_config(TopicRecord& record, const kafka::TopicConfig& source) {
  auto policy = config_policy(record, record.follows_log_start() ? Retention::time_only : Retention::source);
  policy.needs_padding = !record.initial_offsets.empty() || !record.seed_ends.empty();
  if (!record.seed_ends.empty()) policy.seed_phase = SeedPhase::rolling;
  record.original_configs = overridden_config(source, desired_config(source, policy));
  if (source.value("cleanup.policy").empty())  // see retention_of()
    for (const auto* key : {"cleanup.policy", "retention.ms", "retention.bytes"}) record.original_configs.erase(key);
  record.source_configs = retention_of(source);
  if (source.values.contains(min_in_sync_key)) record.source_configs[min_in_sync_key] = source.value(min_in_sync_key);
}

// It is kept apart from the real settings, because a copy with that retention would delete what the source has.
std::string held_retention(const kafka::TopicConfig& source, const std::optional<TopicRecord>& source_record) {
  const bool is_held =
      source_record && source_record->unrestored && source_record->unrestored->contains("retention.ms");
  return is_held && source.value("retention.ms") == "-1" ? source_record->real_configs()["retention.ms"] : "";
}

std::vector<std::string> describe_replaced_retention(const kafka::TopicConfig& source, const kafka::TopicConfig& copy) {
  // Another instance may have created the topic a moment ago, without limits.
  const bool has_copy_settings =
      copy.overrides.contains("message.timestamp.type") && copy.overrides.contains("compression.type");
  std::vector<std::string> lines;
  for (const auto& [key, value] : retention_of(source)) {
    const auto own = copy.value(key);
    if (!copy.overrides.contains(key) || own == value || (has_copy_settings && own == "-1")) continue;
    lines.push_back(fmt::format(
        "the destination's topic has {0}={1}, which the mirror replaces: a copy keeps records as long as the source, "
        "which has {0}={2}",
        key, own, value));
  }
  return lines;
}

RetentionRules retention_rules(const std::optional<TopicRecord>& record, const kafka::TopicConfig& source,
                               const kafka::TopicConfig& copy) {
  return {retention_limit(source, "retention.ms"), retention_limit(source, "retention.bytes"),
          record && !has_retention(copy) ? record->retained_from : std::nullopt,
          record ? record->start_offsets : std::vector<std::int64_t>()};
}

bool may_have_connector_offsets(const std::string& topic, const kafka::TopicConfig& source) {
  return is_compacted(source) && matches({"(?i).*offset.*"}, topic);
}

TopicSettings topic_settings(const SelectedTopic& topic, const std::optional<TopicRecord>& record,
                             const kafka::TopicConfig& source, const kafka::TopicConfig& copy) {
  TopicSettings settings{topic.id, topic.destination_id, true};
  settings.allows_deletion = has_delete_policy(copy);
  settings.is_source_compacted = is_compacted(source);
  settings.is_destination_compacted = is_compacted(copy);
  settings.delete_retention_ms = number_of(source, "delete.retention.ms", 0);
  settings.batch_size_max = static_cast<std::size_t>(
      std::min(number_of(copy, "max.message.bytes", 1 << 20), number_of(copy, "segment.bytes", INT32_MAX)));
  settings.retention = retention_rules(record, source, copy);
  settings.may_have_connector_offsets = may_have_connector_offsets(topic.name, source);
  if (!record) return settings;
  settings.source_id = record->source_topic_id;
  settings.is_adopted = record->is_adopted;
  settings.follows_log_start = record->follows_log_start();
  settings.log_start_delay = record->log_start_delay;
  settings.initial_offsets = record->initial_offsets;
  settings.upstream_starts = record->upstream_starts;
  settings.history_ends = record->history_ends;
  settings.seed_phase = seed_phase(record->state);
  settings.seed_ends = record->seed_ends;
  settings.reversed_at = record->reversed_at;
  settings.existed_before = record->existed_before;
  settings.complete_at = std::max(record->began_at, record->reversed_at.timestamp);
  return settings;
}

std::vector<std::int32_t> unavailable_partitions(const kafka::TopicMetadata& topic,
                                                 const std::map<std::int32_t, config::HostPort>& brokers,
                                                 std::int64_t min_in_sync) {
  std::vector<std::int32_t> unavailable;
  for (std::size_t i = 0; i < topic.leaders.size(); ++i) {
    // Brokers ask for no more replicas than the partition has.
    const bool has_quorum = topic.in_sync_counts[i] >= std::min(min_in_sync, std::ssize(topic.replicas[i]));
    if (!brokers.contains(topic.leaders[i].node) || !has_quorum) unavailable.push_back(static_cast<std::int32_t>(i));
  }
  return unavailable;
}

}  // namespace proxy
