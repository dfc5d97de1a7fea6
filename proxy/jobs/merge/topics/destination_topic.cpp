#include "proxy/jobs/merge/topics/destination_topic.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/topics/topic_config.hpp"

namespace proxy {
namespace {

// It means "never", like the highest value, and no operator would choose it. Unlike a record in some topic, a setting
// needs no further permission, and the merges of all sources see it.
constexpr const char* own_never = "9223372036854775040";

// A lower value removes records earlier from a compacted topic.
constexpr std::array compaction_delays{"delete.retention.ms", "min.compaction.lag.ms"};
constexpr const char* erasure_key = "max.compaction.lag.ms";

std::string retention_text(const kafka::TopicConfig& topic) {
  auto text = fmt::format("cleanup.policy={} retention.ms={} retention.bytes={}", topic.value("cleanup.policy"),
                          topic.value("retention.ms"), topic.value("retention.bytes"));
  for (const auto* key : compaction_delays)
    if (is_compacted(topic)) text += fmt::format(" {}={}", key, topic.value(key));
  return text;
}

bool compacts_earlier(const kafka::TopicConfig& topic, const kafka::TopicConfig& other, const char* key) {
  return is_compacted(topic) && is_compacted(other) && number_of(topic, key, INT64_MAX) < number_of(other, key, 0);
}

// A topic that gets a history compacts once that is copied. In a chain, the source can be such a topic too.
bool erases_later(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  if (!is_compacted(source) || has_history_settings(source) || topic.value(erasure_key) == own_never) return false;
  return number_of(source, erasure_key, INT64_MAX) <
         (is_compacted(topic) ? number_of(topic, erasure_key, 0) : INT64_MAX);
}

// The topic without the retention that its owner has chosen. A compacted source needs all of its keys, however old.
kafka::TopicConfig without_owners_retention(kafka::TopicConfig topic, const kafka::TopicConfig& source) {
  if (is_created_by_merge(topic) || !has_delete_policy(source)) return topic;
  for (const auto* key : {"retention.ms", "retention.bytes"})
    if (topic.overrides.contains(key)) topic.values[key] = "-1";
  return topic;
}

std::string earlier_removal(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  return fmt::format("removes records that the source keeps: it has {}, and needs {}", retention_text(topic),
                     retention_text(source));
}

}  // namespace

bool keeps_as_much(const kafka::TopicConfig& topic, const kafka::TopicConfig& other) {
  const auto is_lower = [&](const std::string& key) {
    return retains_less(key, std::to_string(retention_limit(topic, key)), std::to_string(retention_limit(other, key)));
  };
  const auto is_earlier = [&](const char* key) { return compacts_earlier(topic, other, key); };
  return (!is_compacted(topic) || is_compacted(other)) && !is_lower("retention.ms") && !is_lower("retention.bytes") &&
         std::ranges::none_of(compaction_delays, is_earlier);
}

bool ends_compaction(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  return is_created_by_merge(topic) && is_compacted(topic) && !source.values.empty() && !is_compacted(source);
}

bool ends_retention(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  return is_created_by_merge(topic) && !is_compacted(topic) && is_compacted(source) &&
         retention_limit(topic, "retention.ms") >= 0 && retention_limit(source, "retention.ms") < 0;
}

// Brokers refuse a maximum below the minimum.
kafka::Configs settings_to_erase(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  if (!is_compacted(topic) || !erases_later(topic, source) ||
      number_of(source, erasure_key, 0) < number_of(topic, "min.compaction.lag.ms", 0))
    return {};
  return {{erasure_key, source.value(erasure_key)}};
}

// A compacted source is kept by unlimited retention. Compaction would remove other sources' records.
kafka::Configs settings_to_keep(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  kafka::Configs settings;
  const bool changes_policy = ends_compaction(topic, source);
  if (changes_policy) settings["cleanup.policy"] = "delete";
  for (const auto* key : {"retention.ms", "retention.bytes"}) {
    const auto own = std::to_string(retention_limit(topic, key)), needed = std::to_string(retention_limit(source, key));
    if (retains_less(key, own, needed))
      settings[key] = needed;
    else if (changes_policy)
      settings[key] = own;
  }
  for (const auto* key : compaction_delays)
    if (compacts_earlier(topic, source, key)) settings[key] = source.value(key);
  return settings;
}

// Unlike a mirror's copy, the topic is live from the start, and so needs min.insync.replicas.
kafka::Configs own_settings(const kafka::TopicConfig& source, std::int64_t replicas) {
  kafka::Configs settings{{creator_key, own_never}};
  const auto min_in_sync = std::min(number_of(source, "min.insync.replicas", 1), replicas);
  if (min_in_sync > 1) settings["min.insync.replicas"] = std::to_string(min_in_sync);
  return settings;
}

bool is_stamped(const kafka::TopicConfig& topic) {
  return topic.value("message.timestamp.type") == "LogAppendTime";
}

bool is_tiered(const kafka::TopicConfig& topic) {
  return topic.value("remote.storage.enable") == "true";
}

bool is_created_by_merge(const kafka::TopicConfig& topic) {
  return topic.value(creator_key) == own_never;
}

kafka::Configs history_settings() {
  return {{"segment.ms", own_never}, {"max.compaction.lag.ms", own_never}};
}

bool has_history_settings(const kafka::TopicConfig& topic) {
  return std::ranges::any_of(history_settings(), [&](const auto& one) { return topic.value(one.first) == one.second; });
}

kafka::ConfigChanges after_history(const kafka::TopicConfig& source) {
  kafka::ConfigChanges changes;
  for (const auto& setting : history_settings()) {
    const auto value = source.value(setting.first);
    if (value.empty() || value == own_never)  // in a chain, the source may be catching up too
      changes.resets.insert(setting.first);
    else
      changes.values[setting.first] = value;
  }
  return changes;
}

std::vector<std::string> content_differences(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  std::vector<std::string> differences;
  if (!source.values.empty() && !keeps_as_much(without_owners_retention(topic, source), source))
    differences.push_back(earlier_removal(topic, source));
  if (erases_later(topic, source))
    differences.push_back(fmt::format(
        "keeps values that the source has erased: it has cleanup.policy={0} {1}={2}, and needs compaction with {1}={3}",
        topic.value("cleanup.policy"), erasure_key, topic.value(erasure_key), source.value(erasure_key)));
  return differences;
}

std::vector<std::string> setting_differences(const kafka::TopicConfig& topic, const kafka::TopicConfig& source) {
  std::vector<std::string> differences;
  // Another topic's retention is its owner's choice.
  if (const auto own = retention_limit(topic, "retention.ms"), needed = retention_limit(source, "retention.ms");
      is_created_by_merge(topic) && needed >= 0 && (own < 0 || own > needed))
    differences.push_back(fmt::format(
        "keeps records for longer than this source, because a merge lowers no retention: it has retention.ms={}, and "
        "the source {}",
        own, needed));
  if (!source.values.empty() && !keeps_as_much(topic, source) &&
      keeps_as_much(without_owners_retention(topic, source), source))
    differences.push_back(earlier_removal(topic, source));
  if (is_stamped(topic)) differences.emplace_back("has LogAppendTime, which replaces the records' timestamps");
  if (const auto codec = topic.value("compression.type"); !codec.empty() && codec != "producer")
    differences.emplace_back("has its own compression.type, so its brokers compress batches again");
  if (number_of(topic, "max.message.bytes", INT64_MAX) < number_of(source, "max.message.bytes", 0))
    differences.emplace_back("has a lower max.message.bytes than the source, so large batches are split");
  return differences;
}

std::optional<std::string> partition_difference(std::int32_t partitions, std::int32_t used, std::int32_t source) {
  if (partitions > used)
    return fmt::format(
        "has more partitions ({} when all sources fit) than this one uses ({}), so other sources and producers may put "
        "the "
        "same key into another partition",
        partitions, used);
  if (source % used != 0)
    return fmt::format(
        "has {} partitions, which does not divide the source's {}, so other sources and producers may put "
        "the same key into another partition",
        used, source);
  return std::nullopt;
}

void read_configs(MergeSettings& settings, const kafka::TopicConfig& source,
                  const std::optional<kafka::TopicConfig>& destination) {
  const auto limits = [](const kafka::TopicConfig& topic) {
    return RetentionLimits{retention_limit(topic, "retention.ms"), retention_limit(topic, "retention.bytes")};
  };
  settings.is_source_compacted = is_compacted(source);
  settings.delete_retention_ms = number_of(source, "delete.retention.ms", INT64_MAX);
  settings.source_retention = limits(source);
  settings.is_stamped = destination && is_stamped(*destination);
  if (!destination) return;
  settings.is_destination_compacted = is_compacted(*destination);
  settings.keeps_codec = destination->value("compression.type") == "producer";
  settings.batch_size_max = static_cast<std::size_t>(number_of(*destination, "max.message.bytes", INT64_MAX));
  settings.destination_retention = limits(*destination);
  const auto lower_default = [&](const std::string& key) {
    const auto limit = retention_limit(*destination, key), needed = retention_limit(source, key);
    return !destination->overrides.contains(key) && (needed < 0 || limit < needed) ? limit : -1;
  };
  settings.default_retention = {lower_default("retention.ms"), lower_default("retention.bytes")};
}

kafka::TopicConfig with_retention_bytes(kafka::TopicConfig source, std::int64_t bytes) {
  if (retention_limit(source, "retention.bytes") >= 0) source.values["retention.bytes"] = std::to_string(bytes);
  return source;
}

}  // namespace proxy
