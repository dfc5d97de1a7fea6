#pragma once
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "mapping/state/records.hpp"

// What a state topic holds, without I/O.
namespace proxy::state_topic {

struct Record {
  std::string key;
  std::string value;  // empty: a tombstone

  mapping::Decoded decode() const;
  bool is_registration() const { return std::holds_alternative<mapping::RegistrationRecord>(decode()); }
  auto operator<=>(const Record&) const = default;
};
using Records = std::vector<Record>;

struct Snapshot {
  std::string cluster_id;
  std::string topic;
  std::chrono::milliseconds expiration{};
  std::vector<Records> partitions = {};  // compacted

  bool operator==(const Snapshot&) const = default;
};

// A topic as it was found.
struct Contents {
  Snapshot snapshot;
  std::optional<std::string> damage = {};
  bool is_restoring = false;
  bool was_written = true;  // also if those records are gone
  std::string cleanup_policy = {};
};

// What complete compaction leaves of a partition. The state is a function of that.
Records compacted(Records records);

// Why the snapshot is of no use as a backup.
std::optional<std::string> damage_of(const Snapshot& snapshot);

// Registrations are unique and permanent, so a topic that lacks an earlier one is another topic, or has lost records.
bool keeps_registrations(const Snapshot& later, const Snapshot& earlier);

// Whether appending records can make `whole` of `part`.
bool is_beginning_of(const Snapshot& part, const Snapshot& whole);

}  // namespace proxy::state_topic
