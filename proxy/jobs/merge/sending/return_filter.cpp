#include "proxy/jobs/merge/sending/return_filter.hpp"

#include <fmt/format.h>
#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy {
namespace {

// Whether a position with the destination's own topic id comes from other brokers, and from a group that the
// destination does not have.
Async<bool> is_from_clone(MergeClusters& clusters, PositionKey key, kafka::Group group) {
  const auto claim = clusters.source_positions.claim(key.source_id);
  if (!claim || clusters.destination.cluster().is_listener() ||
      kinship(claim->cluster, clusters.destination.metadata()) != Kinship::clone_or_readdressed)
    co_return false;
  try {
    const auto commits = co_await clusters.destination.group_offsets(group);
    co_return std::ranges::none_of(*commits, [&](const auto& entry) {
      const auto details = parse_commit(entry.second).details;
      return !details || details->source_id.empty() || details->source_id == key.source_id ||
             std::ranges::contains(details->former_ids, key.source_id);
    });
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return false;
  }
}

}  // namespace

Async<ReturnFilter::Ways> ReturnFilter::read_ways() {
  auto& clusters = route_.clusters;
  Ways ways;
  ways.onward = co_await onward_copies(route_);
  const TopicRecord::Upstream source{clusters.source.metadata().cluster_id, route_.from.topic};
  const auto opposite = co_await opposite_commit(clusters, route_.to, source);
  ways.is_two_way = opposite && opposite->pair == topic_pair_id(route_.settings);
  co_await clusters.source_moves.refresh_unlisted();
  ways.source_record = clusters.source_moves.record_of(route_.from.topic, route_.settings.source_id);
  ways.are_merges_known = co_await refresh_source_positions(clusters);
  const CopyStep step{route_.settings.source_id, route_.settings.destination_id};
  ways.ring = co_await find_ring(clusters, route_.from.topic, step);
  if (clusters.is_one_cluster()) co_return ways;

  auto ids = former_clusters(clusters.destination_moves.record_of(route_.to.topic, route_.settings.destination_id));
  ids.insert_range(ways.onward.former_ids);
  const auto cluster_id = clusters.destination.metadata().cluster_id;
  ids.insert(cluster_id);
  std::set<std::string> confirmed = ways.onward.source_ids;
  const auto feeding = clusters.source_positions.sources_of(route_.from.topic, route_.settings.source_id);
  for (const auto& entry : feeding) {
    const auto& id = entry.first.source_id;
    if (id == cluster_id) ids.erase(id);  // another site can have it too, so only the positions tell
    if (!clusters.is_from_destination(entry.first, entry.second) || !confirmed.insert(id).second) continue;
    if (co_await is_from_clone(clusters, entry.first, {entry.second.group})) ways.cloned_ids.insert(id);
  }
  ids.merge(confirmed);
  // Records cannot circulate if they have come from other topics, and no merge reads the destination topic.
  const auto from_other_topics = ways.onward.source_ids.empty() ? Passage::copied : Passage::withheld;
  for (const auto& id : ids)
    ways.destination_ids[id] = clusters.source_positions.is_fed_without(route_.from.topic, id, route_.to.topic)
                                   ? from_other_topics
                                   : Passage::left_out;
  if (ways.ring)
    for (const auto& id : ways.ring->destination_ids) ways.destination_ids[id] = Passage::left_out;
  co_return ways;
}

// For a batch that a mirror has copied from the destination cluster.
bool ReturnFilter::is_mirrored_back() const {
  if (const auto& record = ways_.source_record)
    return record->source_topic == route_.to.topic && record->source_topic_id == route_.settings.destination_id;
  if (!ways_.onward.is_mirrored) return false;
  throw BlockedError(fmt::format(
      "topic {0} at the destination is mirrored, and this topic may be its copy, so records could circulate. "
      "Grant Read on {1} at the source, which tells, or add the topic to {2}",
      route_.to.topic, records_topic_name, route_.clusters.setting("exclude")));
}

Async<Passage> ReturnFilter::passage_of(std::int64_t producer_id) {
  const auto passage = co_await passage_by_ways(producer_id);
  const mapping::ProducerId id{producer_id};
  if (passage == Passage::copied && producer_id < 0) co_await direct_regions_.require_distinct(id, fetched_at_);
  co_return passage;
}

Async<Passage> ReturnFilter::passage_by_ways(std::int64_t producer_id) {
  using namespace std::chrono_literals;
  auto& clusters = route_.clusters;
  const bool is_mapped = producer_id < 0;
  if (clusters.config.chained == config::Chained::copy) co_return Passage::copied;
  if (clusters.config.chained == config::Chained::skip && is_mapped) co_return Passage::left_out;
  // A merge commits and stores its position before its first batch, so a reading after the fetch shows a new source.
  const mapping::ProducerId id{producer_id};
  const auto region = mapping::layout::region_of(id);
  const auto now = clusters.scheduler.now();
  if (read_at_ < fetched_at_ && (now > read_at_ + 10s || !regions_.contains(region))) {
    ways_ = co_await read_ways();
    read_at_ = now;
  }
  constexpr std::size_t regions_max = 1000;
  if (regions_.size() == regions_max) regions_.clear();
  regions_.insert(region);
  if (!is_mapped) co_return is_mirrored_back() ? Passage::left_out : Passage::copied;

  for (const auto& entry : ways_.destination_ids) {
    auto& origin = clusters.source_origins.of(entry.first);
    if (!co_await origin.has(route_.settings.source_id, route_.from.partition, id, fetched_at_)) continue;
    if (entry.second != Passage::copied && ways_.cloned_ids.contains(entry.first))
      throw BlockedError(fmt::format(
          "it has records of the source {0}, which is the destination at other addresses or a clone of its disk. "
          "For a clone set {1} to copy. Otherwise run the merge from the destination once, or set {1} to skip",
          entry.first, clusters.setting("chained")));
    co_return entry.second;
  }
  // A mapped ID keeps the low bits of a mirror's ID, which are its source's region.
  const bool is_via_mirror =
      mapping::layout::producer_of(id) == mapping::layout::producer_of({clusters.destination_region.value});
  if (ways_.is_two_way || (is_via_mirror && ways_.onward.is_mirrored))
    throw BlockedError(fmt::format(
        "topic {} at the destination is {} back into this one, so the records that were merged here from elsewhere "
        "would circulate. Set {} to skip in both directions, and merge their source into each topic directly",
        route_.to.topic, ways_.is_two_way ? "merged" : "mirrored, and a copy from there is merged",
        clusters.setting("chained")));
  if (!ways_.are_merges_known)
    throw FindingError(
        merge_found::not_permitted,
        fmt::format("it has records that were merged into the source, and only the topic {} there shows whether they "
                    "would circulate",
                    positions_topic_name),
        fmt::format(
            "If no ring leads back to this topic, set {} to copy. Otherwise grant Read: {}",
            clusters.setting("chained"),
            clusters.source.cluster().grant_advice({{"Read"}, {preflight::topic_resource(positions_topic_name)}})));
  if (ways_.ring) co_await require_ring_member(id);
  co_return Passage::copied;
}

// In a ring, only the merge into a batch's own cluster stops it.
Async<> ReturnFilter::require_ring_member(mapping::ProducerId id) {
  auto& clusters = route_.clusters;
  const auto members = ways_.ring->member_ids;
  for (const auto& member : members) {
    if (clusters.is_one_cluster() && member == clusters.source_id) continue;
    auto& origin = clusters.source_origins.of(member);
    if (co_await origin.has(route_.settings.source_id, route_.from.partition, id, fetched_at_)) co_return;
  }
  throw BlockedError(fmt::format(
      "topic {0} at the destination is copied back into this one through other topics, and no merge on that way would "
      "stop the records of producer {1}, so they would circulate. Set {2} to skip, and merge each source into that "
      "topic "
      "directly. If that way no longer exists, set {2} to copy",
      route_.to.topic, id.value, clusters.setting("chained")));
}

}  // namespace proxy
