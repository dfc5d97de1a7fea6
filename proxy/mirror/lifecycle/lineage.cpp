#include "proxy/mirror/lifecycle/lineage.hpp"
#include "config/patterns.hpp"

namespace proxy {

// Mirrors that keep the name can form a ring, in which the list must not grow.
std::vector<TopicRecord::Upstream> lineage_of(const std::optional<TopicRecord>& record) {
  std::vector<TopicRecord::Upstream> lineage;
  if (!record || !is_a_copy(record)) return lineage;
  lineage.push_back({record->source_cluster_id, record->source_topic});
  for (const auto& one : record->upstream)
    if (std::ranges::count(lineage, one) == 0) lineage.push_back(one);
  return lineage;
}

bool returns_to(const std::string& destination_id, const config::Mirror& mirror, const SelectedTopic& topic,
                const std::optional<TopicRecord>& source_record) {
  const auto is_renamed = [&](const TopicRecord::Upstream& one) {
    return one.cluster_id == destination_id && one.topic != topic.destination_name;
  };
  const auto is_name = [&](const std::string& pattern) { return config::as_topic_name(pattern) == topic.name; };
  return std::ranges::any_of(lineage_of(source_record), is_renamed) && std::ranges::none_of(mirror.topics, is_name);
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
