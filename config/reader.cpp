#include "config/reader.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <span>
#include <tuple>

#include "config/file_limits.hpp"
#include "config/spelling.hpp"

namespace config {

namespace {

bool is_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

bool is_variable_name(std::string_view name) {
  return !name.empty() && !(name[0] >= '0' && name[0] <= '9') && std::ranges::all_of(name, is_name_character);
}

// A key is only shown where it looks like one: without the space after its colon, `password:secret` is a key too.
std::string shown_key(std::string_view key) {
  constexpr std::size_t size_max = 64;
  const bool good = std::ranges::all_of(key, [](char c) { return is_name_character(c) || c == '.' || c == '-'; });
  return good && !key.empty() && key.size() <= size_max ? fmt::format("key '{}'", key) : "key";
}

std::string suggestion(std::string_view key, std::span<const std::string_view> keys) {
  // One letter apart, and the wrong one would overwrite an application's offsets.
  if (const auto meant = closest_spelling(key, keys)) return fmt::format("did you mean '{}'?", *meant);
  std::string list;
  for (const std::string_view each : keys) list += (list.empty() ? "" : ", ") + std::string(each);
  return "known here: " + list;
}

std::string_view name_of(YamlNode::Kind kind) {
  constexpr std::array<std::string_view, 4> names = {"nothing", "text", "a list", "a mapping"};
  return names[static_cast<std::size_t>(kind)];
}

// Aliases repeat their problems, so more are noted than are shown.
constexpr std::size_t noted_problems_max = 10 * problems_max;

std::vector<Problem> select_problems(std::vector<Problem> problems) {
  const bool is_complete = problems.size() < noted_problems_max;
  // By the message too: equal ones must be neighbours.
  std::ranges::sort(problems, {}, [](const Problem& problem) {
    return std::tie(problem.place.line, problem.place.column, problem.message);
  });
  const auto rest = std::ranges::unique(problems);
  problems.erase(rest.begin(), rest.end());
  if (is_complete && problems.size() <= problems_max) return problems;
  problems.resize(std::min(problems.size(), problems_max));
  problems.push_back({problems.back().place, std::string(more_problems)});
  return problems;
}

}  // namespace

std::string in_quotes(std::string_view text) {
  constexpr std::size_t size_max = 80;
  std::string shown(text.substr(0, size_max));
  std::ranges::replace_if(shown, [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  return fmt::format("'{}{}'", shown, text.size() > size_max ? "..." : "");
}

void Reader::complain(const Place& place, std::string message) {
  if (!has_enough_problems()) problems_.push_back({place, std::move(message)});
}
void Reader::warn(const Place& place, std::string message) {
  if (warnings_.size() < noted_problems_max) warnings_.push_back({place, std::move(message)});
}

bool Reader::has_enough_problems() const {
  return problems_.size() >= noted_problems_max;
}

std::span<const YamlNodePtr> Reader::items(const YamlNode& node, std::size_t count_max, std::string_view what) {
  if (!expect(node, YamlNode::Kind::list)) return {};
  if (node.items.size() <= count_max) return node.items;
  complain(node.place, fmt::format("this list has {} {}, and a file can have {}: divide them among several processes",
                                   node.items.size(), what, count_max));
  return {};
}

bool Reader::expect(const YamlNode& node, YamlNode::Kind kind) {
  if (node.kind == kind) return true;
  // `[::]:1` and `${NAME}` in a flow list are sometimes good YAML, though never what was meant.
  const bool quotes_may_miss = kind == YamlNode::Kind::text && node.flow;
  complain(node.place, fmt::format("expected {}, found {}{}", name_of(kind), name_of(node.kind),
                                   quotes_may_miss ? "; a text with [...] or {...} in it must be quoted" : ""));
  return false;
}

std::optional<Text> Reader::text(const YamlNode& node) {
  if (!expect(node, YamlNode::Kind::text)) return std::nullopt;
  if (node.has_local_tag)
    warn(node.place, "YAML leaves out a first word that begins with !: quote the value to keep it");
  Text text = {{}, node.text, false, node.place};
  bool good = true;
  const auto fail = [&](std::string message) {
    complain(node.place, std::move(message));
    good = false;
  };
  std::string_view rest = node.text;
  while (!rest.empty()) {
    if (rest.starts_with("$${")) {
      text.value += "${";
      rest.remove_prefix(3);
      continue;
    }
    if (!rest.starts_with("${")) {
      text.value += rest[0];
      rest.remove_prefix(1);
      continue;
    }
    const std::size_t end = rest.find('}');
    if (end == std::string_view::npos) {
      fail("a '${' has no closing '}'; '$${' stands for the two characters themselves");
      break;
    }
    const std::string_view inner = rest.substr(2, end - 2);
    rest.remove_prefix(end + 1);
    const std::size_t name_end = std::min(inner.find(":-"), inner.size());
    const std::string_view name = inner.substr(0, name_end);
    if (!is_variable_name(name)) {
      // Not shown: a secret that happens to hold `${` leads here too.
      fail("expected ${NAME} or ${NAME:-default}; '$${' stands for the characters '${' themselves");
      continue;
    }
    const auto value = environment_(name);
    const bool has_default = name_end < inner.size();
    if (value && !(value->empty() && has_default)) {
      text.value += *value;
      text.from_environment = true;
    } else if (has_default) {
      text.value += inner.substr(name_end + 2);
    } else {
      fail(fmt::format("environment variable '{}' is not set", name));
    }
  }
  return good ? std::optional(std::move(text)) : std::nullopt;
}

std::vector<Problem> Reader::take_problems() {
  return select_problems(std::exchange(problems_, {}));
}

std::vector<Problem> Reader::take_warnings() {
  return select_problems(std::exchange(warnings_, {}));
}

Section::Section(Reader& reader, const YamlNode& node)
    : reader_(reader), place_(node.place), is_mapping_(reader.expect(node, YamlNode::Kind::mapping)) {
  std::map<std::string_view, const Entry*> by_key;
  for (const Entry& entry : node.entries) {
    auto*& first = by_key[entry.key->text];
    if (!is_usable(entry, first)) continue;
    first = &entry;
    entries_.push_back(entry);
  }
}

Section::Section(Reader& reader, const YamlNode& node, Place place, std::initializer_list<std::string_view> keys)
    : Section(reader, node) {
  place_ = std::move(place);
  std::erase_if(entries_, [&](const Entry& entry) {
    const std::string& key = entry.key->text;
    if (std::ranges::find(keys, key) != keys.end()) return false;
    if (reader_.has_enough_problems()) return true;
    reader_.complain(entry.key->place, fmt::format("unknown {}; {}", shown_key(key), suggestion(key, keys)));
    return true;
  });
}

bool Section::is_usable(const Entry& entry, const Entry* first) const {
  const YamlNode& key = *entry.key;
  if (key.kind != YamlNode::Kind::text) {
    reader_.complain(key.place, "a key must be text");
    return false;
  }
  if (entry.value->kind == YamlNode::Kind::nothing && key.text.find(':') != std::string::npos) {
    reader_.complain(key.place, "a key has no value; is the space after its colon missing?");
    return false;
  }
  if (first != nullptr) {
    reader_.complain(
        key.place, fmt::format("duplicate {}; the first is at {}", shown_key(key.text), to_string(first->key->place)));
    return false;
  }
  return true;
}

const Entry* Section::find(std::string_view key) const {
  const auto entry = std::ranges::find_if(entries_, [key](const Entry& each) { return each.key->text == key; });
  return entry == entries_.end() ? nullptr : &*entry;
}

const Entry* Section::require(std::string_view key, std::string_view hint) const {
  const Entry* entry = find(key);
  if (!entry && is_mapping_) reader_.complain(place_, fmt::format("required key '{}' is missing{}", key, hint));
  return entry;
}

}  // namespace config
