#include "proxy/merge/inspect/verify.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/copy/topics/topic_config.hpp"
#include "proxy/merge/inspect/destination_search.hpp"
#include "proxy/merge/inspect/survey.hpp"
#include "proxy/merge/model/groups.hpp"
#include "proxy/merge/sending/outgoing_batches.hpp"

namespace proxy::inspect {
namespace {

using namespace std::chrono_literals;
using Verdicts = std::vector<PartitionVerdict>;

constexpr auto patience = 10s;  // with a running merge, and with an open transaction at the destination

struct Resources {
  MergeClusters& clusters;
  std::size_t sought_max;
  verification::ReadBudget reads{clusters.scheduler};
  Semaphore sought{clusters.scheduler, 2 * sought_max};
};

struct StoredRange {
  std::int64_t from = 0, to = 0;
  bool is_held = false;  // an open transaction hides what follows
};

Excuses excuses_of(const SurveyedPartition& partition, config::Start::Kind start, const StoredRange& stored,
                   bool is_compacted) {
  const auto marks = partition.details() ? partition.details()->marks : Marks();
  const auto position = partition.position().value_or(INT64_MAX);
  Excuses excuses{.expired_max = static_cast<std::uint64_t>(stored.from),
                  .is_compacted = is_compacted,
                  .position = partition.position()};
  if (start == config::Start::Kind::time) excuses.skipped_to = partition.first_offset;
  if (start == config::Start::Kind::latest) excuses.skipped_to = marks.empty() ? position : marks.front().position;
  const auto kept = std::ranges::find_if(marks, [&](const Mark& mark) { return mark.offset >= stored.from; });
  if (stored.from > 0) excuses.expired_to = kept == marks.end() ? position : kept->position;
  return excuses;
}

std::vector<std::string> remedies_for(const MergeRoute& route, const SurveyedPartition& partition, const Counts& counts,
                                      const StoredRange& stored) {
  std::vector<std::string> remedies;
  if (counts.doubled > 0 || counts.out_of_order > 0)
    remedies.push_back(fmt::format(
        "Kafka cannot remove or move single records. Let consumers pass over these, or merge into a new topic with {}",
        route.clusters.setting("into")));
  if (counts.missing == 0 && counts.records > 0 && !partition.position())
    remedies.push_back("The partition has no position. Stop the merge, and set it: " +
                       route.reset_command(fmt::format("--to-offset {}", partition.stable_end)));
  if (counts.missing == 0) return remedies;
  const auto offset = counts.first_missing;
  const bool is_unmerged = partition.position() ? offset >= *partition.position() : counts.records == 0;
  const auto* details = partition.details();
  if (details && details->partition != partition.to.partition) {
    remedies.push_back(fmt::format("The merge has written to partition {}. Give this command the {} that it runs with",
                                   details->partition, route.clusters.setting("partitions")));
    return remedies;
  }
  if (details && !details->marks.empty() && offset < details->marks.front().position &&
      route.clusters.config.start.kind == config::Start::Kind::earliest)
    remedies.push_back(fmt::format("The merge may have begun at offset {} on purpose. Then give this command its {}",
                                   details->marks.front().position, route.clusters.setting("start")));
  if (stored.is_held)
    remedies.push_back(fmt::format(
        "An open transaction hides the destination's records from offset {} on. Repeat the command when it has ended",
        stored.to));
  else if (is_unmerged)
    remedies.emplace_back(
        "The merge has not got that far. Let it run, and see `mirrorpid status` if it does not advance");
  else
    remedies.push_back(
        "To copy the missing records, stop the merge and set its position. Later records that have arrived are then "
        "stored twice: " +
        route.reset_command(fmt::format("--to-offset {}", offset)));
  return remedies;
}

// One reading of the source's partitions that share a partition of the destination.
class Comparison {
 public:
  Comparison(Resources& resources, const std::vector<SurveyedPartition>& partitions, StoredRange stored,
             bool is_compacted, bool has_moved, Basis basis)
      : resources_(resources),
        clusters_(resources.clusters),
        partitions_(partitions),
        stored_(stored),
        has_moved_(has_moved),
        basis_(basis),
        log_{clusters_.destination, partitions.front().to, "destination", is_compacted},
        share_{resources.reads},
        search_(log_, share_, stored.from, stored.to, basis),
        sought_(basis) {}

  // Nothing: the destination has replaced the timestamps.
  Async<std::optional<Verdicts>> run() {
    for (const auto& partition : partitions_) {
      verdicts_.push_back({.source = partition.from,
                           .destination = partition.to,
                           .from = partition.log_start,
                           .to = partition.stable_end,
                           .is_by_content = !basis_.has_sequence});
      tallies_.emplace_back(excuses_of(partition, clusters_.config.start.kind, stored_, log_.is_compacted));
      co_await read_source(partition, verdicts_.back());
      ends_.push_back(sought_.sightings().size());
    }
    co_await search();
    if (!is_comparable_) co_return std::nullopt;
    for (std::size_t index = 0; index < partitions_.size(); ++index) {
      auto& verdict = verdicts_[index];
      verdict.counts = tallies_[index].finish(search_.holes());
      verdict.remedies = remedies_for(partitions_[index].route(clusters_), partitions_[index], verdict.counts, stored_);
    }
    co_return verdicts_;
  }

 private:
  Async<> read_source(const SurveyedPartition& partition, PartitionVerdict& verdict) {
    const auto route = partition.route(clusters_);
    bool is_shifted = partition.details() && partition.details()->is_shifted;
    if (!partition.details()) is_shifted = co_await needs_shift(route);
    OutgoingBatches batches(route, is_shifted);
    const verification::Log log{clusters_.source, partition.from, "source", route.settings.is_source_compacted};
    verification::LogScanner scanner(log, share_, verdict.from, verdict.to);
    const auto shift = sequence_of_offset(partition.from, 0);
    std::vector<HashedRecord> records;
    for (std::int64_t last_timestamp = -1; !scanner.is_at_end() && is_comparable_; scanner.skip_batch()) {
      if (!scanner.advance()) co_await scanner.fetch();
      if (scanner.batch().empty()) continue;
      const auto header = scanner.header();
      const auto label = label_of(header, header.base_offset, partition.from, is_shifted);
      if (!hash_records(scanner.batch(), records))
        throw verification::UnreadableLog(log, header.base_offset, "the batch is corrupt");
      std::erase_if(records,
                    [&](const HashedRecord& one) { return one.offset < scanner.start() || one.offset >= verdict.to; });
      bool is_left_out = false;
      if (header.producer_id < mapping::no_producer_id.value)
        is_left_out = co_await batches.is_returning(header.producer_id);
      if (is_left_out) verdict.left_out += records.size();
      if (is_left_out || records.empty()) continue;
      // If equal records were split between two searches, each search would count the other's copies as duplicates.
      // Equal records have equal timestamps, so a full set is searched where the timestamp changes, or at twice the
      // limit.
      const auto size = sought_.sightings().size();
      if (size >= resources_.sought_max &&
          (records.front().timestamp != last_timestamp || size >= 2 * resources_.sought_max))
        co_await search();
      if (label.producer_id < mapping::no_producer_id.value && !std::exchange(has_chained_, true))
        search_.forget_stretches();
      for (const auto& record : records)
        sought_.add(record, {kept_number(label.epoch, label.sequence, record.offset - header.base_offset),
                             static_cast<std::int32_t>((shift + record.offset) & INT32_MAX)});
      last_timestamp = records.back().timestamp;
    }
    verdict.from = scanner.start();
  }

  // Passes the sightings to their partitions' tallies, which makes room for the next records.
  Async<> search() {
    if (sought_.sightings().empty() || !is_comparable_) co_return;
    if (!basis_.has_sequence) sought_.find_twins();
    const DestinationSearch::IsCandidate is_candidate = [this](std::int64_t id) { return can_be_the_sources(id); };
    is_comparable_ = co_await search_.search(sought_, is_candidate);
    const auto& sightings = sought_.sightings();
    for (std::size_t index = 0, partition = 0; index < sightings.size(); ++index) {
      while (partition < ends_.size() && ends_[partition] <= index) ++partition;
      tallies_[partition].add(sightings[index]);
    }
    std::ranges::fill(ends_, 0);
    sought_ = SoughtRecords(basis_);
  }

  bool can_be_the_sources(std::int64_t id) const {
    if (has_moved_) return true;
    const auto& first = partitions_.front();
    return id < mapping::no_producer_id.value &&
           (has_chained_ || clusters_.own_ids.may_have(first.settings->destination_id, first.to.partition, {id}));
  }

  Resources& resources_;
  MergeClusters& clusters_;
  const std::vector<SurveyedPartition>& partitions_;
  const StoredRange stored_;
  const bool has_moved_;
  const Basis basis_;
  const verification::Log log_;
  verification::ReadShare share_;
  DestinationSearch search_;
  SoughtRecords sought_;
  std::vector<std::size_t> ends_;  // in `sought_`, of the partitions that are read to their end
  std::vector<Tally> tallies_;
  Verdicts verdicts_;
  bool has_chained_ = false;  // records that were merged into the source keep their IDs
  bool is_comparable_ = true;
};

Async<StoredRange> find_stored_range(kafka::Client& destination, TopicPartition partition) {
  auto& scheduler = destination.scheduler();
  const auto end = co_await destination.offset(partition, kafka::OffsetSpec::high_watermark);
  StoredRange range;
  for (const auto deadline = scheduler.now() + patience;;) {
    range.to = co_await destination.offset(partition, kafka::OffsetSpec::last_stable);
    range.is_held = range.to < end;
    if (!range.is_held || scheduler.now() > deadline) break;
    co_await scheduler.sleep_until(scheduler.next_tick(200ms));
  }
  range.from = co_await destination.offset(partition, kafka::OffsetSpec::log_start);
  co_return range;
}

Async<Verdicts> verify_destination(Resources& resources, const std::vector<SurveyedPartition>& partitions) {
  auto& clusters = resources.clusters;
  const auto& first = partitions.front();
  bool has_moved = clusters.destination_moves.record_of(first.to.topic, first.settings->destination_id).has_value();
  bool has_compacted_source = false;
  std::size_t offsets = 0;
  for (const auto& partition : partitions) {
    has_moved = has_moved || clusters.source_moves.record_of(partition.from.topic, partition.settings->source_id);
    has_compacted_source = has_compacted_source || partition.settings->is_source_compacted;
    offsets += static_cast<std::size_t>(partition.stable_end - partition.log_start);
  }
  std::optional<kafka::TopicConfig> config;
  if (first.has_destination) config = co_await config_of(clusters.destination, first.to.topic);
  const auto memory = co_await resources.sought.acquire(std::min(offsets, resources.sought_max));
  StoredRange stored;
  if (first.has_destination) stored = co_await find_stored_range(clusters.destination, first.to);
  for (Basis basis{.has_sequence = !has_moved && !has_compacted_source, .has_timestamp = !first.settings->is_stamped};;
       basis.has_timestamp = false) {
    Comparison comparison(resources, partitions, stored, config ? is_compacted(*config) : has_compacted_source,
                          has_moved, basis);
    const auto verdicts = co_await comparison.run();
    if (verdicts) co_return *verdicts;
  }
}

// The source's end is fixed by then, so a merge that keeps up passes it within its next commit.
Async<SurveyedPartition> await_merge(MergeClusters& clusters, SurveyedPartition partition) {
  const auto route = partition.route(clusters);
  const auto deadline = clusters.scheduler.now() + patience;
  while (partition.is_being_merged && partition.has_destination && partition.position() < partition.stable_end &&
         clusters.scheduler.now() < deadline) {
    co_await clusters.scheduler.sleep_until(clusters.scheduler.next_tick(500ms));
    partition.choice = co_await find_position(route);
  }
  co_return partition;
}

}  // namespace

bool is_ok(const Verdicts& verdicts) {
  return std::ranges::all_of(verdicts, [](const PartitionVerdict& one) { return one.counts.differences() == 0; });
}

Async<Verdicts> verify_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                             std::size_t sought_max) {
  const auto clusters = co_await open_clusters(config, source, destination);
  const auto selection = select_topics(config, "", source.metadata(), {});
  if (!selection.unmatched.empty()) throw std::invalid_argument(selection.unmatched_message());
  const auto surveyed = co_await survey(*clusters, selection);
  std::set<std::string> left_out;
  for (const auto& topic : selection.topics) left_out.insert(topic.name);
  for (const auto& partition : surveyed) left_out.erase(partition.from.topic);
  if (!left_out.empty())
    log::warn("not judged, because the merge leaves them out as possible copies of other merges: " + list_of(left_out));
  std::vector<Async<SurveyedPartition>> waiting;
  waiting.reserve(surveyed.size());
  for (const auto& partition : surveyed) waiting.push_back(await_merge(*clusters, partition));
  const auto partitions = co_await gather(std::move(waiting));
  co_await clusters->own_ids.refresh();

  std::map<TopicPartition, std::vector<SurveyedPartition>> by_destination;
  for (const auto& partition : partitions) by_destination[partition.to].push_back(partition);
  std::vector<const std::vector<SurveyedPartition>*> jobs;
  jobs.reserve(by_destination.size());
  for (const auto& entry : by_destination) jobs.push_back(&entry.second);
  Resources resources{*clusters, sought_max};
  const verification::JobPool<Verdicts> pool(
      clusters->scheduler, jobs.size(), [&](std::size_t index) { return verify_destination(resources, *jobs[index]); });
  Verdicts all;
  for (std::size_t index = 0; index < jobs.size(); ++index) {
    const auto verdicts = co_await pool.result(index);
    all.insert(all.end(), verdicts.begin(), verdicts.end());
  }
  std::ranges::sort(all, {}, &PartitionVerdict::source);
  co_return all;
}

}  // namespace proxy::inspect
