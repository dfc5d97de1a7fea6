#include "config/patterns.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>

namespace config {
namespace {

bool is_topic_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '_' || c == '-';
}

// The position of the first comma that separates items, or the text's size.
std::size_t find_separator(std::string_view text) {
  int depth = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == ',' && depth <= 0) return i;
    if (c == '(' || c == '{') ++depth;
    if (c == ')' || c == '}') --depth;
    if (c == '\\') ++i;
    if (c != '[') continue;
    for (++i; i < text.size() && text[i] != ']'; ++i) {
      if (text[i] == '\\')
        ++i;
      else if (text.substr(i).starts_with("[:"))  // a class such as [:digit:]
        i = std::min(text.find(']', i), text.size());
    }
  }
  return text.size();
}

}  // namespace

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> items;
  for (auto end = find_separator(text); end < text.size(); end = find_separator(text)) {
    auto item = text.substr(0, end);
    while (item.ends_with(' ') && !item.ends_with("\\ ")) item.remove_suffix(1);
    if (!item.empty()) items.emplace_back(item);
    text.remove_prefix(std::min(text.find_first_not_of(' ', end + 1), text.size()));
  }
  if (!text.empty() || items.empty()) items.emplace_back(text);
  return items;
}

std::optional<std::string> as_topic_name(std::string_view pattern) {
  std::string name;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (pattern.substr(i).starts_with("\\.")) continue;
    if (!is_topic_character(pattern[i])) return std::nullopt;
    name += pattern[i];
  }
  return name;
}

std::string escape_dots(std::string_view name) {
  std::string pattern;
  for (const char c : name) pattern += c == '.' ? std::string("\\.") : std::string(1, c);
  return pattern;
}

std::optional<std::string> pattern_warning(std::string_view pattern) {
  if (find_separator(pattern) < pattern.size())
    return fmt::format("'{}' is one pattern, for names with a comma: give each name an item of its own", pattern);
  std::string meant;
  for (const char c : pattern) {
    if (c != '*' && !is_topic_character(c)) return std::nullopt;
    if (c == '*' && !meant.ends_with('.')) meant += '.';
    meant += c;
  }
  if (meant == pattern) return std::nullopt;
  return fmt::format(
      "pattern '{}' is a regular expression, where * repeats the previous character: write '{}' to match any text",
      pattern, meant);
}

std::string complement_of(const std::vector<std::string>& patterns) {
  std::string alternatives;
  for (const auto& pattern : patterns) {
    // An open \Q would quote the rest.
    const auto quote = pattern.rfind("\\Q");
    const bool is_quoting = quote != std::string::npos && pattern.find("\\E", quote) == std::string::npos;
    alternatives.append(alternatives.empty() ? "(?:" : "|(?:").append(pattern).append(is_quoting ? "\\E)" : ")");
  }
  return "(?!(?|" + alternatives + ")$).*";  // `(?|` numbers the groups of each alternative from 1
}

}  // namespace config
