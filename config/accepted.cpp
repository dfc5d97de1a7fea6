#include "config/accepted.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <expected>

#include "config/patterns.hpp"

namespace config {
namespace {

Parsed<std::vector<std::string>> parse_codes(std::string_view text, const char* job,
                                             const std::vector<std::string>& acceptable) {
  auto codes = split_list(text);
  const auto is_acceptable = [&](const std::string& code) { return std::ranges::contains(acceptable, code); };
  if (std::ranges::all_of(codes, is_acceptable)) return codes;
  return std::unexpected(
      fmt::format("is not a finding that a {} can accept: use {}", job, fmt::join(acceptable, ", ")));
}

}  // namespace

Parsed<std::vector<std::string>> parse_merge_codes(std::string_view text) {
  return parse_codes(text, "merge",
                     {"ends_compaction", "partitions_changed", "position_inferred", "position_reset", "shared_keys",
                      "shared_region", "shared_registry", "topics_differ"});
}

Parsed<std::vector<std::string>> parse_mirror_codes(std::string_view text) {
  return parse_codes(text, "mirror",
                     {"deselected", "foreign_records", "group_active", "group_ahead", "group_before_start",
                      "group_behind", "may_skip", "missed_tombstones", "no_groups", "open_copy", "released",
                      "source_responds", "topic_in_use", "unconfirmed_end", "unrecorded"});
}

void read_accepted(Reader& reader, const Section& section, Copy& copy, ParseCodes parse) {
  const Entry* entry = section.find("accept");
  if (entry == nullptr) return;
  const auto add = [&](const YamlNode& node) {
    if (const auto codes = reader.read(node, parse)) copy.accepted.insert_range(codes->value);
  };
  if (entry->value->kind != YamlNode::Kind::list) return add(*entry->value);
  for (const auto& item : entry->value->items) add(*item);
}

}  // namespace config
