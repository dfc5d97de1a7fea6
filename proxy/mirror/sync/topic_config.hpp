#pragma once
#include "proxy/clusters/client/client.hpp"
#include "proxy/mirror/replication/context.hpp"

// The configuration of a copy, derived from its source's.
namespace proxy {

bool is_compacted(const kafka::TopicConfig& config);
// A numeric setting, or `otherwise` if the broker does not report it.
std::int64_t number_of(const kafka::TopicConfig& config, const std::string& key, std::int64_t otherwise);

// `promote` fences a topic through this setting. The size of a transaction marker is the highest value it uses.
inline constexpr const char* fence_key = "max.message.bytes";
inline constexpr std::int64_t marker_size = 78;
bool is_fenced(const kafka::TopicConfig& config);

struct ConfigPolicy {
  // Markers make a copy larger than its source, so a size limit would delete records that the source still has. A copy
  // that follows the source's log start needs no limit of its own.
  bool follows_log_start = true;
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
std::optional<ConfigAdjustment> adjust_config(const kafka::Configs& configs, const kafka::Error& refusal);

// Creates the topic with `shape`, or alters it if that is empty. Adjusts the settings that the
// destination refuses and returns the adjustments. Throws kafka::Error for any other refusal.
Async<std::vector<ConfigAdjustment>> apply_config(kafka::Client& destination, std::string topic,
                                                  std::optional<kafka::TopicShape> shape, kafka::Configs configs,
                                                  kafka::AdminMode mode, kafka::SendGuard guard = nullptr);

}  // namespace proxy
