#include "proxy/jobs/merge/instance/partition_state.hpp"

#include "proxy/jobs/merge/position/position.hpp"

namespace proxy {

using namespace std::chrono_literals;

PartitionState::PartitionState(MergeClusters& its_clusters, const TopicPartition& partition,
                               const std::shared_ptr<const MergeSettings>& settings)
    : clusters(its_clusters),
      scheduler(clusters.scheduler),
      link{clusters.context(), partition, settings, nullptr, nullptr},
      route{clusters, partition, clusters.destination_of(partition), *settings} {}

PartitionStatus PartitionState::status() const {
  auto status = progress.status();
  status.copy = topic_pair_id(*link.settings);
  status.leader_epoch = epoch;
  status.recognized = recognized;
  status.doubts = doubts;
  if (progress.failing_for() == 0s)
    status.waiting_for = writer.is_in_flight() ? Bottleneck::destination : Bottleneck::link;
  if (!batches) return status;
  status.returning = batches->returning();
  auto committed = current_details();
  // Rounded, so that the commit of an idle partition rarely changes.
  const auto step = std::max<std::int64_t>(link.settings->delete_retention_ms / 16, 1);
  if (link.settings->is_source_compacted)
    committed.complete_at = progress.tombstones_complete_at().value_or(0) / step * step;
  status.commit_details = text_of(committed);
  return status;
}

CommitDetails PartitionState::current_details() const {
  auto current = details;
  // The position is past that batch, so without its mark the next owner would not notice that it is lost. A stale epoch
  // can only make it look lost.
  if (unconfirmed) current.marks.add(*unconfirmed);
  current.is_clean = writer.is_clean();
  // The last owner's form counts until its batches are found.
  current.is_joining =
      clusters.config.batches == config::Batches::join || (current.is_joining && writer.is_uncertain());
  current.is_slow = current.is_slow || writer.is_slow();
  if (auto& history = current.translation; history && batches)
    history->with_ids = history->with_ids | batches->parts_with_ids();
  for (const auto& late : late_batches) current.watches.push_back(late->watch());
  if (current.last.offset >= progress.status().position) current.last = {};
  if (current.loss.until <= scheduler.timestamp()) current.loss = {};
  current.is_stalled = !current.is_clean && findings.obstacle(progress);
  return current;
}

bool PartitionState::must_start_over() const {
  const auto departure = batches ? departure_of(route, details.serial) : std::nullopt;
  return departure && departure->copy;
}

void PartitionState::require_permission_to_write() const {
  if (!route.settings.write_block.empty()) throw BlockedError(route.settings.write_block);
  if (!batches) return;
  if (must_start_over()) throw RetriableError("a merge from a mirror's copy of the topic has begun at the same time");
  if (const auto departure = departure_of(route, details.serial)) throw source_has_moved(route, *departure);
}

void PartitionState::note_recognized(std::uint64_t records) {
  recognized += records;
  if (records > 0)
    log::info("found records at the destination, which are not sent again",
              {{"partition", to_string(link.name)}, {"records", std::to_string(records)}});
}

void PartitionState::note_doubt(const std::string& reason) {
  ++doubts;
  ++details.doubts;
  is_announced = false;  // a search from an older copy of the position would meet the same doubt, and repeat more
  link.context.log(log::Level::warn, "records may be stored twice: " + reason,
                   {{"partition", to_string(link.name)}, {"from_offset", std::to_string(progress.status().position)}});
}

Async<std::int64_t> PartitionState::request_destination_end(LogView destination) {
  const auto began_at = scheduler.now();
  const auto end = co_await destination.log.list_offset(destination.leader, kafka::OffsetSpec::high_watermark);
  writer.pace().note_round_trip(scheduler.now() - began_at);
  co_return end;
}

// Keeps other writers' records out of the next search. It also shows that the leader is in its epoch, as a run needs.
Async<> PartitionState::note_destination_end(LogView destination) {
  const auto end = co_await request_destination_end(destination);
  if (end < details.marks.newest().offset) throw RetriableError("the destination's log has become shorter");
  details.offset = end;
}

// For when no Fetch response tells it, because that waits for memory or crosses a slow link.
Async<> PartitionState::note_source_end(LogView source) {
  const auto began_at = scheduler.now();
  auto pending = source.log.list_offset(source.leader, kafka::OffsetSpec::last_stable);
  const auto end = co_await source.log.list_offset(source.leader, kafka::OffsetSpec::high_watermark);
  const auto stable = co_await pending;
  if (progress.source_end_age() > scheduler.now() - began_at)
    progress.fetched({end, stable, progress.status().source_start});
}

}  // namespace proxy
