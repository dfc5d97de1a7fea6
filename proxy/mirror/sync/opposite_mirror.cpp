#include "proxy/mirror/sync/opposite_mirror.hpp"

#include <fmt/format.h>

#include "proxy/mirror/model/errors.hpp"

namespace proxy {

using namespace std::chrono_literals;

Async<bool> is_original_at_destination(MirrorClusters& clusters, const SelectedTopic& topic) {
  const auto has_moved = [&clusters](const auto& entry) {
    const auto& record = entry.second;
    return record && record->source_cluster_id == clusters.source.metadata().cluster_id &&
           (record->is_promoted() || record->generation > 0);
  };
  if (std::ranges::none_of(clusters.records.all(), has_moved)) co_return false;
  auto other = co_await clusters.source_record(topic);
  if (!other) {  // the other mirror stores its record a moment after it creates the copy
    co_await clusters.scheduler.sleep(3s);
    other = co_await clusters.source_record(topic);
  }
  co_return other && other->is_copied() && other->source_topic_id == topic.destination_id;
}

// The other mirror's group at the destination has this source's cluster id and the prefix in its name.
Async<bool> is_copy_of_destination(MirrorClusters& clusters, const SelectedTopic& topic, bool was_copy) {
  std::set<std::string> groups;
  for (std::size_t size = 1; size < topic.name.size(); ++size) {
    const auto& topics = clusters.destination.metadata().topics;
    if (const auto found = topics.find(topic.name.substr(size));
        found != topics.end() && found->second.partitions() > 0)
      groups.insert(fmt::format("{}{}-{}", mirror_group_prefix, clusters.source.metadata().cluster_id,
                                topic.name.substr(0, size)));
  }
  if (groups.empty()) co_return false;
  if (was_copy) co_return true;
  const auto listing = co_await clusters.destination.list_groups();
  for (const auto& group : listing.groups)
    if (groups.contains(group.id)) co_return true;
  for (const auto& error : listing.errors)
    if (error.is_retriable()) throw RetriableError(error.what());
  co_return false;
}

}  // namespace proxy
