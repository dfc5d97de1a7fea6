#include "proxy/jobs/merge/position/position_copy.hpp"

#include <fmt/format.h>

#include "config/patterns.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"
#include "proxy/jobs/merge/position/position.hpp"

namespace proxy {
namespace {

bool is_from_other_log(const MergeRoute& route, const StoredPosition& stored, std::uint32_t own_broker) {
  if (stored.destination_id != route.settings.destination_id) return false;
  const auto commit = parse_commit(stored.commit);
  const auto broker = commit.details ? commit.details->broker : 0;
  return !commit.is_for(route.settings) ||
         (broker != own_broker && is_from_other_brokers(broker, route.clusters.source.metadata()));
}

// With `source_id`, a forgotten instance at the former source has the same key as the merge from the new one.
bool is_superseded(const MergeRoute& route, const kafka::CommittedOffset& commit) {
  if (route.clusters.config.source_id.empty() || !departure_of(route, Position{parse_commit(commit)}.serial()))
    return false;
  const auto stored = route.clusters.positions.find(route.key());
  return stored && stored->source_topic_id() != route.settings.source_id;
}

}  // namespace

Async<> PositionCopy::store(StoredPosition position) {
  auto& clusters = route_.clusters;
  if (is_superseded(route_, position.commit)) co_return;
  if (clusters.config.is_from_file()) position.merge = clusters.config.name;
  position.retention_bytes = route_.settings.source_retention.bytes;
  std::ranges::copy_if(clusters.config.topics, std::back_inserter(position.patterns),
                       [](const std::string& pattern) { return !config::as_topic_name(pattern); });
  auto text = serialize(position);
  if (text == stored_) co_return;
  co_await clusters.positions.put(route_.key(), text);
  stored_ = std::move(text);
}

std::optional<Finding> PositionCopy::detect_other_merge(std::uint32_t own_broker) {
  const auto& clusters = route_.clusters;
  const auto stored = clusters.positions.find(route_.key());
  // An idle partition stores its position again if the topic of the positions was deleted, or if another instance has
  // taken the source topic for deleted.
  if (!stored || stored->deleted_at) stored_.clear();
  if (!stored || stored_.empty() || !clusters.positions.refusal().empty()) return std::nullopt;
  if (is_from_other_log(route_, *stored, own_broker)) {
    stored_.clear();
    // After the source topic was recreated, its former owner looks the same until it has noticed that.
    constexpr std::uint64_t sightings_min = 8;
    if (clusters.positions.departure(route_.key()) || ++other_topic_sightings_ != sightings_min) return std::nullopt;
    return Finding{&merge_found::same_cluster_id,
                   Severity::problem,
                   {},
                   fmt::format("another source cluster has the id {} too, and is merged into the same topic, so their "
                               "producer IDs collide",
                               clusters.source_id),
                   source_id_remedy(clusters)};
  }
  if (stored->group == clusters.group) return std::nullopt;
  stored_.clear();
  if (std::exchange(other_group_, stored->group) == stored->group) return std::nullopt;
  return Finding{&merge_found::doubts,
                 Severity::warning,
                 {},
                 fmt::format("another merge copies the partition in the group {}: stop one of the two", stored->group)};
}

}  // namespace proxy
