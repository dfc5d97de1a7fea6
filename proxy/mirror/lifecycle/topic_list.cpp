#include "proxy/mirror/lifecycle/topic_list.hpp"

#include <fmt/ranges.h>
#include <boost/json.hpp>

#include "codec/crc32c.hpp"
#include "proxy/mirror/lifecycle/copy_settings.hpp"

namespace proxy {
namespace {

constexpr std::int64_t list_version = 1;
constexpr std::array<std::string_view, 7> listed_states{"starting", "mirrored", "refused", "hidden",
                                                        "deleted",  "promoted", "outgrown"};

std::optional<ListEntry> parse_list_entry(const std::string& text) {
  try {
    const auto json = boost::json::parse(text);
    const auto field = [&](const char* key) { return std::string(json.at(key).as_string()); };
    const auto index = std::ranges::find(listed_states, field("state")) - listed_states.begin();
    if (json.at("version") != list_version || index == std::ssize(listed_states)) return std::nullopt;
    return ListEntry{field("mirror"), static_cast<ListEntry::State>(index), field("topic_id"),
                     json.at("timestamp").as_int64()};
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

}  // namespace

std::string list_id(const config::Mirror& config, const std::string& group) {
  const auto text = fmt::format("{}\n{}\n{}", group, fmt::join(config.topics, ","), fmt::join(config.exclude, ","));
  return fmt::format("{:08x}", codec::crc32c(std::as_bytes(std::span(text))));
}

std::string released_list_id(const TopicRecord& record) {
  return fmt::format("{}\n{}\n{}", record.mirror.group, record.mirror.name, fmt::join(record.mirror.groups, ","));
}

bool has_outgrown(const TopicRecord& promotion, const SelectedTopic& topic, const std::vector<std::int64_t>& ends) {
  const bool is_recreated = is_source_recreated(promotion, topic);
  for (std::int32_t index = 0; index < std::ssize(ends); ++index)
    if (offset_of(ends, index) > (is_recreated ? 0 : offset_of(promotion.cutover.offsets, index))) return true;
  return false;
}

TopicList read_topic_list(const ReportValues& values, const StoredRecords& records, const std::string& source_id,
                          const std::string& prefix) {
  TopicList list;
  for (const auto& [name, entry] : parse_list_entries(values, list_key_prefix(source_id, prefix))) {
    const auto stored = records.find(prefix + name);
    const bool has_new_copy = stored != records.end() && stored->second && stored->second->is_copied() &&
                              stored->second->destination_topic_id.text() != entry.copy_id;
    list[name] = {entry.mirror.substr(0, entry.mirror.find('/')),
                  has_new_copy ? ListEntry::State::mirrored : entry.state, entry.timestamp};
  }
  for (const auto& [copy, record] : records)
    if (record && record->source_cluster_id == source_id && copy == prefix + record->source_topic)
      list.try_emplace(record->source_topic, ListedTopic{released_list_id(*record)});
  for (const auto& [key, entry] : parse_gaps(values))
    for (const auto& [name, gap] : entry.gaps)
      if (entry.source_cluster_id == source_id && entry.prefix == prefix)
        list[name].gap = std::max(list[name].gap.value_or(gap), gap);
  return list;
}

// No topic's name has a slash, so earlier releases never read these keys.
std::string list_key_prefix(const std::string& source_id, const std::string& prefix) {
  return fmt::format("/topics/{}/{}/", source_id, prefix);
}

std::string serialize(const ListEntry& entry) {
  return boost::json::serialize(boost::json::object{{"version", list_version},
                                                    {"mirror", entry.mirror},
                                                    {"timestamp", entry.timestamp},
                                                    {"state", listed_states.at(static_cast<std::size_t>(entry.state))},
                                                    {"topic_id", entry.copy_id}});
}

ListEntries parse_list_entries(const ReportValues& values, const std::string& key_prefix) {
  ListEntries entries;
  for (auto at = values.lower_bound(key_prefix); at != values.end() && at->first.starts_with(key_prefix); ++at)
    if (auto entry = parse_list_entry(at->second))
      entries.emplace(at->first.substr(key_prefix.size()), std::move(*entry));
  return entries;
}

}  // namespace proxy
