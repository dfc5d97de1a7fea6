#include "proxy/jobs/copy/topics/topic_config.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace proxy {
namespace {

using namespace std::string_view_literals;

constexpr const char* dirty_ratio = "min.cleanable.dirty.ratio";
constexpr const char* legacy_limit = "message.timestamp.difference.max.ms";
// These decide what the log holds, so the source's value counts even where it is a broker default.
constexpr std::array log_settings{
    "cleanup.policy",
    "delete.retention.ms",
    "max.compaction.lag.ms",
    "max.message.bytes",
    "min.cleanable.dirty.ratio",
    "min.compaction.lag.ms",
    "retention.bytes",
    "retention.ms",
    "segment.bytes",
    "segment.ms",
};
constexpr std::array unreplicated_prefixes{"message.", "compression.", "min.insync.", "unclean.",
                                           "remote.",  "local.",       "leader.",     "follower."};
// A lower value deletes records earlier.
constexpr std::array retention_settings{"retention.ms"sv, "retention.bytes"sv, "delete.retention.ms"sv,
                                        "min.compaction.lag.ms"sv};
// These have no effect without compaction.
constexpr std::array compaction_settings{"delete.retention.ms", "min.compaction.lag.ms"};

std::optional<std::int64_t> parse_number(std::string_view text) {
  std::int64_t value = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc()) return std::nullopt;
  return value;
}

std::int64_t limit_of(const std::string& text) {
  const auto value = parse_number(text).value_or(-1);
  return value < 0 ? INT64_MAX : value;
}

bool has_policy(const std::string& policies, std::string_view policy) {
  return policies.contains(policy);
}

bool is_retention(const std::string& key) {
  return std::ranges::contains(retention_settings, key);
}

}  // namespace

bool is_same_value(const std::string& key, const std::string& a, const std::string& b) {
  if (key == "cleanup.policy")
    return has_policy(a, "compact") == has_policy(b, "compact") && has_policy(a, "delete") == has_policy(b, "delete");
  if (key == dirty_ratio) return std::strtod(a.c_str(), nullptr) == std::strtod(b.c_str(), nullptr);
  return a == b;
}

bool is_compacted(const kafka::TopicConfig& config) {
  return has_policy(config.value("cleanup.policy"), "compact");
}

std::int64_t number_of(const kafka::TopicConfig& config, const std::string& key, std::int64_t otherwise) {
  return parse_number(config.value(key)).value_or(otherwise);
}

bool has_delete_policy(const kafka::TopicConfig& config) {
  return has_policy(config.value("cleanup.policy"), "delete");
}

std::int64_t retention_limit(const kafka::TopicConfig& config, const std::string& key) {
  return has_delete_policy(config) ? std::max<std::int64_t>(number_of(config, key, -1), -1) : -1;
}

bool has_retention(const kafka::TopicConfig& config) {
  return retention_limit(config, "retention.ms") >= 0 || retention_limit(config, "retention.bytes") >= 0;
}

bool retains_less(const std::string& key, const std::string& value, const std::string& other) {
  return is_retention(key) && limit_of(value) < limit_of(other);
}

std::vector<std::string> disputed_settings(const kafka::TopicConfig& config) {
  std::vector<std::string> lines;
  for (const auto& [key, values] : config.disputed)
    if (std::ranges::contains(log_settings, key))
      lines.push_back(fmt::format("its leaders at the source have different defaults for {} ({}), and {} counts", key,
                                  values, config.value(key)));
  return lines;
}

kafka::Configs retention_of(const kafka::TopicConfig& source) {
  kafka::Configs configs;
  // Not every broker takes an empty policy (Kafka 4.2), and unlimited retention means the same.
  if (source.value("cleanup.policy").empty()) return configs;
  for (const auto* key : {"retention.ms", "retention.bytes"})
    if (source.values.contains(key)) configs[key] = source.value(key);
  return configs;
}

// harmful_setting() catches a destination whose default is lower than Apache Kafka's.
kafka::Configs second_choices(const kafka::TopicConfig& source) {
  auto choices = retention_of(source);
  for (const auto* key : compaction_settings)
    if (!is_compacted(source) || !retains_less(key, stock_config().value(key), source.value(key))) choices[key] = "";
  return choices;
}

kafka::Configs keep_everything() {
  return {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
}

const kafka::TopicConfig& stock_config() {
  static const kafka::TopicConfig config{{{"cleanup.policy", "delete"},
                                          {"delete.retention.ms", "86400000"},
                                          {"max.compaction.lag.ms", std::to_string(INT64_MAX)},
                                          {"max.message.bytes", "1048588"},
                                          {dirty_ratio, "0.5"},
                                          {"min.compaction.lag.ms", "0"},
                                          {"retention.bytes", "-1"},
                                          {"retention.ms", "604800000"},
                                          {"segment.bytes", "1073741824"},
                                          {"segment.ms", "604800000"}}};
  return config;
}

kafka::Configs desired_config(const kafka::TopicConfig& source, ConfigPolicy policy) {
  kafka::Configs desired;
  for (const auto* key : log_settings)
    if (const auto value = source.value(key); !value.empty()) desired[key] = value;
  for (const auto& key : source.overrides)
    if (std::ranges::none_of(unreplicated_prefixes, [&](const char* prefix) { return key.starts_with(prefix); }))
      desired[key] = source.value(key);
  if (is_fenced(source)) desired.erase(fence_key);
  if (!fence_owner_in(source).empty()) desired.erase(fence_owner_key);
  desired["message.timestamp.type"] = "CreateTime";
  desired["compression.type"] = "producer";
  desired["message.timestamp.before.max.ms"] = desired["message.timestamp.after.max.ms"] = std::to_string(INT64_MAX);
  if (policy.retention != Retention::source) desired["retention.bytes"] = "-1";
  if (policy.retention == Retention::none) desired["retention.ms"] = "-1";
  // An empty policy (Kafka 4.2) keeps everything, and older brokers would apply their default instead.
  if ((policy.needs_padding && is_compacted(source)) || source.value("cleanup.policy").empty()) {
    desired["cleanup.policy"] = "delete";
    desired["retention.ms"] = desired["retention.bytes"] = "-1";
  }
  // In a chain, the source may be rolling. A segment for each batch is bearable only while writes are held.
  if (source.value("segment.ms") == "1" && is_same_value(dirty_ratio, source.value(dirty_ratio), "0"))
    desired.erase("segment.ms");
  // The source's cleaner has merged its segments. By their timestamps, the copy would get one for each segment.ms.
  if (policy.seed_phase == SeedPhase::writing) desired["segment.ms"] = std::to_string(INT64_MAX);
  if (policy.seed_phase == SeedPhase::rolling) desired["segment.ms"] = "1";
  if (policy.seed_phase == SeedPhase::rolling || policy.seed_phase == SeedPhase::cleaning) desired[dirty_ratio] = "0";
  return desired;
}

bool has_settings_of_copy(const kafka::TopicConfig& config) {
  const auto is_set = [&](const char* key) { return config.overrides.contains(key) || !config.values.contains(key); };
  return std::ranges::all_of(std::array{"compression.type", "message.timestamp.type", "message.timestamp.after.max.ms",
                                        "message.timestamp.before.max.ms"},
                             is_set);
}

kafka::Configs overridden_config(const kafka::TopicConfig& source, const kafka::Configs& desired) {
  kafka::Configs originals;
  for (const auto& [key, value] : desired)
    if (source.values.contains(key) && source.value(key) != value) originals[key] = source.value(key);
  if (number_of(source, legacy_limit, INT64_MAX) < INT64_MAX)
    for (const auto* key : {"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"})
      originals.try_emplace(key, source.value(legacy_limit));
  return originals;
}

kafka::Configs config_changes(const kafka::Configs& desired, const kafka::TopicConfig& destination) {
  kafka::Configs changes;
  for (const auto& [key, value] : desired) {
    const auto current = destination.value(key);
    // Each replica deletes by its own broker's default, which need not be the leader's.
    const bool is_binding = destination.overrides.contains(key) || !key.starts_with("retention.");
    if (is_same_value(key, value, current) && is_binding) continue;
    if (key == "max.message.bytes" && parse_number(current) > parse_number(value)) continue;
    changes[key] = value;
  }
  // Release 0.2 copies the owner of its source's fence like any other setting.
  if (!fence_owner_in(destination).empty()) changes.try_emplace(fence_owner_key, std::to_string(INT64_MAX));
  // Kafka 3 takes unlimited timestamp settings for unset, and then applies this older one.
  if (number_of(destination, legacy_limit, INT64_MAX) < INT64_MAX) changes[legacy_limit] = std::to_string(INT64_MAX);
  return changes;
}

std::optional<std::string> harmful_setting(const kafka::Configs& changes, const kafka::TopicConfig& destination) {
  for (const auto& [key, value] : changes) {
    const auto current = destination.value(key);
    if (std::ranges::contains(compaction_settings, key) && !is_compacted(destination)) continue;
    if (key == "message.timestamp.type" || retains_less(key, current, value)) return key;
    if (key != "cleanup.policy") continue;
    const bool has_limit = std::min(limit_of(destination.value("retention.ms")),
                                    limit_of(destination.value("retention.bytes"))) < INT64_MAX;
    if (has_policy(current, "compact") && !has_policy(value, "compact")) return key;
    if (has_policy(current, "delete") && !has_policy(value, "delete") && has_limit) return key;
  }
  return std::nullopt;
}

bool has_setting(const kafka::TopicConfig& config, const std::string& key, const std::string& value) {
  return !config_changes({{key, value}}, config).contains(key);
}

bool protects_records(const std::string& key) {
  return is_retention(key) || key == "cleanup.policy" || key == "message.timestamp.type";
}

std::int16_t replication_factor_of(const kafka::TopicMetadata& topic) {
  std::size_t fewest = topic.replicas.empty() ? 0 : INT16_MAX;
  for (const auto& replicas : topic.replicas) fewest = std::min(fewest, replicas.size());
  return static_cast<std::int16_t>(fewest);
}

}  // namespace proxy
