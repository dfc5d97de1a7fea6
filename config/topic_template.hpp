#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace config {

// A merge's `into` is one topic's name, or a template in which this stands for the name of each source topic.
inline constexpr std::string_view topic_placeholder = "{topic}";

struct TopicTemplate {
  std::string prefix, suffix;

  static std::optional<TopicTemplate> parse(std::string_view into) {
    const auto at = into.find(topic_placeholder);
    if (at == std::string_view::npos) return std::nullopt;
    return TopicTemplate{std::string(into.substr(0, at)), std::string(into.substr(at + topic_placeholder.size()))};
  }

  std::string name_for(const std::string& topic) const { return prefix + topic + suffix; }

  // Whether this template may have produced the name, even if other templates have extended it since. The prefix and
  // the suffix must each border on `.`, `-`, `_` or the name's edge, so `us.{topic}` does not match `status.log`. Text
  // that occurs twice matches anywhere, because other templates may add theirs without a separator.
  bool may_have_made(std::string_view name) const {
    const auto has = [name](std::string_view text, bool is_prefix) {
      int count = 0;
      for (auto at = name.find(text); at != std::string_view::npos; at = name.find(text, at + 1)) {
        const auto beside =
            is_prefix ? name.substr(0, at).substr(at == 0 ? 0 : at - 1) : name.substr(at + text.size(), 1);
        if (text.empty() || ++count > 1 || beside.empty() || beside.find_first_of(".-_") == 0) return true;
      }
      return false;
    };
    return has(prefix, true) && has(suffix, false);
  }
};

}  // namespace config
