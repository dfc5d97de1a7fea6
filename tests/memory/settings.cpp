#include "tests/memory/settings.hpp"

#include <algorithm>
#include <charconv>

namespace memory {
namespace {

enum class Type { int32, int64, ratio, choice, list, text };

struct Definition {
  std::string_view key, broker_key, stock;
  Type type;
  std::int64_t min = 0;
  std::string_view choices = {};  // each between commas
};

constexpr std::string_view never = "9223372036854775807", booleans = ",true,false,";

// Sorted by key.
constexpr Definition definitions[] = {
    {"cleanup.policy", "log.cleanup.policy", "delete", Type::list, 0, ",compact,delete,"},
    {"compression.type", "compression.type", "producer", Type::choice, 0,
     ",uncompressed,gzip,snappy,lz4,zstd,producer,"},
    {"delete.retention.ms", "log.cleaner.delete.retention.ms", "86400000", Type::int64},
    {"flush.ms", "log.flush.interval.ms", never, Type::int64},
    {"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", never, Type::int64, 1},
    {"max.message.bytes", "message.max.bytes", "1048588", Type::int32},
    {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms", "3600000", Type::int64},
    {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms", never, Type::int64},
    {"message.timestamp.type", "log.message.timestamp.type", "CreateTime", Type::choice, 0,
     ",CreateTime,LogAppendTime,"},
    {"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", "0.5", Type::ratio},
    {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", "0", Type::int64},
    {"min.insync.replicas", "min.insync.replicas", "1", Type::int32, 1},
    {"retention.bytes", "log.retention.bytes", "-1", Type::int64, INT64_MIN},
    {"retention.ms", "log.retention.ms", "604800000", Type::int64, -1},
    {"segment.bytes", "log.segment.bytes", "1073741824", Type::int32},
    {"segment.index.bytes", "log.index.size.max.bytes", "10485760", Type::int32, 4},
    {"segment.jitter.ms", "log.roll.jitter.ms", "0", Type::int64},
    {"segment.ms", "log.roll.ms", "604800000", Type::int64, 1},
    {"unclean.leader.election.enable", "unclean.leader.election.enable", "false", Type::choice, 0, booleans},
    // These have no effect, and are described only where they are set, which keeps the responses small.
    {"file.delete.delay.ms", "log.segment.delete.delay.ms", "", Type::int64},
    {"flush.messages", "log.flush.interval.messages", "", Type::int64, 1},
    {"follower.replication.throttled.replicas", "", "", Type::text},
    {"index.interval.bytes", "log.index.interval.bytes", "", Type::int32},
    {"leader.replication.throttled.replicas", "", "", Type::text},
    {"local.retention.bytes", "log.local.retention.bytes", "", Type::int64, -2},
    {"local.retention.ms", "log.local.retention.ms", "", Type::int64, -2},
    {"preallocate", "log.preallocate", "", Type::choice, 0, booleans},
    {"remote.storage.enable", "", "", Type::choice, 0, ",false,true,"},
};

const Definition* find_definition(std::string_view key) {
  const auto* found = std::ranges::find(definitions, key, &Definition::key);
  return found == std::end(definitions) ? nullptr : found;
}

template <typename Number>
std::optional<Number> parse(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

bool is_choice(const Definition& definition, std::string_view value) {
  return !value.contains(',') && definition.choices.find(',' + std::string(value) + ',') != value.npos;
}

bool is_valid(const Definition& definition, std::string_view value) {
  switch (definition.type) {
    case Type::int32: return parse<std::int32_t>(value) >= definition.min;
    case Type::int64: return parse<std::int64_t>(value) >= definition.min;
    case Type::ratio: return parse<double>(value) >= 0.0 && parse<double>(value) <= 1.0;
    case Type::choice: return is_choice(definition, value);
    case Type::list:
      for (auto comma = value.find(','); comma != value.npos; comma = value.find(',')) {
        if (!is_choice(definition, value.substr(0, comma))) return false;
        value.remove_prefix(std::min(value.size(), value.find_first_not_of(' ', comma + 1)));
      }
      return is_choice(definition, value);
    case Type::text: break;
  }
  return true;
}

std::string_view value_of(std::string_view key, const kafka::Configs& broker_defaults,
                          const kafka::Configs& overrides) {
  for (const auto* configs : {&overrides, &broker_defaults})
    for (const auto& [name, value] : *configs)
      if (name == key) return value;
  return find_definition(key)->stock;
}

std::optional<codec::Compression> compression_named(std::string_view name) {
  if (name == "uncompressed") return codec::Compression::none;
  if (name == "gzip") return codec::Compression::gzip;
  if (name == "snappy") return codec::Compression::snappy;
  if (name == "lz4") return codec::Compression::lz4;
  if (name == "zstd") return codec::Compression::zstd;
  return std::nullopt;
}

}  // namespace

Settings::Settings(const kafka::Configs& broker_defaults, const kafka::Configs& overrides) {
  const auto text = [&](std::string_view key) { return value_of(key, broker_defaults, overrides); };
  const auto number = [&](std::string_view key) { return parse<std::int64_t>(text(key)).value(); };
  deletes = text("cleanup.policy").contains("delete");
  compacts = text("cleanup.policy").contains("compact");
  has_append_time = text("message.timestamp.type") == "LogAppendTime";
  compression = compression_named(text("compression.type"));
  retention_ms = number("retention.ms");
  retention_bytes = number("retention.bytes");
  segment_ms = number("segment.ms");
  segment_bytes = number("segment.bytes");
  max_message_bytes = number("max.message.bytes");
  min_insync_replicas = number("min.insync.replicas");
  timestamp_before_max_ms = number("message.timestamp.before.max.ms");
  timestamp_after_max_ms = number("message.timestamp.after.max.ms");
  delete_retention_ms = number("delete.retention.ms");
  min_compaction_lag_ms = number("min.compaction.lag.ms");
  max_compaction_lag_ms = number("max.compaction.lag.ms");
  min_cleanable_dirty_ratio = parse<double>(text("min.cleanable.dirty.ratio")).value();
}

kafka::TopicConfig describe_topic_config(const kafka::Configs& broker_defaults, const kafka::Configs& overrides) {
  kafka::TopicConfig config;
  for (const auto& definition : definitions)
    if (!definition.stock.empty()) config.values.emplace_hint(config.values.end(), definition.key, definition.stock);
  for (const auto& [key, value] : broker_defaults)
    if (find_definition(key) != nullptr) config.values[key] = value;
  for (const auto& [key, value] : overrides) {
    config.values[key] = value;
    config.overrides.insert(key);
  }
  return config;
}

kafka::TopicConfig describe_broker_config(const kafka::Configs& broker_defaults) {
  kafka::TopicConfig config{{{"log.cleaner.enable", "true"}, {"log.cleaner.threads", "1"}}};
  for (const auto& definition : definitions)
    if (!definition.stock.empty()) config.values.emplace(definition.broker_key, definition.stock);
  for (const auto& [key, value] : broker_defaults) {
    const auto* definition = find_definition(key);
    config.values[definition == nullptr ? key : std::string(definition->broker_key)] = value;
  }
  return config;
}

std::string topic_key(const std::string& key) {
  const auto* found = std::ranges::find(definitions, key, &Definition::broker_key);
  return found == std::end(definitions) ? key : std::string(found->key);
}

void validate_configs(const kafka::Configs& overrides, const Options& options) {
  for (const auto& [key, value] : overrides) {
    const auto* definition = find_definition(key);
    if (definition == nullptr) refuse(kafka::Code::invalid_config, "Unknown topic config name: " + key);
    if (!is_valid(*definition, value) ||
        (key == "segment.bytes" && parse<std::int64_t>(value) < options.segment_bytes_min))
      refuse(kafka::Code::invalid_config, std::string("Invalid value ").append(value).append(" for ").append(key));
  }
  const auto number = [&](std::string_view key) { return parse<std::int64_t>(value_of(key, {}, overrides)); };
  if (number("min.compaction.lag.ms") > number("max.compaction.lag.ms"))
    refuse(kafka::Code::invalid_config, "min.compaction.lag.ms is above max.compaction.lag.ms");
}

}  // namespace memory
