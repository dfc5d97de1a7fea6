#include "proxy/jobs/merge/topics/mirror_copies.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/model/rings.hpp"

namespace proxy {
namespace {

// Whether the copy is merged already, and its original has not taken it back.
bool is_merged_from_copy(const MergeClusters& clusters, const SelectedTopic& topic) {
  const PositionKey key{clusters.destination_of(topic.name), clusters.source_id, {topic.name, 0}};
  const auto stored = clusters.positions.find(key);
  const auto departure = clusters.positions.departure(key);
  return stored && stored->source_topic_id() == topic.id &&
         !(departure && departure->generation == original_generation);
}

// Whether the merge's records would reach `original`, from which the mirror brings them back.
Async<bool> leads_to(MergeClusters& clusters, SelectedTopic topic, TopicRecord::Upstream original) {
  const TopicPartition target{clusters.destination_of(topic.name), 0};
  if (original.cluster_id == clusters.destination.metadata().cluster_id) {
    if (original.topic == target.topic) co_return true;
    // A topic that this source feeds can close the circle in two steps, or under ever longer names.
    if (std::ranges::contains(clusters.positions.source_ids(original.topic), clusters.source_id) &&
        !is_merged_from_copy(clusters, topic))
      co_return true;
  }
  if (co_await opposite_commit(clusters, target, original)) co_return true;
  const auto& listed = clusters.destination.metadata().topics;
  if (!listed.contains(target.topic)) co_return false;
  const CopyStep step{topic.id, listed.at(target.topic).id};
  const auto ring = co_await find_ring(clusters, topic.name, step);
  co_return ring.has_value();
}

bool is_original_merged(const MergeClusters& clusters, const std::string& destination, const TopicRecord& record) {
  const auto& positions = clusters.positions;
  const auto has_position = [&](const TopicRecord::Upstream& one) {
    return positions.find({destination, one.cluster_id, {one.topic, 0}}).has_value();
  };
  return !positions.of_partition(destination, {record.source_topic, 0}, record.source_topic_id).empty() ||
         std::ranges::any_of(record.source_topic_id == mapping::TopicId() ? originals_of(record) : record.upstream,
                             has_position);
}

}  // namespace

Async<std::optional<Finding>> judge_mirror_copy(MergeClusters& clusters, SelectedTopic topic) {
  const auto record = clusters.source_moves.record_of(topic.name, topic.id);
  if (!record || (record->is_promoted() && !record->is_released)) co_return std::nullopt;
  const auto destination = clusters.destination_of(topic.name);
  std::string reason;
  if (!is_merged_from_copy(clusters, topic) && is_original_merged(clusters, destination, *record))
    reason = fmt::format("which is merged into {} itself. Only a promoted copy takes its place", destination);
  const auto originals = record->is_released ? std::vector<TopicRecord::Upstream>() : originals_of(*record);
  for (const auto& original : originals)
    if (co_await leads_to(clusters, topic, original))
      reason = "which gets this source's merged records, so they would circulate";
  if (reason.empty()) co_return std::nullopt;
  const auto message = fmt::format("it is a mirror's copy of topic {} in cluster {}, {}", record->source_topic,
                                   record->source_cluster_id, reason);
  if (clusters.names_literally(topic.name))
    co_return Finding{&merge_found::not_merged, Severity::problem, {topic.name}, message};
  co_return Finding{
      &merge_found::topic_left_out,
      Severity::warning,
      {topic.name},
      "left out, because " + message,
      fmt::format("Add it to {} unless it is to be merged after a promotion", clusters.setting("exclude"))};
}

}  // namespace proxy
