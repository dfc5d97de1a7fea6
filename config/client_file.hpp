#pragma once
#include <string>
#include <vector>

#include "config/load.hpp"
#include "config/properties.hpp"

namespace config {

// Stops soon after `size_max` bytes, so that an endless pipe ends too.
Parsed<std::string> read_file_start(const std::string& path, std::size_t size_max);
// Reads a file or pipe of at most 1 MiB.
Parsed<std::string> read_small_file(const std::string& path);

// A client properties file for Kafka's Java tools or for kcat.
struct ClientFile {
  std::vector<Property> properties;  // the last of each key, trimmed, with config providers' variables replaced
  std::vector<Problem> problems;
  std::vector<Problem> warnings;

  const Property* find(std::string_view key) const;
  std::string value(std::string_view key) const;  // empty if the key is absent
};

// `path` is for messages. Config providers read their files with `read_file`.
using ReadFile = std::function<Parsed<std::string>(const std::string& path)>;
ClientFile parse_client_file(std::string_view text, const std::string& path, const Environment& environment,
                             const ReadFile& read_file);
ClientFile read_client_file(const std::string& path, const Environment& environment);

}  // namespace config
