#include "proxy/jobs/merge/model/authors.hpp"

#include "proxy/jobs/copy/reading/own_id.hpp"

namespace proxy {
namespace {

// Before Kafka 4.1 a Produce request for a deleted topic can be appended to the one that replaces it, with the salt
// for the old one.
std::vector<mapping::TopicId> topics_of_salts(const MergeRoute& route, const OriginTable& table) {
  constexpr std::size_t count_max = 16;
  std::vector topics{route.settings.destination_id};
  auto deleted = table.salted_topics();
  if (deleted.empty()) return topics;
  for (const auto& entry : route.clusters.destination.metadata().topics) deleted.erase(entry.second.id);
  std::copy_n(deleted.begin(), std::min(deleted.size(), count_max), std::back_inserter(topics));
  return topics;
}

}  // namespace

Async<Authors> Authors::read(const MergeRoute& route, std::set<std::string> source_ids) {
  Authors authors;
  std::map<std::string, mapping::Region> regions;
  for (const auto& id : source_ids) {
    auto& origin = route.clusters.destination_origins.of(id);
    co_await origin.refresh();
    authors.identities_.push_back({&origin.table(), topics_of_salts(route, origin.table())});
    regions = origin.table().regions();
  }
  for (const auto& id : route.clusters.positions.source_ids(route.to.topic)) {
    regions.try_emplace(id, natural_source(id).region);
    if (!source_ids.contains(id)) authors.is_topic_shared_ = true;
  }
  for (const auto& [id, region] : regions)
    if (!source_ids.contains(id)) authors.others_.push_back({id, region});
  const auto& config = route.clusters.config;
  authors.named_ids_.insert_range(config.other_source_ids);
  for (const auto& [key, position] : route.clusters.positions.sources_of(route.to.topic, route.settings.destination_id))
    if (std::ranges::contains(config.other_merges, position.merge)) authors.named_ids_.insert(key.source_id);
  co_return authors;
}

// Without a registration, as when the state topic may not be read, any ID that is not known as another source's can be
// this one's.
Author Authors::of(std::int32_t partition, std::int64_t producer_id) const {
  if (producer_id >= mapping::no_producer_id.value) return OwnId::is_one(producer_id) ? Author::mirror : Author::client;
  const mapping::ProducerId id{producer_id};
  bool is_registered = false;
  for (const auto& [table, topics] : identities_) {
    for (const auto& topic : topics)
      if (!table->is_third_clusters(topics.front(), partition, id) && table->has(topic, partition, id))
        return Author::source;
    is_registered = is_registered || table->is_registered();
  }
  if (const auto other = other_source_of(partition, producer_id); !other.empty())
    return named_ids_.contains(other) ? Author::named_source : Author::other_source;
  return is_registered ? Author::chain : Author::source;
}

std::string Authors::other_source_of(std::int32_t partition, std::int64_t producer_id) const {
  const mapping::ProducerId id{producer_id};
  const auto region = mapping::layout::region_of(id);
  if (const auto owner = std::ranges::find(others_, region, &mapping::Source::region); owner != others_.end())
    return owner->cluster_id;
  for (const auto& other : others_) {
    const mapping::SaltKey key{identities_.front().topics.front(), partition, other.cluster_id,
                               mapping::layout::producer_of(id)};
    if (mapping::salted(other.region, mapping::draw_salt(key, 0)) == region) return other.cluster_id;
  }
  return identities_.front().table->source_of_large_id(id);
}

}  // namespace proxy
