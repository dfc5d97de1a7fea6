#include "proxy/mirror/lifecycle/topic_config.hpp"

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
    if (std::ranges::count(log_settings, key) > 0)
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
    if (key == "message.timestamp.type" || retains_less(key, current, value)) return key;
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

std::optional<ConfigAdjustment> adjust_config(const kafka::Configs& configs, const kafka::Error& refusal,
                                              const kafka::Configs& fallbacks) {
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
  if (const auto fallback = fallbacks.find(adjustment.key);
      !adjustment.replacement && fallback != fallbacks.end() && fallback->second != adjustment.value)
    adjustment.replacement = fallback->second;
  if (!adjustment.replacement && protects_records(adjustment.key)) return std::nullopt;
  return adjustment;
}

Async<std::vector<ConfigAdjustment>> apply_config(kafka::Client& destination, std::string topic,
                                                  std::optional<kafka::TopicShape> shape, kafka::Configs configs,
                                                  kafka::AdminMode mode, kafka::SendGuard guard,
                                                  kafka::Configs fallbacks) {
  constexpr std::size_t adjustments_max = 100;
  std::vector<ConfigAdjustment> adjustments;
  for (;;) {
    try {
      const kafka::ConfigChanges changes{configs};
      if (shape)
        co_await destination.create_topic(topic, *shape, configs, mode);
      else if (!configs.empty())
        co_await destination.alter_config(topic, changes, mode, guard);
      co_return adjustments;
    } catch (const kafka::Error& refusal) {
      const auto adjustment = adjust_config(configs, refusal, fallbacks);
      if (!adjustment || adjustments.size() == adjustments_max) throw;
      adjustment->apply(configs);
      adjustments.push_back(*adjustment);
    }
  }
}

std::int16_t replication_factor_of(const kafka::TopicMetadata& topic) {
  std::size_t fewest = topic.replicas.empty() ? 0 : INT16_MAX;
  for (const auto& replicas : topic.replicas) fewest = std::min(fewest, replicas.size());
  return static_cast<std::int16_t>(fewest);
}

Async<std::vector<ConfigAdjustment>> create_copy(const config::Mirror& config, kafka::Client& destination,
                                                 std::string topic, kafka::TopicMetadata source_metadata,
                                                 kafka::TopicConfig source, ConfigPolicy policy, kafka::AdminMode mode,
                                                 kafka::Configs more) {
  auto configs = desired_config(source, policy);
  configs.merge(more);
  const auto fallbacks = retention_of(source);
  const auto brokers = std::ssize(destination.metadata().brokers);
  const kafka::TopicShape by_default{source_metadata.partitions(), config.replication_factor.value_or(-1)};
  const auto wanted =
      static_cast<std::int16_t>(std::min<std::int64_t>(replication_factor_of(source_metadata), brokers));
  if (config.replication_factor > brokers)
    throw RetriableError(fmt::format("replication_factor is {}, but the destination has {} brokers online",
                                     *config.replication_factor, brokers));
  if (!config.replication_factor && wanted > 1) {
    const kafka::Configs none;
    std::int16_t default_factor = -1;
    try {
      default_factor = co_await destination.create_topic(topic, by_default, none, kafka::AdminMode::validate_only);
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::no_response)
        throw;  // a policy may refuse the default, or a topic without settings
    }
    try {
      const kafka::TopicShape shape{by_default.partitions, std::max(wanted, default_factor)};
      co_return co_await apply_config(destination, topic, shape, configs, mode, nullptr, fallbacks);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::policy_violation) throw;  // it may insist on the default
    }
  }
  co_return co_await apply_config(destination, topic, by_default, configs, mode, nullptr, fallbacks);
}

}  // namespace proxy
