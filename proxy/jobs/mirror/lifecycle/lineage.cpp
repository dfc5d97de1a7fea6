#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

#include <algorithm>

#include "config/patterns.hpp"

namespace proxy {

bool is_named(const config::Mirror& mirror, const SelectedTopic& topic) {
  return std::ranges::any_of(mirror.topics,
                             [&](const std::string& pattern) { return config::as_topic_name(pattern) == topic.name; });
}

// Mirrors that keep the name can form a ring, in which the list must not grow.
std::vector<TopicRecord::Upstream> lineage_of(const std::optional<TopicRecord>& record) {
  std::vector<TopicRecord::Upstream> lineage;
  if (!record || !is_a_copy(record)) return lineage;
  lineage.push_back({record->source_cluster_id, record->source_topic});
  for (const auto& one : record->upstream)
    if (!std::ranges::contains(lineage, one)) lineage.push_back(one);
  return lineage;
}

std::vector<TopicRecord::Upstream> ancestors_of(const std::optional<TopicRecord>& record) {
  constexpr std::size_t count_max = 16;
  if (!record) return {};
  std::vector<TopicRecord::Upstream> all, ancestors;
  if (!is_a_copy(record)) {
    all = record->upstream;
    all.insert(all.begin(), {record->source_cluster_id, record->source_topic});
  }
  all.append_range(record->ancestors);
  for (const auto& one : all)
    if (ancestors.size() < count_max && !std::ranges::contains(ancestors, one)) ancestors.push_back(one);
  return ancestors;
}

void note_lineage(TopicRecord& record, const TopicRecord::Upstream& copy,
                  const std::optional<TopicRecord>& source_record) {
  record.is_chained = is_a_copy(source_record);
  record.upstream = lineage_of(source_record);
  record.upstream_starts = source_record && record.is_chained
                               ? later_offsets(source_record->start_offsets, source_record->upstream_starts)
                               : std::vector<std::int64_t>();
  record.upstream_ends = source_record && record.is_chained
                             ? later_offsets(source_record->first_ends, source_record->upstream_ends)
                             : std::vector<std::int64_t>();
  if (source_record && record.is_chained && source_record->may_lack_tombstones) record.may_lack_tombstones = true;
  record.ancestors = ancestors_of(source_record);
  std::erase(record.ancestors, copy);
}

bool returns_to(const MirrorTarget& target, const config::Mirror& mirror, const SelectedTopic& topic,
                const std::optional<TopicRecord>& source_record) {
  if (!source_record) return false;
  // Applications have deleted the topic that they had moved to, and the source is its copy.
  if (const auto& live = target.stored; live && live->is_promoted() && !live->is_released && is_a_copy(source_record) &&
                                        source_record->source_cluster_id == target.cluster_id &&
                                        source_record->source_topic == topic.destination_name)
    return true;
  if (is_named(mirror, topic))
    return (target.has_taken_over || source_record->generation > 0) && source_record->is_copied() &&
           topic.destination_partitions > 0 && source_record->source_topic_id == topic.destination_id;
  // Only `reverse` may decide that another cluster takes the place of the file's source.
  if (may_belong_to_others(mirror, topic, source_record) && is_live_after_move(source_record) &&
      source_record->source_cluster_id != target.cluster_id)
    return true;
  const TopicRecord::Upstream copy{target.cluster_id, topic.destination_name};
  const auto lineage = lineage_of(source_record);
  if (topic.destination_partitions == 0)
    return std::ranges::contains(lineage, target.cluster_id, &TopicRecord::Upstream::cluster_id);
  if (std::ranges::contains(lineage, copy)) return true;

  // After a promotion, only `reverse` can say that the former source is no longer live. It leaves a record there.
  const auto& stored = target.stored;
  if (stored &&
      (stored->destination_topic_id == topic.destination_id ||
       (is_a_copy(stored) && stored->source_topic_id == topic.id) || stored->phase() == TopicRecord::Phase::reversing))
    return false;
  // A topic that has only the former source's name is like any other: see check_written_topic().
  const bool is_former_source = is_live_after_move(source_record) &&
                                source_record->source_cluster_id == target.cluster_id &&
                                source_record->source_topic_id != mapping::TopicId();
  const bool is_new_copy = (is_former_source || has_settings_of_copy(target.config)) &&
                           source_record->source_topic_id != topic.destination_id;
  return !is_new_copy && std::ranges::contains(ancestors_of(source_record), copy);
}

bool names_source(const config::Mirror& config, const TopicRecord& record) {
  return std::ranges::any_of(config.source.bootstrap_servers, [&](const config::HostPort& server) {
    return std::ranges::contains(record.mirror.source, to_string(server));
  });
}

bool is_recorded_by(const config::Mirror& config, const TopicRecord& record) {
  return (config.is_from_file() && record.mirror.name == config.name) || names_source(config, record);
}

bool may_belong_to_others(const config::Mirror& mirror, const SelectedTopic& topic,
                          const std::optional<TopicRecord>& source_record) {
  return mirror.is_reversed && (!source_record || topic.destination_partitions == 0) && !is_named(mirror, topic);
}

bool belongs_to_others(const config::Mirror& mirror, const SelectedTopic& topic, const std::string& destination_id,
                       const std::optional<TopicRecord>& source_record, const MergePositions& source_merges) {
  if (!may_belong_to_others(mirror, topic, source_record)) return false;
  if (!source_record) return is_merged(source_merges, topic.name, topic.id);
  if (source_record->source_cluster_id == destination_id) return false;
  // A new cluster may have taken the place of the file's source.
  const auto& bringer = source_record->mirror.name;
  return is_a_copy(source_record) || (!bringer.empty() && !mirror.name.starts_with(bringer + ":"));
}

bool has_been_copy(const std::optional<TopicRecord>& stored, const SelectedTopic& topic,
                   const kafka::TopicConfig& config) {
  const auto is_or_absent = [&](const char* key, const char* value) {
    return !config.values.contains(key) || config.value(key) == value;
  };
  return (stored && stored->destination_topic_id == topic.destination_id) ||
         (has_settings_of_copy(config) && is_or_absent("compression.type", "producer") &&
          is_or_absent("message.timestamp.type", "CreateTime"));
}

bool has_taken_over(const StoredRecords& records, const std::string& source_cluster_id) {
  return std::ranges::any_of(records, [&](const auto& entry) {
    const auto& record = entry.second;
    return record && record->source_cluster_id == source_cluster_id &&
           (record->is_promoted() || record->generation > 0);
  });
}

std::vector<std::int64_t> beginnings_of(const TopicRecord& record) {
  return later_offsets(record.initial_offsets, record.start_offsets);
}

bool is_in_chain(const TopicRecord& copy, const TopicRecord::Upstream& source,
                 const std::optional<TopicRecord>& source_record) {
  auto relatives = lineage_of(source_record);
  relatives.push_back(source);
  if (source_record) relatives.push_back({source_record->source_cluster_id, source_record->source_topic});
  const auto lineage = lineage_of(copy);
  return std::ranges::find_first_of(lineage, relatives) != lineage.end();
}

}  // namespace proxy
