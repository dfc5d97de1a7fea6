#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/config.hpp"
#include "proxy/base/result.hpp"

namespace proxy {

// The configuration in a file, judged by its own rules and by the server's.
struct Judged {
  config::Config config;
  std::vector<std::string> problems;  // sentences with their places; none: it can be used
  std::vector<std::string> warnings;
  bool is_empty = false;  // the file says nothing at all
};
Judged judge_configuration(const std::string& path);

// The same for commands. Nothing: all that is wrong with it has been written to standard error, a line each.
std::optional<config::Config> load_configuration(const std::string& path);

// The part of that which follows judge_configuration(). `is_empty` is set if the file says nothing at all.
std::optional<config::Config> accept_configuration(const std::string& path, Judged judged, bool* is_empty = nullptr);

// Where somebody has none yet: a file to begin with, and how to get it.
extern const char* const first_configuration;
inline constexpr const char* where_to_begin = "`mirrorpid check --config /dev/null` prints an example";

// Adds the properties of a client file to `cluster.client`, and prints the notes about it to standard error.
Result<> use_client_file(const std::string& path, config::Cluster& cluster);

}  // namespace proxy
