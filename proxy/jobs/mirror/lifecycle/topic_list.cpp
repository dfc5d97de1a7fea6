#include "proxy/jobs/mirror/lifecycle/topic_list.hpp"

#include <fmt/ranges.h>

#include "codec/crc32c.hpp"
#include "proxy/jobs/copy/records/json_fields.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"

namespace proxy {
namespace {

constexpr std::int64_t list_version = 1;
constexpr std::array<std::string_view, 8> listed_states{"starting", "mirrored", "refused",  "hidden",
                                                        "deleted",  "promoted", "outgrown", "deselected"};

ListEntry read_list_entry(const boost::json::value& json) {
  const auto index = std::ranges::find(listed_states, field(json, "state")) - listed_states.begin();
  if (index == std::ssize(listed_states)) throw std::out_of_range("state");
  return {field(json, "mirror"), static_cast<ListEntry::State>(index), field(json, "topic_id"),
          field<std::int64_t>(json, "timestamp"), optional_field<bool>(json, "excluded")};
}

bool has_diverged_partition(const ReportValues& values, const std::string& copy, mapping::TopicId id) {
  const auto prefix = copy + ":";
  for (auto at = values.lower_bound(prefix); at != values.end() && at->first.starts_with(prefix); ++at)
    if (const auto report = parse_report(values, at->first, id); report && report->is_stopped && report->source_end < 0)
      return true;
  return false;
}

void add_gap(ListedTopic& topic, Gap gap, const ReportValues& values, const std::string& copy,
             const std::optional<TopicRecord>& record) {
  // A fence shows that `promote` has copied everything.
  if (topic.is_deselected() || (record && record->is_promoted() && record->unfenced)) return;
  topic.gap = std::max(topic.gap.value_or(gap), gap);
  topic.has_diverged =
      record && !record->mirror.groups.empty() && has_diverged_partition(values, copy, record->destination_topic_id);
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

Async<bool> lacks_later_records(MirrorClusters& clusters, SelectedTopic topic, TopicRecord promotion,
                                std::vector<std::int64_t> ends) {
  if (!has_outgrown(promotion, topic, ends)) co_return false;
  const auto record = co_await clusters.source_record(topic, kafka::Freshness::refreshed);
  if (!is_a_copy(record) || record->source_cluster_id != clusters.destination.metadata().cluster_id) co_return true;
  const auto live = co_await clusters.destination.offsets(topic.destination_name, topic.destination_partitions,
                                                          kafka::OffsetSpec::high_watermark);
  for (std::int32_t index = 0; index < std::ssize(live); ++index)
    if (offset_of(ends, index) > offset_of(live, index)) co_return true;
  co_return false;
}

bool selects(const config::Mirror& config, const std::string& topic) {
  return matches(config.topics, topic) && !matches(config.exclude, topic);
}

TopicList read_topic_list(const ReportValues& values, const StoredRecords& records, const std::string& source_id,
                          const config::Mirror& config) {
  const auto& prefix = config.topic_prefix;
  TopicList list;
  for (const auto& [name, entry] : parse_list_entries(values, list_key_prefix(source_id, prefix))) {
    const auto& record = readable_record(records, prefix + name);
    const bool has_new_copy = record && record->is_copied() && record->destination_topic_id.text() != entry.copy_id &&
                              entry.state != ListEntry::State::deselected;
    list[name] = {entry.mirror.substr(0, entry.mirror.find('/')),
                  has_new_copy ? ListEntry::State::mirrored : entry.state, entry.timestamp, entry.is_excluded};
  }
  for (const auto& [copy, record] : records)
    if (record && record->source_cluster_id == source_id && copy == prefix + record->source_topic)
      list.try_emplace(record->source_topic, ListedTopic{released_list_id(*record)});
  for (const auto& [key, entry] : parse_gaps(values))
    for (const auto& [name, gap] : entry.gaps)
      if (entry.source_cluster_id == source_id && entry.prefix == prefix)
        add_gap(list[name], gap, values, prefix + name, readable_record(records, prefix + name));
  std::set<std::string> mirrors;
  for (const auto& [name, topic] : list)
    if (!topic.mirror.empty() && !mirrors.contains(topic.mirror) && selects(config, name)) mirrors.insert(topic.mirror);
  std::erase_if(list,
                [&](const auto& one) { return !mirrors.contains(one.second.mirror) && !selects(config, one.first); });
  return list;
}

std::set<std::string> deselected_copies(const TopicList& list, const StoredRecords& records,
                                        const kafka::Metadata& destination, const std::string& prefix) {
  std::set<std::string> names;
  for (const auto& [name, topic] : list) {
    if (!topic.is_deselected() || topic.is_excluded) continue;
    const auto copy = destination.topics.find(prefix + name);
    if (copy != destination.topics.end() && is_a_copy(record_about(records, copy->first, copy->second.id)))
      names.insert(name);
  }
  return names;
}

// No topic's name has a slash, so these keys differ from those of the progress reports.
std::string list_key_prefix(const std::string& source_id, const std::string& prefix) {
  return fmt::format("/topics/{}/{}/", source_id, prefix);
}

std::string serialize(const ListEntry& entry) {
  boost::json::object json{{"version", list_version},
                           {"mirror", entry.mirror},
                           {"timestamp", entry.timestamp},
                           {"state", listed_states.at(static_cast<std::size_t>(entry.state))},
                           {"topic_id", entry.copy_id}};
  if (entry.is_excluded) json["excluded"] = true;
  return boost::json::serialize(json);
}

ListEntries parse_list_entries(const ReportValues& values, const std::string& key_prefix) {
  ListEntries entries;
  for (auto at = values.lower_bound(key_prefix); at != values.end() && at->first.starts_with(key_prefix); ++at)
    if (auto entry = parse_object(at->second, read_list_entry))
      entries.emplace(at->first.substr(key_prefix.size()), std::move(*entry));
  return entries;
}

}  // namespace proxy
