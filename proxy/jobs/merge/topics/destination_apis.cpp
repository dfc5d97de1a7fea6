#include "proxy/jobs/merge/topics/destination_apis.hpp"

#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy {
namespace {

Async<bool> has_any_position(MergeClusters& clusters) {
  for (const auto& key : clusters.positions.topics_of(clusters.source_id))
    if (const auto stored = clusters.positions.of_topic(key);
        std::ranges::any_of(stored, [&](const auto& entry) { return entry.second.group == clusters.group; }))
      co_return true;
  try {
    const auto commits = co_await clusters.source.group_offsets({clusters.group});
    co_return std::ranges::any_of(*commits,
                                  [](const auto& entry) { return parse_commit(entry.second).pair.has_value(); });
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return false;  // a merge that may not read its group has not run in it
  }
}

}  // namespace

Async<std::optional<Finding>> judge_destination_apis(MergeClusters& clusters) {
  if (clusters.destination.metadata().has_epoch_ends) co_return std::nullopt;
  const bool has_begun = co_await has_any_position(clusters);
  co_return Finding{
      &merge_found::destination_unsupported,
      has_begun ? Severity::warning : Severity::problem,
      {},
      "the destination does not offer OffsetForLeaderEpoch, without which a merge cannot find its batches "
      "after a crash or a change of leader. Its partitions would then wait for ever",
      "Merge into another cluster, or copy with another tool through a listener of the proxy"};
}

}  // namespace proxy
