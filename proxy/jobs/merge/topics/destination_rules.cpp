#include "proxy/jobs/merge/topics/destination_rules.hpp"

#include <fmt/format.h>

#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"
#include "proxy/jobs/merge/topics/shared_topic.hpp"

namespace proxy {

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

Async<std::optional<Finding>> judge_read_access(MergeClusters& clusters, std::string destination) {
  const auto permissions = co_await clusters.destination.topic_permissions(destination);
  if (!permissions.lacks(kafka::Permission::read)) co_return std::nullopt;
  co_return Finding{
      &merge_found::not_permitted,
      Severity::problem,
      {},
      fmt::format(
          "not authorized at the destination: Read on topic {}, without which a failure would duplicate records",
          destination),
      "Run the merge with the destination's own user, or grant it: " +
          clusters.destination.cluster().grant_advice({{"Read"}, {preflight::topic_resource(destination)}})};
}

// A topic can serve a compacted source and one that is not only by keeping all their records.
static std::optional<Finding> endless_growth(const MergeClusters& clusters, const SourceTopic& source,
                                             const DestinationTopic& destination) {
  if (!destination.config || clusters.accepts(merge_found::ends_compaction, source.name)) return std::nullopt;
  const bool is_plain = ends_compaction(*destination.config, source.config);
  if (!is_plain && !ends_retention(*destination.config, source.config)) return std::nullopt;
  const auto writers = clusters.positions.sources_of(destination.name, destination.id);
  const bool is_alone = !writers.empty() && std::ranges::all_of(writers, [&](const auto& writer) {
    return writer.first.source_id == clusters.source_id && writer.first.source.topic == source.name;
  });
  if (is_alone && !is_plain) return std::nullopt;  // it keeps only what its source has had
  const auto accepting = "To let it grow, add " + clusters.accepting(merge_found::ends_compaction, {source.name});
  return Finding{&merge_found::ends_compaction,
                 Severity::problem,
                 {},
                 fmt::format("topic {} is {}, but topic {} at the destination is {}. To keep all records, that topic "
                             "would have to grow for ever",
                             source.name, is_plain ? "not compacted" : "compacted", destination.name,
                             is_plain ? "compacted" : "not"),
                 (is_alone ? "Set its cleanup.policy and retention.ms as at the source" : own_topic_remedy(clusters)) +
                     ". " + accepting};
}

Async<std::optional<Finding>> judge_compaction(MergeClusters& clusters, const SourceTopic& source,
                                               const DestinationTopic& destination, kafka::AdminMode mode) {
  if (auto growth = endless_growth(clusters, source, destination)) co_return growth;
  if (destination.config && ends_compaction(*destination.config, source.config)) co_return std::nullopt;  // accepted
  if (!is_compacted(destination.config ? *destination.config : source.config)) co_return std::nullopt;
  const MergeSettings settings{{source.id, destination.id}};
  const MergeRoute route{clusters, {source.name, 0}, {destination.name, 0}, settings};
  co_return co_await claim_exclusive(route, Exclusive::keys, mode);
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

}  // namespace proxy
