#include "config/accepted.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <expected>
#include <ranges>

#include "config/mirrors.hpp"
#include "config/patterns.hpp"

namespace config {
namespace {

struct AcceptableCode {
  std::string_view code;
  std::string_view subject = "TOPIC";  // empty: the finding is about the whole job
};

constexpr auto merge_codes = std::to_array<AcceptableCode>({
    {"ends_compaction"},
    {"hidden_topics", "PATTERN"},
    {"missed_tombstones"},
    {"no_groups", "PATTERN"},
    {"open_copy"},
    {"partitions_changed"},
    {"position_inferred"},
    {"position_reset"},
    {"shared_keys"},
    {"shared_region"},
    {"shared_registry"},
    {"topics_differ"},
});

constexpr auto mirror_codes = std::to_array<AcceptableCode>({
    {"deselected"},
    {"foreign_records"},
    {"group_active", "GROUP"},
    {"group_ahead", "GROUP"},
    {"group_before_start", "GROUP"},
    {"group_behind", "GROUP"},
    {"hidden_topics", "PATTERN"},
    {"may_skip"},
    {"missed_tombstones"},
    {"no_groups", "PATTERN"},
    {"open_copy"},
    {"released"},
    {"source_responds", ""},
    {"topic_in_use"},
    {"unconfirmed_end"},
    {"unrecorded"},
});

bool is_statement(std::string_view item) {
  return item.starts_with("open_copy:") && (item.ends_with("=open") || item.ends_with("=closed"));
}

Parsed<std::vector<std::string>> parse_codes(std::string_view text, const char* job,
                                             std::span<const AcceptableCode> acceptable) {
  auto items = split_list(text);
  for (const std::string_view item : items) {
    const auto colon = item.find(':');
    const auto known = std::ranges::find(acceptable, item.substr(0, colon), &AcceptableCode::code);
    if (known == acceptable.end())
      return std::unexpected(
          fmt::format("is not a finding that a {} can accept: use {}. Each subject needs a code of its own", job,
                      fmt::join(acceptable | std::views::transform(&AcceptableCode::code), ", ")));
    if (colon == std::string_view::npos) continue;
    const auto subject = item.substr(colon + 1);
    if (known->subject.empty())
      return std::unexpected(
          fmt::format("has a subject, but {} is about the whole {}: write the code alone", known->code, job));
    if (subject.empty() || subject.starts_with(' '))
      return std::unexpected(
          fmt::format("needs a subject right after the colon, as in {}:{}", known->code, known->subject));
    if (known->subject == "TOPIC" && subject.find_first_of("'\" =") != std::string_view::npos && !is_statement(item))
      return std::unexpected(
          "has a subject that no topic can have. Put quotes around a whole item, and commas between items. A statement "
          "about a cluster is open_copy:CLUSTER_ID=open or open_copy:CLUSTER_ID=closed");
    if (const auto pattern = parse_pattern(subject); !pattern)
      return std::unexpected("has a subject that " + pattern.error());
  }
  return items;
}

}  // namespace

Parsed<std::vector<std::string>> parse_merge_codes(std::string_view text) {
  return parse_codes(text, "merge", merge_codes);
}

Parsed<std::vector<std::string>> parse_mirror_codes(std::string_view text) {
  return parse_codes(text, "mirror", mirror_codes);
}

void read_accepted(Reader& reader, const Section& section, Copy& copy, ParseCodes parse) {
  const Entry* entry = section.find("accept");
  if (entry == nullptr) return;
  const auto add = [&](const YamlNode& node) {
    if (node.kind == YamlNode::Kind::mapping)
      return reader.complain(node.place,
                             "YAML takes a colon before a space for a key: write CODE:SUBJECT without a space");
    const auto items = reader.read(node, parse);
    if (!items) return;
    copy.accepted.insert_range(items->value);
    for (const auto& item : items->value)
      if (const auto warning = pattern_warning(item.substr(item.find(':') + 1));
          warning && !items->text.from_environment)
        reader.warn(node.place, *warning);
  };
  if (entry->value->kind != YamlNode::Kind::list) return add(*entry->value);
  for (const auto& item : entry->value->items) add(*item);
}

std::vector<std::string> describe_bare_codes(const Copy& copy) {
  std::span<const AcceptableCode> acceptable = mirror_codes;
  if (std::string_view(copy.kind()) == "merge") acceptable = merge_codes;
  std::vector<std::string> lines;
  for (const auto& [code, subject] : acceptable)
    if (!subject.empty() && copy.accepted.contains(std::string(code)))
      lines.push_back(fmt::format(
          "`accept` has {0} without a subject, so it also covers every later case. Write {0}:{1}", code, subject));
  return lines;
}

}  // namespace config
