#include "proxy/jobs/merge/inspect/earlier_copies/obstacles.hpp"

#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/merge/position/after_move.hpp"
#include "proxy/jobs/merge/position/continuation.hpp"
#include "proxy/jobs/merge/position/schema_change.hpp"

namespace proxy::inspect {

Async<std::optional<Finding>> Obstacles::find(const SurveyedPartition& partition) {
  const auto route = partition.route(clusters_);
  try {
    if (const auto& departure = partition.choice.departure) throw source_has_moved(route, *departure);
    // `status` needs no registries, so a command line without them says nothing about those of a running merge.
    if (const auto& config = clusters_.config;
        !partition.is_being_merged || config.is_from_file() || config.translates_schemas())
      require_same_schemas(route, partition.choice);
    require_safe_continuation(route, partition.choice);
    if (partition.position() > partition.end && !partition.choice.position->source)
      throw BlockedError(beyond_log_end(route, *partition.position(), partition.end).what());
    if (partition.choice.position) co_await require_complete_move(route, *partition.choice.position);
    if (partition.details() != nullptr) co_await try_move(partition);
    if ((partition.position() && !partition.is_imported()) || !partition.has_destination) co_return std::nullopt;
    auto limit = std::max<Scheduler::Duration>(deadline_ - clusters_.scheduler.now(), patience);
    // The running merge makes the same search, over a link that has no room for two.
    if (partition.is_being_merged && clusters_.config.rate_max > 0) limit = patience;
    if (co_await finishes_within(clusters_.scheduler, limit, try_first_start(partition))) co_return std::nullopt;
  } catch (const FindingError& error) {
    co_return Finding{&error.type(), Severity::problem, {}, error.what()};
  } catch (const BlockedError& error) {
    co_return Finding{&merge_found::blocked, Severity::problem, {}, error.what()};
  }
  co_return Finding{&merge_found::searching,
                    partition.is_being_merged ? Severity::failure : Severity::warning,
                    {},
                    "partitions have no position yet, and the search for earlier copies of their records takes longer "
                    "than this command waits",
                    "The merge's log and status page show its progress and its result"};
}

// A partition that waits for `position_inferred` has no position at which it could store that.
Async<> Obstacles::try_move(const SurveyedPartition& partition) {
  const auto& position = *partition.choice.position;
  const auto& commit = position.commit;
  if ((!position.source && !position.destination) || commit.details->partition != partition.to.partition ||
      clusters_.accepts(merge_found::position_inferred, partition.from.topic))
    co_return;
  const auto route = partition.route(clusters_);
  KafkaLog<> source(clusters_.source, route.from), destination(clusters_.destination, route.to);
  const auto source_leader = co_await source.leader(kafka::Freshness::cached);
  const auto destination_leader = co_await destination.leader(kafka::Freshness::cached);
  const LogPair logs{{clusters_.scheduler, source, source_leader, route.settings.is_source_compacted, "source"},
                     {clusters_.scheduler, destination, destination_leader, false, "destination"}};
  Takeover takeover{commit.position, commit.leader_epoch, *commit.details};
  takeover.details.marks.lower_positions_to(commit.position);
  try {
    co_await follow_move(route, logs, position, takeover);
  } catch (const RetriableError&) {
    co_return;  // the move is not complete, which other findings tell
  }
}

Async<> Obstacles::try_first_start(const SurveyedPartition& partition) {
  const auto route = partition.route(clusters_);
  KafkaLog<> log(clusters_.source, route.from);
  const auto leader = co_await log.leader(kafka::Freshness::cached);
  const LogView source{clusters_.scheduler, log, leader, route.settings.is_source_compacted, "source"};
  const auto start = partition.choice.outdated ? config::Start() : clusters_.config.start;
  const FindBeginning find_beginning = std::bind_front(&FirstStarts::find, &first_starts_);
  try {
    if (partition.is_imported()) {
      co_await position_after_import(route, *partition.position(), find_beginning);
      co_return;
    }
    const auto beginning = co_await first_position(route, source, partition.choice, start, find_beginning);
    if (beginning.position) beginnings_[partition.from] = *beginning.position;
  } catch (const HasBegun&) {
    co_return;
  }
}

}  // namespace proxy::inspect
