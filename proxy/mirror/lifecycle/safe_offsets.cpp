#include "proxy/mirror/lifecycle/safe_offsets.hpp"

#include <fmt/format.h>
#include <charconv>

#include "proxy/mirror/lifecycle/groups.hpp"

namespace proxy {
namespace {

std::string safe_offset_key(const std::string& group, mapping::TopicId copy, std::int32_t partition) {
  return fmt::format("/safe/{}/{}/{}", copy.text(), partition, group);
}

}  // namespace

Async<OffsetsByGroup> read_group_offsets(kafka::Client& destination, std::vector<std::string> patterns) {
  const auto listing = co_await destination.list_groups();
  require_complete(listing, destination.metadata());
  std::map<std::string, Async<std::shared_ptr<const kafka::GroupOffsets>>> pending;
  for (const auto& group : listing.groups)
    if (group.type != kafka::GroupType::share && matches(patterns, group.id))
      pending[group.id] = destination.group_offsets(group);
  OffsetsByGroup all;
  for (auto& entry : pending) {
    const auto offsets = co_await entry.second;
    for (const auto& [partition, committed] : *offsets) all[entry.first][partition] = committed.offset;
  }
  co_return all;
}

// A gap is stored before the offsets advance. So offsets that were read before no gap was found have overtaken nothing.
Async<> store_safe_offsets(MirrorClusters& clusters, GapStore& store) {
  const auto groups = co_await read_group_offsets(clusters.destination, clusters.config.groups);
  co_await store.refresh();
  for (const auto& [key, entry] : store.entries())
    if (std::ranges::count(entry.gaps, Gap::overtaken, &Gaps::value_type::second) > 0) co_return;
  const auto& records = clusters.records.all();
  GapStore::Writes writes;
  for (const auto& [group, offsets] : groups)
    for (const auto& [copy, offset] : offsets)
      if (const auto stored = records.find(copy.topic);
          stored != records.end() && is_a_copy(stored->second) && stored->second->mirror.holds_offsets &&
          stored->second->source_cluster_id == clusters.source.metadata().cluster_id &&
          stored->second->mirror.group == clusters.group)
        writes.emplace_back(safe_offset_key(group, stored->second->destination_topic_id, copy.partition),
                            std::to_string(offset));
  co_await store.put(std::move(writes));
}

std::int64_t safe_offset(const ReportValues& values, const std::string& group, mapping::TopicId copy,
                         std::int32_t partition) {
  std::int64_t offset = 0;
  if (const auto found = values.find(safe_offset_key(group, copy, partition)); found != values.end())
    std::from_chars(found->second.data(), found->second.data() + found->second.size(), offset);
  return offset;
}

}  // namespace proxy
