#include "proxy/jobs/mirror/sync/ownership.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/own_id.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/model/remedies.hpp"
#include "proxy/jobs/mirror/replication/gap_filler.hpp"
#include "proxy/jobs/mirror/replication/log_cursor.hpp"
#include "proxy/jobs/mirror/replication/recovery.hpp"
#include "proxy/jobs/mirror/replication/tail_comparison.hpp"

namespace proxy {
namespace {

// Throws DivergedError if the logs differ.
Async<bool> shares_offsets(MirrorClusters& clusters, TopicPartition partition,
                           std::shared_ptr<const TopicSettings> settings) {
  const auto link = clusters.link(partition, std::move(settings));
  const auto end = co_await clusters.source.retry([&link](kafka::Freshness) { return inspect_copy(link); });
  const auto copy = clusters.at_destination(partition);
  const auto source_start = co_await clusters.source.offset(partition, kafka::OffsetSpec::log_start);
  const auto copy_start = co_await clusters.destination.offset(copy, kafka::OffsetSpec::log_start);
  co_return end > std::max(source_start, copy_start);
}

// For a log that does not differ from the source. That proves nothing if it has only an application's aborted records
// and markers, so it needs a committed record or a mirror's batch.
Async<bool> shows_copy(const PartitionLink& link, OffsetRange log, kafka::Freshness metadata_age) {
  const auto leader = co_await link.destination->leader(metadata_age);
  const LogView view{link.context.scheduler, *link.destination, leader, link.settings->is_destination_compacted,
                     "destination"};
  const auto memory = co_await link.context.comparisons.acquire(1 << 20);
  for (LogCursor cursor(view, std::max(log.from, log.to - tail_look_back_max), log.to);;) {
    co_await cursor.advance();
    if (!cursor.entry()) co_return false;
    if (cursor.entry()->kind == LogCursor::Entry::Kind::record || OwnId::is_one(cursor.batch()->producer_id))
      co_return true;
  }
}

enum class LogContents { unwritten, emptied, foreign, copied };

Async<LogContents> contents_of(MirrorClusters& clusters, TopicPartition partition,
                               std::shared_ptr<const TopicSettings> settings) {
  const auto copy = clusters.at_destination(partition);
  const auto start = co_await clusters.destination.offset(copy, kafka::OffsetSpec::log_start);
  const auto end = co_await clusters.destination.offset(copy, kafka::OffsetSpec::high_watermark);
  if (start >= end) co_return end == 0 ? LogContents::unwritten : LogContents::emptied;
  try {
    co_await shares_offsets(clusters, partition, settings);
  } catch (const DivergedError&) {
    co_return LogContents::foreign;
  }
  const auto link = clusters.link(partition, settings);
  const bool is_copy =
      co_await clusters.destination.retry([&](kafka::Freshness age) { return shows_copy(link, {start, end}, age); });
  co_return is_copy ? LogContents::copied : LogContents::emptied;
}

}  // namespace

void refuse_moved_topic(const MirrorClusters& clusters, const SelectedTopic& topic, const kafka::TopicConfig& source) {
  const auto owner = fence_owner(clusters.destination.metadata().cluster_id, topic.destination_name);
  if (is_fenced(source) && fence_owner_in(source) == owner)
    throw FatalError(
        "the source is fenced by a promotion to this destination, which has no topic record of that. Stop this mirror "
        "or exclude the topic. If no application uses it at the destination, lift the fence by hand: see \"The fence\" "
        "in the manual");
}

Async<> require_right_to_copy(MirrorClusters& clusters, const SelectedTopic& topic, std::optional<TopicRecord> stored,
                              std::optional<TopicRecord> source_record, TopicSettings settings) {
  const auto source_id = clusters.source.metadata().cluster_id;
  if (!stored || stored->destination_topic_id != topic.destination_id || stored->source_cluster_id == source_id)
    co_return;
  const auto shared = std::make_shared<const TopicSettings>(std::move(settings));
  std::vector<Async<bool>> pending;
  for (TopicPartition partition{topic.name, 0}; partition.partition < topic.destination_partitions;
       ++partition.partition)
    pending.push_back(shares_offsets(clusters, partition, shared));
  std::vector<bool> overlaps;
  try {
    overlaps = co_await gather(std::move(pending));
  } catch (const DivergedError&) {
    throw FatalError(fmt::format(
        "it is the copy of cluster {}, and the source is a new or another cluster, {}, with other records. {}",
        stored->source_cluster_id, source_id, text_of(remedies::check_replaced_source, clusters.config.origin)));
  }
  const bool has_records = std::ranges::contains(overlaps, true);
  if (has_records || is_in_chain(*stored, {source_id, topic.name}, source_record)) co_return;
  throw FatalError(fmt::format("it is the copy of cluster {}, and has no record that the source has. {}",
                               stored->source_cluster_id, text_of(remedies::leave_to_owner, clusters.config.origin)));
}

Async<bool> check_written_topic(MirrorClusters& clusters, const SelectedTopic& topic, TopicSettings settings) {
  using enum LogContents;
  const auto shared = std::make_shared<const TopicSettings>(std::move(settings));
  std::vector<Async<LogContents>> pending;
  for (TopicPartition partition{topic.name, 0}; partition.partition < topic.destination_partitions;
       ++partition.partition)
    pending.push_back(contents_of(clusters, partition, shared));
  const auto all = co_await gather(std::move(pending));
  const auto found = std::ranges::to<std::set>(all);
  if (found.contains(copied)) co_return false;
  if (found.size() <= 1 && !found.contains(emptied)) co_return found.contains(foreign);
  throw FatalError(fmt::format(
      "{}. {}",
      found.contains(foreign) ? "the topic at the destination has other records, and is not a copy" : emptied_reason,
      text_of(remedies::resolve_divergence, clusters.config.origin)));
}

}  // namespace proxy
