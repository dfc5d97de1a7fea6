#include "proxy/jobs/mirror/sync/copy_check.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/replication/recovery.hpp"

namespace proxy {
namespace {

Async<std::int64_t> copied_up_to(MirrorClusters& clusters, const SelectedTopic& topic, std::int32_t partition,
                                 std::shared_ptr<const TopicSettings> settings, const FindOwned& find_owned) {
  const TopicPartition name{topic.name, partition};
  if (const auto* owned = find_owned(name); owned != nullptr && owned->copy == topic.destination_id)
    if (owned->has_diverged()) throw DivergedError(to_string(name) + " is not a copy of the source");
  const auto link = clusters.link(name, std::move(settings));
  try {
    co_return co_await clusters.source.retry([&link](kafka::Freshness) { return inspect_copy(link); });
  } catch (const FatalError& error) {
    throw BlockedError(to_string(name) + ": " + error.what());  // the other partitions continue
  }
}

}  // namespace

Async<bool> check_copy(MirrorClusters& clusters, const SelectedTopic& topic, TopicSettings settings,
                       const FindOwned& find_owned) {
  const auto shared = std::make_shared<const TopicSettings>(std::move(settings));
  std::vector<Async<std::int64_t>> pending;
  pending.reserve(static_cast<std::size_t>(topic.destination_partitions));
  for (std::int32_t i = 0; i < topic.destination_partitions; ++i)
    pending.push_back(copied_up_to(clusters, topic, i, shared, find_owned));
  auto positions = co_await gather(std::move(pending));
  positions.resize(shared->initial_offsets.size());
  co_return std::ranges::equal(positions, shared->initial_offsets, std::greater_equal());
}

}  // namespace proxy
