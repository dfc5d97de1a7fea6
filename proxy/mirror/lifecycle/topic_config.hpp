#pragma once
#include "proxy/clusters/client/client.hpp"
#include "proxy/mirror/lifecycle/fence_marks.hpp"
#include "proxy/mirror/replication/context.hpp"

// The configuration of a copy, derived from its source's.
namespace proxy {

bool is_compacted(const kafka::TopicConfig& config);
// A numeric setting, or `otherwise` if the broker does not report it.
std::int64_t number_of(const kafka::TopicConfig& config, const std::string& key, std::int64_t otherwise);

bool has_delete_policy(const kafka::TopicConfig& config);

// retention.ms or retention.bytes where it applies; -1: unlimited.
std::int64_t retention_limit(const kafka::TopicConfig& config, const std::string& key);
bool has_retention(const kafka::TopicConfig& config);

// Whether `value` of a setting deletes records earlier than `other`.
bool retains_less(const std::string& key, const std::string& value, const std::string& other);

// Descriptions of the settings that decide what the log holds, and whose defaults differ between the topic's leaders.
std::vector<std::string> disputed_settings(const kafka::TopicConfig& config);

// The limits by which a copy deletes records itself. Its segments are not the source's, so any limit can delete records
// that the source still has.
enum class Retention {
  none,       // it follows the source's log start instead
  time_only,  // as release 0.2 left such a copy; it stays so if it may not be altered
  source,
};

struct ConfigPolicy {
  Retention retention = Retention::none;
  // Compacted topics refuse padding, and some refuse DeleteRecords.
  bool needs_padding = false;
  SeedPhase seed_phase = SeedPhase::none;
};

// The source's settings, except those that would change batches and those that belong to the destination cluster.
kafka::Configs desired_config(const kafka::TopicConfig& source, ConfigPolicy policy);
// The source's values of the settings that `desired` overrides.
kafka::Configs overridden_config(const kafka::TopicConfig& source, const kafka::Configs& desired);
// What must be set to reach `desired`. Never lowers max.message.bytes: the source may hold older, larger batches.
kafka::Configs config_changes(const kafka::Configs& desired, const kafka::TopicConfig& destination);
// A key among `changes` whose current value would delete or alter records that are written now.
std::optional<std::string> harmful_setting(const kafka::Configs& changes, const kafka::TopicConfig& destination);

// Replaces a setting that the destination has refused.
struct ConfigAdjustment {
  std::string key;
  std::string value;
  std::optional<std::string> replacement;  // none: the setting is dropped

  std::string describe() const;
  void apply(kafka::Configs& configs) const;
};
// The adjustment that a refusal calls for. None if it names no setting, or if dropping that could lose records.
// `fallbacks` has second choices.
std::optional<ConfigAdjustment> adjust_config(const kafka::Configs& configs, const kafka::Error& refusal,
                                              const kafka::Configs& fallbacks = {});

// Creates the topic with `shape`, or alters it if that is empty. Adjusts the settings that the
// destination refuses and returns the adjustments. Throws kafka::Error for any other refusal.
Async<std::vector<ConfigAdjustment>> apply_config(kafka::Client& destination, std::string topic,
                                                  std::optional<kafka::TopicShape> shape, kafka::Configs configs,
                                                  kafka::AdminMode mode, kafka::SendGuard guard = nullptr,
                                                  kafka::Configs fallbacks = {});

// The fewest replicas that a partition of the topic has.
std::int16_t replication_factor_of(const kafka::TopicMetadata& topic);

// Creates the copy of `topic` with the replication factor that `config` gives. By default that is the source's or the
// destination's default, whichever is higher and possible. `more` adds settings.
Async<std::vector<ConfigAdjustment>> create_copy(const config::Mirror& config, kafka::Client& destination,
                                                 std::string topic, kafka::TopicMetadata source_metadata,
                                                 kafka::TopicConfig source, ConfigPolicy policy, kafka::AdminMode mode,
                                                 kafka::Configs more = {});

// The source's retention, for a destination that refuses to keep records for ever.
kafka::Configs retention_of(const kafka::TopicConfig& source);

}  // namespace proxy
