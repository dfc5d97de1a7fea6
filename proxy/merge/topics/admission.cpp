#include "proxy/merge/topics/admission.hpp"

#include <fmt/format.h>

#include "proxy/copy/topics/topic_config.hpp"
#include "proxy/merge/model/verdict.hpp"
#include "proxy/merge/position/position.hpp"
#include "proxy/merge/recovery/traces.hpp"
#include "proxy/merge/topics/destination_topic.hpp"

namespace proxy {
namespace {

Async<bool> was_copied(MergeClusters& clusters, const SourceTopic& source, const DestinationTopic& destination,
                       std::int32_t partition, bool was_sampled) {
  MergeSettings settings{{source.id, destination.id}};
  read_configs(settings, source.config, destination.config);
  const TopicPartition from{source.name, partition};
  const MergeRoute route{clusters, from, clusters.destination_of(from), settings};
  const auto choice = co_await find_position(route);
  if (choice.position || was_sampled) co_return choice.position.has_value();
  co_return co_await holds_records_of(route, choice.source_ids);
}

}  // namespace

// A source without DescribeConfigs gets an empty configuration, so its topics count as not compacted. That is safe: if
// such a log does end with a compaction gap, the partition waits there and loses no record.
Async<SourceTopic> describe_source(MergeClusters& clusters, SelectedTopic topic) {
  if (topic.partitions == 0) throw RetriableError("the source does not list the partitions of " + topic.name);
  SourceTopic source{topic, {}};
  try {
    source.config = co_await clusters.source.describe_config(topic.name);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unsupported_api) throw;
  }
  // A mirror's copy has its source's retention only in its record.
  if (const auto record = clusters.source_moves.record_of(topic.name, topic.id); is_a_copy(record))
    for (const auto& [key, value] : record->real_configs()) source.config.values[key] = value;
  co_return source;
}

void require_valid_destination(const MergeClusters& clusters, const std::string& name, bool is_selected) {
  if (clusters.renaming && (name.starts_with("__") || name == clusters.config.state_topic))
    throw BlockedError(fmt::format("the name {} is reserved for internal topics. Change {}, or add the topic to {}",
                                   name, clusters.setting("into"), clusters.setting("exclude")));
  const auto id_at = [&](const kafka::Metadata& cluster) {
    return cluster.topics.contains(name) ? cluster.topics.at(name).id : mapping::TopicId();
  };
  const auto id = id_at(clusters.source.metadata());
  const bool is_same_topic = id != mapping::TopicId() && id == id_at(clusters.destination.metadata()) &&
                             clusters.source.metadata().cluster_id == clusters.destination.metadata().cluster_id;
  if (is_selected && !clusters.renaming && (clusters.is_one_cluster() || is_same_topic))
    throw BlockedError(
        fmt::format("topic {} would be copied into itself, because the source and the destination are one cluster, or "
                    "clones of one, with the id {}. "
                    "Check the addresses, or name a topic with {} that is not selected",
                    name, clusters.source.metadata().cluster_id, clusters.setting("into")));
  if (is_selected && !clusters.renaming && clusters.source_id == clusters.destination.metadata().cluster_id)
    throw BlockedError(
        fmt::format("the source and the destination have the same id {}, as clusters from one container image do. {}",
                    clusters.source_id, source_id_remedy(clusters)));
  if (clusters.config.start.timestamp > clusters.scheduler.timestamp())
    throw BlockedError(clusters.setting("start") + " is in the future: correct it, or wait until then");
}

// Why nothing may be written to the topic. Empty: it may.
std::string write_obstacle(const MergeClusters& clusters, const DestinationTopic& destination) {
  if (const auto record = clusters.destination_moves.record_of(destination.name, destination.id); is_a_copy(record))
    return fmt::format(
        "topic {} at the destination is a mirror's copy of cluster {}, which a merge's records would damage. Merge "
        "into that cluster, or promote the copy",
        destination.name, record->source_cluster_id);
  if (destination.config && is_fenced(*destination.config))
    return fmt::format(
        "topic {} at the destination is fenced, because it moves to another cluster. Give the merge that cluster's "
        "address once the topic is promoted",
        destination.name);
  return "";
}

// Whether the destination is a compacted topic with records that are not copies, whose values this merge would
// overwrite. A pattern easily selects such a topic by accident: every cluster has its own _schemas, for example. A
// topic that `topics` or `into` names literally is exempt.
Async<bool> is_foreign_table(MergeClusters& clusters, const SourceTopic& source, const DestinationTopic& destination,
                             bool was_sampled) {
  const auto& config = clusters.config;
  const auto& settings = destination.config.value_or(source.config);
  if ((!config.into.empty() && !clusters.renaming) || clusters.names_literally(source.name) ||
      !is_compacted(settings) || (destination.config && is_created_by_merge(settings)) ||
      !clusters.positions.sources_of(destination.name, destination.id).empty())
    co_return false;
  std::vector<Async<bool>> searches;
  searches.reserve(static_cast<std::size_t>(source.partitions));
  for (std::int32_t index = 0; index < source.partitions; ++index)
    searches.push_back(was_copied(clusters, source, destination, index, was_sampled));
  const auto were_copied = co_await gather(std::move(searches));
  if (std::ranges::count(were_copied, true) > 0) co_return false;
  std::vector<Async<Contents>> pending;
  for (TopicPartition partition{destination.name}; partition.partition < destination.partitions; ++partition.partition)
    pending.push_back(contents_of(clusters.destination, partition));
  const auto contents = co_await gather(std::move(pending));
  // Clients of a listener write with mapped producer IDs too. So such IDs are taken for a merge's only if the positions
  // topic, which would have shown that merge, cannot be used.
  const auto most = std::ranges::max(contents);
  co_return most == Contents::foreign || (most == Contents::mapped && clusters.positions.refusal().empty());
}

}  // namespace proxy
