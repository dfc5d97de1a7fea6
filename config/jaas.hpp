#pragma once
#include <map>
#include <string>
#include <string_view>

#include "config/parse.hpp"

namespace config {

struct JaasEntry {
  std::string module;  // the login module's class
  std::map<std::string, std::string> options;
};

// Parses a value of sasl.jaas.config: `MODULE FLAG NAME=VALUE ...;`, of at most 256 KiB.
Parsed<JaasEntry> parse_jaas(std::string_view text);

}  // namespace config
