#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace config {

struct StateTopic {
  // Merges may run behind a thin link, and no client waits for their salts.
  static constexpr std::chrono::seconds merges_fetch_wait{3};

  std::string topic = "__mirror_state";
  std::int32_t partitions = 50;
  std::optional<std::int16_t> replication_factor = {};                 // none: three, or as many as there are brokers
  std::chrono::milliseconds write_timeout = std::chrono::seconds(10);  // 100 ms to 5 min
  // After so long without use a salt may be forgotten: as long as brokers remember a producer, or longer.
  std::chrono::milliseconds producer_id_expiration = std::chrono::hours(24);  // 4 h to 365 d
  // No key sets this. A longer wait saves traffic, and delays a new salt by twice as much after a change of leader.
  std::chrono::milliseconds idle_fetch_wait{500};
  bool is_assumed = false;     // these are the defaults of a command that has no file
  std::string file = {};       // the configuration's path, for suggested commands
  bool checks_configs = true;  // false only in the demo, whose mock brokers have no DescribeConfigs

  bool operator==(const StateTopic&) const = default;
};

}  // namespace config
