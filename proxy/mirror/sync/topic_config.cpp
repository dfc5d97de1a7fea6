#include "proxy/mirror/sync/topic_config.hpp"

#include <fmt/format.h>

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
  return policies.find(policy) != std::string::npos;
}

bool is_retention(const std::string& key) {
  return std::ranges::find(retention_settings, key) != retention_settings.end();
}

bool protects_records(const std::string& key) {
  return is_retention(key) || key == "cleanup.policy" || key == "message.timestamp.type";
}

// Brokers normalise numbers and lists in different ways.
bool is_same_value(const std::string& key, const std::string& a, const std::string& b) {
  if (key == "cleanup.policy")
    return has_policy(a, "compact") == has_policy(b, "compact") && has_policy(a, "delete") == has_policy(b, "delete");
  if (key == dirty_ratio) return std::strtod(a.c_str(), nullptr) == std::strtod(b.c_str(), nullptr);
  return a == b;
}

}  // namespace

bool is_compacted(const kafka::TopicConfig& config) {
  return has_policy(config.value("cleanup.policy"), "compact");
}

std::int64_t number_of(const kafka::TopicConfig& config, const std::string& key, std::int64_t otherwise) {
  return parse_number(config.value(key)).value_or(otherwise);
}

bool is_fenced(const kafka::TopicConfig& config) {
  return number_of(config, fence_key, INT32_MAX) <= marker_size;
}

kafka::Configs desired_config(const kafka::TopicConfig& source, ConfigPolicy policy) {
  kafka::Configs desired;
  for (const auto* key : log_settings)
    if (const auto value = source.value(key); !value.empty()) desired[key] = value;
  for (const auto& key : source.overrides)
    if (std::ranges::none_of(unreplicated_prefixes, [&](const char* prefix) { return key.starts_with(prefix); }))
      desired[key] = source.value(key);
  if (is_fenced(source)) desired.erase(fence_key);
  desired["message.timestamp.type"] = "CreateTime";
  desired["compression.type"] = "producer";
  desired["message.timestamp.before.max.ms"] = desired["message.timestamp.after.max.ms"] = std::to_string(INT64_MAX);
  if (policy.follows_log_start) desired["retention.bytes"] = "-1";
  // An empty policy (Kafka 4.2) keeps everything, and older brokers would apply their default instead.
  if ((policy.needs_padding && is_compacted(source)) || source.value("cleanup.policy").empty()) {
    desired["cleanup.policy"] = "delete";
    desired["retention.ms"] = desired["retention.bytes"] = "-1";
  }
  // In a chain, the source may be rolling. A segment for each batch is bearable only while writes are held.
  if (source.value("segment.ms") == "1" && is_same_value(dirty_ratio, source.value(dirty_ratio), "0"))
    desired.erase("segment.ms");
  if (policy.seed_phase == SeedPhase::rolling) desired["segment.ms"] = "1";
  if (policy.seed_phase == SeedPhase::rolling || policy.seed_phase == SeedPhase::cleaning) desired[dirty_ratio] = "0";
  return desired;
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
    if (is_same_value(key, value, current)) continue;
    if (key == "max.message.bytes" && parse_number(current) > parse_number(value)) continue;
    changes[key] = value;
  }
  // Kafka 3 takes unlimited timestamp settings for unset, and then applies this older one.
  if (number_of(destination, legacy_limit, INT64_MAX) < INT64_MAX) changes[legacy_limit] = std::to_string(INT64_MAX);
  return changes;
}

std::optional<std::string> harmful_setting(const kafka::Configs& changes, const kafka::TopicConfig& destination) {
  for (const auto& [key, value] : changes) {
    const auto current = destination.value(key);
    if (key == "message.timestamp.type" || (is_retention(key) && limit_of(current) < limit_of(value))) return key;
    if (key != "cleanup.policy") continue;
    const bool has_limit = std::min(limit_of(destination.value("retention.ms")),
                                    limit_of(destination.value("retention.bytes"))) < INT64_MAX;
    if (has_policy(current, "compact") && !has_policy(value, "compact")) return key;
    if (has_policy(current, "delete") && !has_policy(value, "delete") && has_limit) return key;
  }
  return std::nullopt;
}

std::string ConfigAdjustment::describe() const {
  return fmt::format("the destination refuses {}={}, so it is {}", key, value,
                     replacement ? "clamped to " + *replacement : "dropped");
}

void ConfigAdjustment::apply(kafka::Configs& configs) const {
  const auto found = configs.find(key);
  if (found == configs.end() || found->second != value) return;
  if (replacement)
    found->second = *replacement;
  else
    configs.erase(found);
}

std::optional<ConfigAdjustment> adjust_config(const kafka::Configs& configs, const kafka::Error& refusal) {
  using kafka::Code;
  const auto code = refusal.code();
  if (code != Code::invalid_config && code != Code::invalid_request && code != Code::policy_violation) return {};
  const std::string_view message = refusal.what();
  ConfigAdjustment adjustment;
  for (const auto& [key, value] : configs)  // the longest key, because some contain others
    if (key.size() > adjustment.key.size() && message.find(key) != message.npos) adjustment = {key, value, {}};
  if (adjustment.key.empty()) return std::nullopt;
  constexpr auto at_least = "at least "sv;
  if (const auto at = message.find(at_least); at != message.npos) {
    const auto minimum = parse_number(message.substr(at + at_least.size()));
    if (minimum > limit_of(adjustment.value)) adjustment.replacement = std::to_string(*minimum);
  }
  if (!adjustment.replacement && protects_records(adjustment.key)) return std::nullopt;
  return adjustment;
}

Async<std::vector<ConfigAdjustment>> apply_config(kafka::Client& destination, std::string topic,
                                                  std::optional<kafka::TopicShape> shape, kafka::Configs configs,
                                                  kafka::AdminMode mode, kafka::SendGuard guard) {
  constexpr std::size_t adjustments_max = 100;
  std::vector<ConfigAdjustment> adjustments;
  for (;;) {
    try {
      if (shape)
        co_await destination.create_topic(topic, *shape, configs, mode);
      else if (!configs.empty())
        co_await destination.alter_config(topic, configs, mode, guard);
      co_return adjustments;
    } catch (const kafka::Error& refusal) {
      const auto adjustment = adjust_config(configs, refusal);
      if (!adjustment || adjustments.size() == adjustments_max) throw;
      adjustment->apply(configs);
      adjustments.push_back(*adjustment);
    }
  }
}

}  // namespace proxy
