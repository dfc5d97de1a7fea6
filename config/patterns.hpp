#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The text of topic and group patterns, which are regular expressions for whole names.
namespace config {

// Splits at commas and drops the spaces next to them. A comma that is escaped or inside brackets, as in `a{1,3}`,
// belongs to its item. Returns at least one item, which is empty only if there is no other.
std::vector<std::string> split_list(std::string_view text);

// The name, if the pattern is a topic name whose dots may be escaped.
std::optional<std::string> as_topic_name(std::string_view pattern);

std::string escape_dots(std::string_view name);

// A warning if the pattern looks like a shell wildcard or a list, with what was probably meant.
std::optional<std::string> pattern_warning(std::string_view pattern);

// A pattern for the names that none of `patterns` matches.
std::string complement_of(const std::vector<std::string>& patterns);

}  // namespace config
