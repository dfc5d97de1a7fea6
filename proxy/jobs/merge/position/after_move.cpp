#include "proxy/jobs/merge/position/after_move.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/reading/cleaned_tail.hpp"
#include "proxy/jobs/copy/reading/own_id.hpp"
#include "proxy/jobs/merge/model/authors.hpp"
#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/recovery/recognition.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

// Returns false if the source has lost what the last owner may have sent.
Async<bool> follow_source(LogView source, FormerTopic former, Takeover& takeover) {
  takeover.leader_epoch = -1;
  takeover.details.last = {};
  if (!former.cutover) {
    const auto end = co_await source.log.list_offset(source.leader, kafka::OffsetSpec::high_watermark);
    if (end < takeover.position)
      throw RetriableError("the source has not reached the position of the merge from its copy");
    co_return true;
  }
  if (takeover.position <= *former.cutover) co_return true;
  takeover.findings.push_back(source_truncation(takeover.position - *former.cutover));
  takeover.position = *former.cutover;
  // The later marks stay, because only they show whether the destination still has the records up to the cutover.
  takeover.details.marks.lower_positions_to(takeover.position);
  co_return false;
}

// After the destination has moved, rewinds the takeover to the last mark within the part of the log that was mirrored,
// which ends at `cutover`. Returns whether the move has lost records that the merge had written.
bool follow_destination(const MergeRoute& route, std::int64_t cutover, Takeover& takeover) {
  auto& details = takeover.details;
  auto marks = details.marks.all();
  for (auto& mark : marks) mark.epoch = -1;
  details.offset = std::min(details.offset, cutover);
  const bool has_lost = details.marks.newest().offset > cutover;
  if (has_lost) {
    while (marks.size() > 1 && marks.back().offset > cutover) marks.pop_back();
    if (marks.back().offset > cutover && marks.back().position > 0)
      takeover.findings.push_back(unrepaired_truncation(route));
    marks.back().offset = details.offset = std::min(marks.back().offset, cutover);
    takeover.position = std::min(takeover.position, marks.back().position);
  }
  details.marks = Marks(marks);
  return has_lost;
}

// Looks for records that were sent after the position, by content, because a mirror replaces producer IDs. This must
// finish before the first commit: that commit replaces the position from before the move, so the next owner would
// search by producer ID, find nothing and send the records again.
// Returns whether it has met other records that could have been copies.
Async<bool> search(const MergeRoute& route, LogPair logs, Evidence evidence, std::optional<std::int64_t> source_end,
                   std::int64_t destination_end, Takeover& takeover, std::function<bool(std::int64_t)> is_candidate) {
  auto& details = takeover.details;
  const auto stable = co_await logs.source.log.list_offset(logs.source.leader, kafka::OffsetSpec::last_stable);
  const auto start = co_await logs.source.log.list_offset(logs.source.leader, kafka::OffsetSpec::log_start);
  const OffsetRange rest{std::max(takeover.position, start), std::min(stable, source_end.value_or(stable))};
  OutgoingBatches batches(route, details.is_shifted);
  Recognition recognition(route, logs, batches, rest, {details.offset, destination_end}, evidence);
  recognition.restrict_to(std::move(is_candidate));
  const Recognition::Found found = [&](std::int32_t records, const Write& write, const Mark& mark) {
    takeover.recognized += static_cast<std::uint64_t>(records);
    takeover.position = mark.position;
    takeover.leader_epoch = write.source_epoch;
    details.last = {write.from, write.source_crc};
    // A record that is found by its content can be another writer's.
    if (evidence == Evidence::ids)
      details.marks.add({mark, records, records});
    else
      details.marks.add_uncounted(mark);
  };
  const auto result = co_await recognition.run(details, found);
  details.offset = result.end;
  takeover.doubt = result.doubt;
  co_return recognition.has_met_others();
}

Async<> announce_departure(const MergeRoute& route, FormerTopic former, std::int64_t serial) {
  const auto key = key_at(route, former);
  Departure departure{route.clusters.source.metadata().cluster_id, former.id, serial, former.generation};
  if (!former.cutover && former.generation != original_generation)
    departure.copy = {route.clusters.source_id, route.from.topic, route.settings.source_id};
  co_await route.clusters.positions.put(key, departure);
}

// Where the mirrored part of the log ends now. An unclean election since the move may have cut it, and other writers
// may have refilled it: their batches lack the mirror's producer ID, and begin with a new leader epoch.
Async<std::int64_t> surviving_cutover(const MergeRoute& route, LogView view, std::int64_t cutover,
                                      std::int64_t mirrored_from) {
  const auto memory = co_await route.clusters.reserve_for_search(DestinationScan::usual_fetch_size);
  const auto log_end = co_await log_end_offset(view);
  for (cutover = std::min(cutover, log_end); cutover > std::max<std::int64_t>(mirrored_from, 0);) {
    const kafka::FetchRequest request{cutover - 1, kafka::FetchMode::uncommitted, DestinationScan::usual_fetch_size};
    kafka::Fetched fetched;
    try {
      fetched = co_await view.log.fetch(view.leader, request);
    } catch (const kafka::Error& error) {
      if (error.is_retriable()) throw;
      break;
    }
    if (fetched.records.empty() && !co_await is_cleaned_tail(view.log, view.leader, request.offset, log_end))
      throw RetriableError("the destination returns no records at the end of its mirrored log");
    const auto batch = codec::take_batch(fetched.records);
    if (batch.empty() || codec::load<codec::RecordsEntryHead>(batch).magic != 2) break;
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    const std::int32_t epoch = header.partition_leader_epoch;
    if (header.base_offset >= cutover || OwnId::is_one(header.producer_id) || epoch <= 0) break;
    const auto kept = co_await view.log.epoch_end(view.leader, epoch - 1);
    if (kept.offset < 0 || kept.offset >= cutover) break;
    cutover = kept.offset;
  }
  co_return cutover;
}

// A search from this mark on meets only batches with a merge's IDs, and its epoch shows a later truncation.
Async<> mark_cutover(LogView destination, std::int64_t cutover, Takeover& takeover) {
  const auto epoch = co_await epoch_before(destination, cutover);
  takeover.details.marks.add_uncounted({takeover.position, cutover, epoch});
  takeover.details.offset = std::max(takeover.details.offset, cutover);
}

// Whether a merge from the destination has written to the former source behind `position`. The mirror has replaced the
// producer IDs by which those records would be left out.
Async<bool> may_have_returning_records(const MergeRoute& route, FormerTopic former, std::int64_t position) {
  if (position >= former.cutover.value_or(0) || route.clusters.config.chained == config::Chained::copy) co_return false;
  const TopicRecord::Upstream target{former.cluster_id, former.name};
  const auto opposite = co_await opposite_commit(route.clusters, route.to, target);
  if (!opposite) co_return false;
  const auto& details = opposite->details;
  co_return !details || !details->is_clean || details->marks.empty() ||
      (details->marks.all().size() > 1 && details->marks.newest().offset > position);
}

// Whether the search by content can take another writer's records for this partition's. At a destination that has not
// moved, their IDs rule out all but the source's other partitions.
bool has_other_writers(const MergeRoute& route, const Position& position, const Authors& authors) {
  const auto& clusters = route.clusters;
  if (clusters.config.partitions ||
      clusters.positions.topics_of(source_id_of(route, position), route.to.topic).size() > 1)
    return true;
  if (!position.destination) return false;
  const auto marks = position.commit.details.value_or(CommitDetails()).marks;
  return authors.is_topic_shared() || marks.empty() || marks.alone() < marks.newest().offset - marks.oldest().offset;
}

void require_accepted_inference(const MergeRoute& route, std::int64_t from, const Takeover& takeover) {
  if (route.accepts(merge_found::position_inferred)) return;
  throw FindingError(
      merge_found::position_inferred,
      fmt::format("a topic has moved before the merge had stopped cleanly. {} records from offset {} on equal records "
                  "of {} at the destination, but those can be another writer's",
                  takeover.recognized, from, to_string(route.to)),
      fmt::format("If other writers have no equal records, add {}. Otherwise stop the merge and let it repeat them: {}",
                  route.accepting(merge_found::position_inferred), route.reset_command(std::to_string(from))));
}

}  // namespace

Async<> require_complete_move(const MergeRoute& route, Position position) {
  if (!position.source || position.source->generation == original_generation) co_return;
  const auto& former = *position.source;
  if (!former.cutover)
    throw BlockedError(fmt::format(
        "the topic is a copy of cluster {}, from which it is merged until the copy is promoted", former.cluster_id));
  if (!former.is_drained) co_return;
  if (!co_await may_have_returning_records(route, former, position.commit.position)) co_return;
  throw FindingError(
      merge_found::records_would_return,
      fmt::format("the source has moved before the offsets {} to {} were merged. They can have records of the "
                  "destination, which only the former source can tell from its own",
                  position.commit.position, *former.cutover - 1),
      fmt::format("Run the merge once more with the address of cluster {}. If that is gone, stop the merge and let "
                  "those records return: {}",
                  former.cluster_id, route.reset_command(std::to_string(position.commit.position))));
}

Async<> confirm_departure(const MergeRoute& route, std::int64_t serial) {
  if (serial == 0 || departure_of(route, serial)) co_return;
  const auto former = former_source_of(route);
  if (!former || !former->cutover) co_return;
  const auto departure = route.clusters.positions.departure(key_at(route, *former));
  if (departure && departure->copy) co_await announce_departure(route, *former, departure->serial);
}

Async<> follow_id_change(const MergeRoute& route, LogPair logs, std::string former_id, Takeover& takeover) {
  auto& origin = route.clusters.destination_origins.of(former_id);
  co_await origin.refresh();
  auto former = route;
  former.former_ids = &origin.table();
  const bool was_watching = !std::exchange(takeover.details.watches, {}).empty();
  co_await search(former, logs, Evidence::ids, std::nullopt, INT64_MAX, takeover, nullptr);
  if (takeover.details.is_clean && takeover.recognized == 0) takeover.doubt.clear();
  // No watch would know a late request by its former ID.
  if (was_watching || !takeover.details.is_clean)
    takeover.doubt = "the source's id has changed while a request may have been in flight";
}

// A merge from there stores its position before it reads the departures, so one of the two sees the other.
Async<> stop_former_source(const MergeRoute& route, SourceToStop source) {
  co_await announce_departure(route, source.topic, source.serial);
  const auto choice = co_await find_position(route);
  if (choice.position && choice.position->source)
    throw RetriableError("a merge from the former source has begun meanwhile");
}

// An instance at the former source must stop before its last position counts. It looks for a departure every few
// seconds.
Async<Position> await_departure(const MergeRoute& route, PositionChoice choice, Position position, FormerTopic former) {
  co_await announce_departure(route, former, choice.serial);
  const auto& details = position.commit.details;
  if ((details && details->is_clean) || (former.cutover && position.commit.position >= *former.cutover))
    co_return position;
  co_await route.clusters.scheduler.sleep(12s);
  choice = co_await find_position(route);
  if (!choice.position || !choice.position->source) throw RetriableError("the position has changed meanwhile");
  co_return *choice.position;
}

Async<> follow_move(const MergeRoute& route, LogPair logs, Position position, Takeover& takeover) {
  const auto before = takeover.position;
  takeover.details.watches.clear();
  const bool was_clean = takeover.details.is_clean;
  bool has_lost = false, may_have_sent = true;
  if (position.source) may_have_sent = co_await follow_source(logs.source, *position.source, takeover);
  if (takeover.details.marks.empty())
    takeover.details.marks = Marks::starting_at({takeover.position, takeover.details.offset});
  std::int64_t cutover = 0;
  if (position.destination) {
    if (!position.destination->cutover) throw RetriableError("the destination is not promoted yet");
    cutover = co_await surviving_cutover(route, logs.destination, *position.destination->cutover,
                                         position.destination->reversed_at);
    has_lost = follow_destination(route, cutover, takeover);
  }
  // Release 0.4 does not update the position's copy at the destination, so that copy can say `clean` although such an
  // instance has sent more since. Only a clean commit in the group proves that nothing was sent after the position.
  const bool is_final = was_clean && position.place == Position::Place::group;
  if (has_lost || (may_have_sent && !is_final)) {
    const auto search_from = takeover.position;
    const auto source_end = position.source ? position.source->cutover : std::nullopt;
    const auto evidence = route.settings.is_stamped ? Evidence::content_without_time : Evidence::content;
    // Behind the cutover there are only other writers' records, and an equal one would pass for this partition's.
    const auto destination_end = position.destination ? cutover : INT64_MAX;
    const std::set ids{source_id_of(route, position)};
    const auto authors = co_await Authors::read(route, ids);
    const std::function is_candidate = [&](std::int64_t id) {
      const auto author = authors.of(route.to.partition, id);
      return author != Author::client && author != Author::other_source;
    };
    const bool has_met_others =
        co_await search(route, logs, evidence, source_end, destination_end, takeover, is_candidate);
    if (takeover.recognized > 0 && (has_met_others || has_other_writers(route, position, authors)))
      require_accepted_inference(route, search_from, takeover);
  }
  if (cutover > 0 && takeover.details.marks.newest().offset <= cutover)
    co_await mark_cutover(logs.destination, cutover, takeover);
  if (was_clean && !has_lost && takeover.recognized == 0) takeover.doubt.clear();
  // A position lags behind what was sent, so it does not show all that a failover has cut off.
  if (position.source && position.source->cutover && !position.source->is_drained && !was_clean) {
    takeover.doubt = "the source has failed over while it was merged";
    takeover.findings.push_back({&merge_found::source_truncated,
                                 Severity::warning,
                                 {},
                                 fmt::format("the source has failed over at offset {} while it was merged, so the "
                                             "destination may keep later records that the source has lost",
                                             *position.source->cutover),
                                 "If their producers write them again, the merged topic has them twice"});
  }
  if (position.source && takeover.doubt.empty() && co_await may_have_returning_records(route, *position.source, before))
    takeover.doubt = "the source has failed over with records of the destination, which return to it";
  const bool is_reported =
      std::ranges::contains(takeover.findings, &merge_found::destination_truncated, &Finding::type);
  if (has_lost && takeover.position < before && !is_reported)
    takeover.findings.push_back(
        {&merge_found::destination_truncated,
         Severity::warning,
         {},
         fmt::format(
             "the destination has lost merged records in or after its move. They are copied again from offset {}",
             takeover.position)});
  if (takeover.recognized > 0)
    takeover.findings.push_back(
        {&merge_found::position_inferred,
         Severity::warning,
         {},
         fmt::format("after the move, {} records before offset {} were found at the destination by their content "
                     "alone. If another writer has stored equal records, some are missing or doubled",
                     takeover.recognized, takeover.position),
         "`mirrorpid verify` shows them, and says which it cannot judge"});
}

}  // namespace proxy
