#include "proxy/jobs/merge/position/takeover.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/position/after_move.hpp"
#include "proxy/jobs/merge/position/continuation.hpp"
#include "proxy/jobs/merge/position/schema_change.hpp"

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
  details.marks = {};
  details.watches.clear();
}

// Reports that the group's offset was not committed by a merge. It is obeyed, because an operator may mean to skip or
// repeat records. Unless it is imported, it gets a warning, because `group` may name an application's group by mistake.
void note_reset(const MergeRoute& route, const MergeCommit& commit, const std::optional<Position>& replaced,
                Takeover& takeover) {
  const auto position = takeover.position;
  takeover.is_reset = true;
  if (replaced && replaced->commit.details) takeover.details.doubts = replaced->commit.details->doubts;
  const auto before = replaced ? surviving_position(*replaced) : -1;
  if (position == before || (commit.is_imported && position > before)) return;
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

Async<> begin_without_position(const MergeRoute& route, LogPair logs, PositionChoice choice,
                               const FindBeginning& find_beginning, Takeover& takeover) {
  auto start = route.clusters.config.start;
  const bool is_added =
      start.kind == config::Start::Kind::latest && route.from.partition >= takeover.details.first_partitions;
  if (choice.outdated || is_added) start = {};
  const auto beginning = co_await first_position(route, logs.source, choice, start, find_beginning);
  takeover.position = *beginning.position;
  if (beginning.finding) takeover.findings.push_back(*beginning.finding);
  takeover.details.loss = loss_with_predecessor(route);
  if (route.from.partition == 0)
    if (const auto unread = route.clusters.recreated_unread.extract(route.from.topic))
      takeover.findings.push_back(deletion_during_outage(merge_found::records_deleted, unread.mapped()));
  if (choice.outdated && may_have_unnoticed_duplicate(route, *choice.outdated, takeover.details.offset))
    takeover.doubt = "a topic was recreated while a request may have been in flight";
  if (start.kind != config::Start::Kind::latest) co_return;
  // Nothing tells a topic that was created between two runs from one that was added to the merge.
  const auto log_start = co_await logs.source.log.list_offset(logs.source.leader, kafka::OffsetSpec::log_start);
  if (log_start < takeover.position)
    takeover.findings.push_back({&merge_found::records_skipped,
                                 Severity::warning,
                                 {},
                                 fmt::format("the offsets {} to {} are left out, because {} is latest", log_start,
                                             takeover.position - 1, route.clusters.setting("start")),
                                 "With a time instead, topics that are created between two runs are copied whole"});
}

// An operator's commit that does not go back keeps what the last owner has left to look for.
std::optional<CommitDetails> details_after_reset(const std::optional<Position>& replaced, std::int64_t position) {
  if (!replaced || replaced->source || replaced->destination || position < replaced->commit.position)
    return std::nullopt;
  auto details = replaced->commit.details;
  if (!details) return details;
  details->loss = {};
  if (position == replaced->commit.position) return details;
  details->marks = {};  // going back to one would undo the skip
  return details->is_clean ? std::nullopt : details;
}

// A partition that has its own commit goes on, because a clone cannot be told from a cluster with new addresses.
void note_clone(const MergeRoute& route, const Position& position, std::optional<std::int64_t> contradicted,
                Takeover& takeover) {
  const auto& clusters = route.clusters;
  const auto& source = clusters.source.metadata();
  const auto& details = position.commit.details;
  std::string message;
  if (contradicted) {
    message =
        fmt::format("a clone of this source has stored the position {} under the id {}, so their producer IDs collide",
                    *contradicted, clusters.source_id);
  } else if (details && is_from_other_brokers(details->broker, source)) {
    if (const auto claim = clusters.positions.claim(clusters.source_id);
        claim && kinship(claim->cluster, source) == Kinship::clone_or_readdressed)
      message = fmt::format(
          "the source {} was merged from {} before. If this is a clone of that cluster, and not the same one, their "
          "producer IDs collide",
          clusters.source_id, list_of(claim->cluster.brokers));
  }
  if (!message.empty())
    takeover.findings.push_back({&merge_found::same_cluster_id,
                                 contradicted ? Severity::problem : Severity::warning,
                                 {},
                                 message,
                                 source_id_remedy(clusters)});
}

void note_source_id(const MergeRoute& route, const std::optional<Position>& previous, Takeover& takeover) {
  constexpr std::size_t former_ids_max = 8;
  auto& details = takeover.details;
  details.source_id = route.clusters.config.source_id;
  details.broker = broker_checksum(route.clusters.source.metadata());
  if (!previous) return;
  auto& ids = details.former_ids;
  if (previous->commit.details) ids = previous->commit.details->former_ids;
  const auto id = source_id_of(route, *previous);
  if (id == route.clusters.source_id) return;
  if (!previous->source)
    takeover.findings.push_back(
        {&merge_found::source_id_changed,
         Severity::warning,
         {},
         fmt::format("it was merged as the source {}, and goes on as {}, so its producers get other IDs", id,
                     route.clusters.source_id),
         fmt::format("If that is a mistake, correct {}", route.clusters.setting("source_id"))});
  std::erase(ids, id);
  if (ids.size() >= former_ids_max) ids.erase(ids.begin());
  ids.push_back(id);
  details.id_changed_at = takeover.position;
}

}  // namespace

Async<Takeover> take_over(const MergeRoute& route, LogPair logs, const FirstStart& first) {
  co_await require_no_other_merge(route);
  auto choice = co_await find_position(route);
  if (choice.departure) throw source_has_moved(route, *choice.departure);
  require_same_schemas(route, choice);
  require_safe_continuation(route, choice);
  auto position = choice.position;
  if (position) co_await require_complete_move(route, *position);
  if (position && position->source) position = co_await await_departure(route, choice, *position, *position->source);
  Takeover takeover{.is_recreated = choice.outdated.has_value()};
  auto& details = takeover.details;
  const bool is_reset = position && !position->commit.pair;
  const auto previous = is_reset ? choice.replaced : position;
  auto stored = position ? position->commit.details : std::nullopt;
  if (is_reset) stored = details_after_reset(previous, position->commit.position);
  if (position) takeover = {position->commit.position, position->commit.leader_epoch, stored.value_or(CommitDetails())};
  if (!stored) details.first_partitions = co_await first_partition_count(route, first.first_listed);
  details.earlier_copies = previous ? stored_choice(choice) : route.clusters.config.earlier_copies;
  details.translation = next_translation(route, choice);
  details.imported = imported_offset(choice);
  const bool is_imported = position && position->commit.is_imported;
  if (is_imported) details.imported_at = route.clusters.scheduler.timestamp();
  details.serial = choice.serial;

  const bool is_in_place = stored && stored->partition == route.to.partition;
  if (!is_in_place) co_await begin_afresh(route, logs.destination, takeover);
  if (stored && !is_in_place && !stored->is_clean)
    takeover.doubt = "the partition went to another one of the destination when its last owner failed";
  if (is_reset) note_reset(route, position->commit, previous, takeover);
  if (is_imported) takeover.position = co_await position_after_import(route, takeover.position, first.find_beginning);
  if (!position) co_await begin_without_position(route, logs, choice, first.find_beginning, takeover);
  if (choice.to_stop) co_await stop_former_source(route, *choice.to_stop);
  if (position && !is_reset && !position->source) note_clone(route, *position, choice.contradicted, takeover);
  // Another tool can lower a commit's offset and keep its metadata.
  details.marks.lower_positions_to(takeover.position);
  if (const Mark start{takeover.position, details.offset}; details.marks.empty())
    details.marks = is_imported ? Marks::imported_at(start) : Marks::starting_at(start);

  if (position && (position->source || position->destination)) {
    if (!is_in_place) position->destination.reset();
    co_await follow_move(route, logs, *position, takeover);
  } else if (is_in_place && source_id_of(route, *previous) != route.clusters.source_id) {
    co_await follow_id_change(route, logs, source_id_of(route, *previous), takeover);
  } else if (is_in_place) {
    takeover.is_uncertain = !stored->is_clean || position->place == Position::Place::destination || choice.contradicted;
  }
  note_source_id(route, previous, takeover);
  details.is_clean = false;
  co_return takeover;
}

Async<std::optional<std::size_t>> last_kept_mark(LogView destination, Marks marks) {
  auto end = co_await destination.log.list_offset(destination.leader, kafka::OffsetSpec::high_watermark);
  // A new leader's high watermark lags.
  if (end < marks.newest().offset) end = co_await log_end_offset(destination);
  for (auto index = marks.all().size(); index-- > 0;) {
    const auto& mark = marks.all()[index];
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

Async<std::int32_t> epoch_before(LogView view, std::int64_t offset) {
  std::int32_t found = -1;
  for (auto epoch = view.leader.epoch; epoch >= 0; epoch = found - 1) {
    const auto end = co_await view.log.epoch_end(view.leader, epoch);
    if (end.offset < offset) break;
    found = end.epoch;
  }
  co_return found;
}

}  // namespace proxy
