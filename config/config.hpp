#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "config/types/merge.hpp"
#include "config/types/mirror.hpp"
#include "config/types/source.hpp"
#include "config/types/state_topic.hpp"

// The whole file. Code that needs one section includes its header in types/, so that a new key rebuilds little.
namespace config {

// Lets `mirrorpid switch` move the proxy's clients between the destination and a peer.
struct Switch {
  std::optional<Destination> peer;  // none: only what earlier switches need is kept up
  Mirror mirror;                    // from the active cluster to the other, without its source
  // The standby's copy of a topic that was deleted at the active cluster is deleted this much later. None: it stays.
  std::optional<std::chrono::milliseconds> delete_copies_after;
};

struct Admin {
  HostPort listen;
  Place listen_place;
};

enum class LogLevel { trace, debug, info, warn, error };
enum class LogFormat { text, json };

struct Log {
  LogLevel level = LogLevel::info;
  LogFormat format = LogFormat::text;
};

struct Limits {
  std::uint32_t frame_size_max = 100U << 20U;                                   // bytes; 1 KiB to 2 GiB - 1
  std::uint32_t in_flight_max = 256;                                            // requests a connection; 1 to 100000
  std::chrono::milliseconds drain_timeout = std::chrono::seconds(30);           // 0 s to 1 h
  std::chrono::milliseconds connect_timeout = std::chrono::milliseconds(5000);  // 100 ms to 5 s
  std::chrono::milliseconds idle_timeout = std::chrono::minutes(15);            // 1 s to 24 h
  std::chrono::milliseconds tcp_user_timeout = std::chrono::minutes(5);         // 1 s to 24 h
  std::uint32_t connections_max = 0;              // 0: as many as there are descriptors for
  std::uint32_t connections_per_address_max = 0;  // 0: no limit
  std::uint64_t memory_max = 512U << 20U;         // bytes that connections may hold; 128 MiB to 1 TiB
  std::uint64_t merge_memory_max = 0;             // bytes for the records of all merges; 0: the default
  std::uint32_t threads = 0;                      // 0: one a core; up to 256
};

struct Config {
  int version = 1;
  Destination destination;
  std::optional<StateTopic> state = StateTopic();  // none: no state topic
  std::vector<Source> sources;                     // none only where there are mirrors or merges
  std::vector<Mirror> mirrors;
  std::vector<Merge> merges;
  std::optional<Switch> switching;  // the key `switch`
  std::optional<Admin> admin;       // none: no endpoint
  Log log;
  Limits limits;
  std::uint64_t fingerprint = 0;                // of all, see fingerprint.hpp
  std::uint64_t fingerprint_without_users = 0;  // see Identify
};

// The destination, and then its peer if there is one.
std::vector<const Destination*> clusters_of(const Config& config);

// Whether a source has `identify`, and whether one lacks it.
bool identifies_clients(const Config& config);
bool passes_logins_through(const Config& config);

// The mirrors, and then the merges. Their names are unique.
std::vector<const Copy*> copies_of(const Config& config);

// Where a merge of the file connects to write.
const Cluster& destination_of(const Config& config, const Merge& merge);

// Where a command reads what a merge has written. A listener of the same file need not run, so that is its cluster.
const Cluster& readable_destination_of(const Config& config, const Merge& merge);

// The mirror of `switch` from this cluster to the other.
Mirror switch_mirror(const Config& config, const Cluster& source);

}  // namespace config
