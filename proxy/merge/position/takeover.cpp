#include "proxy/merge/position/takeover.hpp"

#include <fmt/format.h>

#include "proxy/merge/model/groups.hpp"
#include "proxy/merge/position/after_move.hpp"
#include "proxy/merge/recovery/traces.hpp"

namespace proxy {
namespace {

// How many partitions the topic had when it was first merged.
Async<std::int32_t> first_partition_count(const MergeRoute& route, std::int32_t listed) {
  const TopicPartition partition{route.from.topic, 0};
  const MergeRoute first{route.clusters, partition, route.clusters.destination_of(partition), route.settings};
  const auto choice = co_await find_position(first);
  const bool is_known = choice.position && choice.position->commit.details;
  co_return is_known ? choice.position->commit.details->first_partitions : listed;
}

// For a partition whose last owner has left nothing to look for.
Async<> begin_afresh(const MergeRoute& route, LogView destination, Takeover& takeover) {
  auto& details = takeover.details;
  details.is_shifted = co_await needs_shift(route);
  details.offset = co_await destination.log.list_offset(destination.leader, kafka::OffsetSpec::high_watermark);
  details.partition = route.to.partition;
  details.marks.clear();
  details.watches.clear();
}

// Reports that the group's offset was not committed by a merge. It is obeyed, because an operator may mean to skip or
// repeat records. It gets a warning, because `group` may name an application's group by mistake.
void note_reset(const MergeRoute& route, const std::optional<Position>& replaced, Takeover& takeover) {
  const auto position = takeover.position;
  if (replaced && replaced->commit.details) takeover.details.doubts = replaced->commit.details->doubts;
  const auto before = replaced ? surviving_position(*replaced) : -1;
  if (position == before) return;
  if (position < before) takeover.doubt = fmt::format("the group's offset was set back from {}", before);
  takeover.findings.push_back(
      {&merge_found::position_reset,
       Severity::warning,
       {},
       fmt::format("it goes on at offset {}{}, which an operator or an application has committed in the group {}",
                   position, replaced ? fmt::format(" instead of {}", before) : "", route.clusters.group),
       "`mirrorpid verify` shows what that skips or repeats"});
}

// Whether a request of the last owner can have made a duplicate that nothing would notice. A recreated topic ends the
// watch for late requests. And before Kafka 4.1 a Produce request has only its topic's name, so one that was in flight
// can be among the records of a recreated destination.
bool may_have_unnoticed_duplicate(const MergeRoute& route, const MergeCommit& outdated, std::int64_t destination_end) {
  if (!outdated.details) return false;
  if (!outdated.details->watches.empty()) return true;
  const auto stored = route.clusters.positions.find(route.key());
  const bool is_destination_recreated = stored && stored->destination_id != route.settings.destination_id;
  return is_destination_recreated && destination_end > 0 && !outdated.details->is_clean;
}

}  // namespace

Finding source_truncation(std::int64_t offsets) {
  return {&merge_found::source_truncated,
          Severity::warning,
          {},
          fmt::format(
              "the source's log was truncated by {} offsets, so the destination keeps records that the source has lost",
              offsets),
          "If their producers write them again, the merged topic has them twice"};
}

Finding source_deletion(std::int64_t position, std::int64_t log_start) {
  return {&merge_found::records_deleted,
          Severity::warning,
          {},
          fmt::format("the source deleted the offsets {} to {} before they were merged", position, log_start - 1),
          "Raise its retention"};
}

Finding unrepaired_truncation(const MergeRoute& route) {
  return {&merge_found::destination_truncated,
          Severity::warning,
          {},
          "the destination's log was truncated, and may have lost merged records that it had acknowledged",
          "`mirrorpid verify` names them. To copy them again, stop the merge and reset the group's offsets: " +
              route.reset_command("--to-offset OFFSET")};
}

Async<> require_first_start(const MergeRoute& route, LogPair logs, config::Start start) {
  const bool is_shifted = co_await needs_shift(route);
  const auto stored = route.clusters.positions.find(route.key());
  const Labelling labelling{is_shifted, stored && stored->destination_id != route.settings.destination_id};
  const char* sign = "holds its records";
  bool was_merged = co_await holds_records_of(route, logs, labelling);
  // The search above finds nothing if the source has deleted all records that were merged, and a `start` other than
  // `earliest` would then skip the rest. A move of the destination can lose the position, so with such a `start` any
  // record in a moved topic counts as a sign of an earlier merge.
  const auto& moves = route.clusters.destination_moves;
  if (!was_merged && start.kind != config::Start::Kind::earliest &&
      moves.record_of(route.to.topic, route.settings.destination_id)) {
    sign = "has moved there with records that may be its own";
    const auto end =
        co_await logs.destination.log.list_offset(logs.destination.leader, kafka::OffsetSpec::high_watermark);
    was_merged = end > 0;
  }
  if (!was_merged) co_return;
  throw FindingError(merge_found::position_missing,
                     fmt::format("the partition has no position, but {} at the destination {}. Starting over would "
                                 "store records twice or skip some",
                                 to_string(route.to), sign),
                     "`mirrorpid verify --merged` names the offset. Stop the merge, and set the position there, or "
                     "with --to-earliest to copy all again: " +
                         route.reset_command("--to-offset OFFSET"));
}

Async<Takeover> take_over(const MergeRoute& route, LogPair logs, std::int32_t first_listed) {
  co_await require_no_other_merge(route);
  auto choice = co_await find_position(route);
  if (choice.departure) throw source_has_moved(route, *choice.departure);
  auto position = choice.position;
  if (position && position->source) position = co_await await_departure(route, choice, *position, *position->source);
  Takeover takeover{.is_recreated = choice.outdated.has_value()};
  auto& details = takeover.details;
  const auto stored = position ? position->commit.details : std::nullopt;
  if (position) takeover = {position->commit.position, position->commit.leader_epoch, stored.value_or(CommitDetails())};
  if (!stored) details.first_partitions = co_await first_partition_count(route, first_listed);
  details.serial = choice.serial;

  const bool is_in_place = stored && stored->partition == route.to.partition;
  if (!is_in_place) co_await begin_afresh(route, logs.destination, takeover);
  if (stored && !is_in_place && !stored->is_clean)
    takeover.doubt = "the partition went to another one of the destination when its last owner failed";
  if (position && !position->commit.pair) note_reset(route, choice.replaced, takeover);
  if (!position) {
    auto start = route.clusters.config.start;
    const bool is_added = start.kind == config::Start::Kind::latest && route.from.partition >= details.first_partitions;
    if (choice.outdated || is_added) start = {};
    co_await require_first_start(route, logs, start);
    takeover.position = co_await start_offset(route, logs.source, start);
    if (choice.to_stop) co_await stop_former_source(route, *choice.to_stop);
    if (choice.outdated && may_have_unnoticed_duplicate(route, *choice.outdated, details.offset))
      takeover.doubt = "a topic was recreated while a request may have been in flight";
  }
  // Another tool can lower a commit's offset and keep its metadata.
  std::erase_if(details.marks, [&](const Mark& mark) { return mark.position > takeover.position; });
  if (details.marks.empty()) details.marks = {{takeover.position, details.offset}};

  if (position && (position->source || position->destination)) {
    if (!is_in_place) position->destination.reset();
    co_await follow_move(route, logs, *position, takeover);
  } else if (is_in_place) {
    takeover.is_uncertain = !stored->is_clean || position->place == Position::Place::destination;
  }
  details.is_clean = false;
  co_return takeover;
}

Async<std::optional<std::size_t>> last_kept_mark(LogView destination, Marks marks) {
  auto end = co_await destination.log.list_offset(destination.leader, kafka::OffsetSpec::high_watermark);
  // A new leader's high watermark lags.
  if (end < newest_mark(marks).offset) end = co_await log_end_offset(destination);
  for (auto index = marks.size(); index-- > 0;) {
    const auto& mark = marks[index];
    if (mark.epoch >= 0 && mark.epoch < destination.leader.epoch) {
      const auto kept = co_await destination.log.epoch_end(destination.leader, mark.epoch);
      // The rest of the log was written after this mark, so it has nothing of the older marks either.
      if (kept.offset >= 0) end = std::min(end, kept.offset);
      if (kept.offset >= 0 && kept.epoch != mark.epoch) continue;
    }
    if (mark.offset <= end) co_return index;
  }
  co_return std::nullopt;
}

}  // namespace proxy
