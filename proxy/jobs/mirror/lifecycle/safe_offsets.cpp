#include "proxy/jobs/mirror/lifecycle/safe_offsets.hpp"

#include <fmt/format.h>

#include <ranges>

#include "proxy/base/number.hpp"
#include "proxy/jobs/mirror/lifecycle/groups.hpp"

namespace proxy {
namespace {

// Instead of an offset: the topic was promoted before the overtaking began.
constexpr std::string_view moved_earlier = "moved";

std::string safe_offset_key(const std::string& group, mapping::TopicId copy, std::int32_t partition) {
  return fmt::format("/safe/{}/{}/{}", copy.text(), partition, group);
}

// Of the consumer groups that match a pattern.
Async<OffsetsByGroup> read_group_offsets(kafka::Client& destination, std::vector<std::string> patterns) {
  const auto listing = co_await destination.list_groups();
  require_complete(listing, destination.metadata());
  std::map<std::string, Async<std::shared_ptr<const kafka::GroupOffsets>>> pending;
  for (const auto& group : listing.groups)
    if (group.type != kafka::GroupType::share && !group.id.starts_with(mirror_group_prefix) &&
        matches(patterns, group.id))
      pending[group.id] = destination.group_offsets(group);
  OffsetsByGroup all;
  for (auto& entry : pending) {
    const auto offsets = co_await entry.second;
    for (const auto& [partition, committed] : *offsets) all[entry.first][partition] = committed.offset;
  }
  co_return all;
}

// A gap is stored before the offsets advance. So offsets that were read before no gap was found have overtaken nothing.
Async<> write_safe_offsets(MirrorClusters& clusters, GapStore& store, Overtaking overtaking) {
  const auto groups = co_await read_group_offsets(clusters.destination, clusters.config.groups);
  co_await store.refresh();
  const auto list =
      read_topic_list(store.values(), clusters.records.all(), clusters.source.metadata().cluster_id, clusters.config);
  bool has_unawaited = false;
  for (const auto& [name, topic] : list) {
    if (topic.gap == Gap::overtaken) co_return;
    // `overtaking` accounts for divergences. No instance overlooks a recreated topic, so the offsets are safe then.
    has_unawaited = has_unawaited || (topic.is_unawaited() && !topic.has_diverged);
  }
  GapStore::Writes writes;
  for (const auto& [group, offsets] : groups)
    for (const auto& [copy, offset] : offsets) {
      const auto& record = readable_record(clusters.records.all(), copy.topic);
      if (!record || !record->mirror.holds_offsets || !list.contains(record->source_topic) ||
          copy.topic != clusters.config.topic_prefix + record->source_topic)
        continue;
      const auto key = safe_offset_key(group, record->destination_topic_id, copy.partition);
      // `promote` moves no group beside an unawaited topic, whereas `failover` does.
      if (!is_a_copy(record) && (!has_unawaited || record->unfenced))
        writes.emplace_back(key, moved_earlier);
      else if (overtaking == Overtaking::begins && !has_unawaited)
        writes.emplace_back(key, std::to_string(offset));
    }
  co_await store.put(std::move(writes));
}

}  // namespace

Async<> store_safe_offsets(MirrorClusters& clusters, GapStore& store, Overtaking overtaking) {
  try {
    auto writing = write_safe_offsets(clusters, store, overtaking);
    co_await finishes_within(clusters.scheduler, std::chrono::seconds(5), std::move(writing));
  } catch (const std::runtime_error& error) {
    log::debug(error.what());
  }
}

std::int64_t safe_offset(const ReportValues& values, const std::string& group, const TopicRecord& record,
                         std::int32_t partition) {
  const auto found = values.find(safe_offset_key(group, record.destination_topic_id, partition));
  if (found == values.end()) return 0;
  return number_or<std::int64_t>(found->second, found->second == moved_earlier && record.is_promoted() ? INT64_MAX : 0);
}

Async<OffsetsByGroup> find_rewinds(kafka::Client& destination, const config::Mirror& config, const TopicList& list,
                                   const StoredRecords& records, const ReportValues& values) {
  // By mirror. Safe offsets are stored before a gap opens. Without one, it is unknown since when offsets have not
  // waited.
  std::set<std::string> with_gap, without_gap;
  for (const auto& [name, topic] : list)
    if (topic.is_unawaited()) (topic.gap == Gap::overtaken ? with_gap : without_gap).insert(topic.mirror);
  std::set<std::string> patterns;
  StoredRecords copies;  // empty: it has no safe offsets
  for (const auto& [name, topic] : list) {
    const auto& record = readable_record(records, config.topic_prefix + name);
    const auto is_in = [&mirror = topic.mirror](const auto& all) { return all.contains(mirror) || all.contains(""); };
    // Sending a group to the start is no advice for a topic that applications have been using.
    const bool has_none = is_in(without_gap) && is_a_copy(record);
    if (!record || (!has_none && !is_in(with_gap))) continue;
    copies[config.topic_prefix + name] = has_none ? std::nullopt : record;
    for (auto& pattern : groups_for(config, record->mirror)) patterns.insert(std::move(pattern));
  }
  OffsetsByGroup rewinds;
  if (copies.empty() || patterns.empty()) co_return rewinds;
  const auto groups = co_await read_group_offsets(destination, std::ranges::to<std::vector>(patterns));
  for (const auto& [group, offsets] : groups)
    for (const auto& [partition, offset] : offsets) {
      const auto copy = copies.find(partition.topic);
      if (copy == copies.end()) continue;
      const auto safe = copy->second ? safe_offset(values, group, *copy->second, partition.partition) : 0;
      if (safe < offset) rewinds[group][partition] = safe;
    }
  co_return rewinds;
}

}  // namespace proxy
