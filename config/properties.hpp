#pragma once
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "config/parse.hpp"

namespace config {

inline constexpr std::size_t properties_size_max = 1U << 20U;  // bytes
inline constexpr std::size_t properties_count_max = 10'000;

// One entry of a properties file, in UTF-8. The key of a mistyped line may hold a secret, too.
struct Property {
  std::string key;
  std::string value;
  std::string written;  // the value with its escapes unresolved
  int line = 0;
  bool is_simple = false;             // `key=value` on a single line
  bool has_malformed_escape = false;  // java.util.Properties rejects such a file
};

// Selects keys whose `key=value` lines have neither escapes nor continuations, as in kcat's files.
using IsVerbatim = std::function<bool(std::string_view key)>;

// Parses the format of java.util.Properties and keeps repeated keys. The text is UTF-8, with or without a byte order
// mark. Comments may have other bytes.
Parsed<std::vector<Property>> parse_properties(std::string_view text, const IsVerbatim& is_verbatim = {});

// Removes spaces and control characters from both ends, as Kafka does with configuration values.
std::string trim_value(std::string_view text);
// The trimmed items between commas, without empty ones.
std::vector<std::string> split_values(const std::string& text);

}  // namespace config
