#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/types/cluster.hpp"

namespace config {

// Where a mirror begins a new copy, and a merge a partition that has no position yet.
struct Start {
  enum class Kind { earliest, latest, time };

  Kind kind = Kind::earliest;
  std::int64_t timestamp = 0;  // of `time`, in milliseconds since 1970
};

// Where a mirror or merge is defined. That decides which commands and keys its user has.
enum class Origin { command_line, mirrors, switching };

// What mirrors and merges share: topics that are copied from a cluster into the destination.
struct Copy {
  std::string name;  // unique; as a source's
  Cluster source{.client_key = "source.client"};
  // Whole names of topics, as regular expressions (ECMAScript).
  std::vector<std::string> topics;  // at least one
  std::vector<std::string> exclude;
  std::string state_topic;              // the proxy's, at the destination, which no copy may be; empty: none is known
  std::string group;                    // that instances share; empty: made of the destination's cluster id
  std::uint64_t rate_max = 0;           // bytes a second, read from the source; 0: no limit
  std::uint64_t memory_max = 64 << 20;  // bytes of records at a time; 8 MiB to 64 GiB
  std::chrono::milliseconds session_timeout = std::chrono::seconds(10);  // 6 s to 5 min
  std::optional<std::int16_t> replication_factor = {};                   // of new copies; unset: like the source
  Start start = {};
  bool pipelining = true;                // whether batches may be sent with acks=0, ahead of one that is acknowledged
  std::chrono::milliseconds linger{35};  // between two fetches from a broker, once the job has caught up
  std::set<std::string> accepted = {};   // the findings that do not stop it; see accepted.hpp
  Origin origin = Origin::command_line;  // there, `name` means nothing

  std::uint64_t fingerprint = 0;  // see fingerprint.hpp
  Place place;                    // of the first key

  virtual ~Copy() = default;

  // "mirror" or "merge", as in messages, log fields and metrics.
  virtual const char* kind() const = 0;
  bool is_from_file() const { return origin != Origin::command_line; }
  bool is_of_switch() const { return origin == Origin::switching; }
};

}  // namespace config
