#pragma once
#include "codec/compression.hpp"
#include "tests/memory/options.hpp"

namespace memory {

// A topic's configuration at one broker, parsed.
struct Settings {
  Settings(const kafka::Configs& broker_defaults, const kafka::Configs& overrides);

  bool deletes, compacts, has_append_time;
  std::optional<codec::Compression> compression;  // none: the producer's
  std::int64_t retention_ms, retention_bytes, segment_ms, segment_bytes, max_message_bytes, min_insync_replicas;
  std::int64_t timestamp_before_max_ms, timestamp_after_max_ms;
  std::int64_t delete_retention_ms, min_compaction_lag_ms, max_compaction_lag_ms;
  double min_cleanable_dirty_ratio;
};

// Kafka's defaults, replaced by the broker's, replaced by the topic's own values.
kafka::TopicConfig describe_topic_config(const kafka::Configs& broker_defaults, const kafka::Configs& overrides);
// The same defaults under the broker's names, and the settings that only brokers have.
kafka::TopicConfig describe_broker_config(const kafka::Configs& broker_defaults);

// The topic's name of a broker's setting, or `key` if it has none.
std::string topic_key(const std::string& key);

// Throws INVALID_CONFIG for an unknown key or an invalid value.
void validate_configs(const kafka::Configs& overrides, const Options& options);

}  // namespace memory
