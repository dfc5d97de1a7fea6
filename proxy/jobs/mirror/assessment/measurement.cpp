#include "proxy/jobs/mirror/assessment/measurement.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/jobs/mirror/verify/existing_copy.hpp"
#include "proxy/jobs/mirror/verify/lost_records.hpp"

namespace proxy::assessment {
namespace {

using namespace std::chrono_literals;
using kafka::Freshness;
using kafka::OffsetSpec;
using Progress = PartitionFacts::Progress;

Async<std::int64_t> stable_end(kafka::Client& client, TopicPartition partition, Freshness freshness) {
  const auto leader = co_await client.leader(partition, freshness);
  auto pending = client.list_offset(partition, leader, OffsetSpec::last_stable);
  const auto end = co_await client.epoch_end(partition, leader, leader.epoch);
  const auto stable = co_await pending;
  if (stable != end.offset)
    throw RetriableError(
        fmt::format("{} has an open transaction or unreplicated records at offset {} in cluster {}. Wait, or abort the "
                    "transaction with kafka-transactions.sh",
                    to_string(partition), stable, client.metadata().cluster_id));
  co_return stable;
}

PartitionFacts& partition_of(TopicFacts& topic, std::int32_t index) {
  return topic.partitions.at(static_cast<std::size_t>(index));
}

}  // namespace

Async<std::vector<std::int64_t>> stable_ends(kafka::Client& client, std::string topic, std::int32_t partitions) {
  std::vector<Async<std::int64_t>> pending;
  for (TopicPartition partition{topic, 0}; partition.partition < partitions; ++partition.partition)
    pending.push_back(
        client.retry([&client, partition](Freshness freshness) { return stable_end(client, partition, freshness); }));
  co_return co_await gather(std::move(pending));
}

Async<> LogMeter::inspect(MirrorClusters& clusters, TopicFacts& topic, std::int32_t index,
                          std::shared_ptr<const TopicSettings> settings) {
  const TopicPartition partition{topic.topic.name, index}, copy{topic.topic.destination_name, index};
  try {
    co_await source_.retry([&](Freshness) { return verification::inspect_partition(clusters, partition, settings); });
  } catch (const DivergedError& error) {
    partition_of(topic, index).divergence = error.what();
    co_return;
  }
  auto pending = source_.offset(partition, OffsetSpec::log_start);
  const auto copy_start = co_await destination_.offset(copy, OffsetSpec::log_start);
  const auto copy_end = co_await destination_.offset(copy, OffsetSpec::high_watermark);
  const auto source_start = co_await pending;
  partition_of(topic, index).overlaps = copy_end > std::max(source_start, copy_start);
  partition_of(topic, index).is_emptied = copy_end > 0 && copy_start >= copy_end;
  partition_of(topic, index).held = settings->held_offsets(index, source_start, copy_start, copy_end);
  partition_of(topic, index).has_history =
      copy_start < source_start && source_start <= offset_of(settings->history_ends, index);
  const auto permit = co_await readers_.acquire(1);
  const verification::Log log{source_, partition, "source", settings->is_source_compacted};
  const auto lost = co_await verification::find_lost_record(log, budget_, settings->retention, copy_start);
  partition_of(topic, index).lost_offset = lost;
}

Async<> LogMeter::measure_lag(TopicFacts& topic, std::int32_t index, Scheduler::Duration patience) {
  const TopicPartition partition{topic.topic.name, index}, copy{topic.topic.destination_name, index};
  const auto began_at = scheduler_.timestamp();
  auto pending = source_.offset(partition, OffsetSpec::log_start);
  const auto first_end = co_await source_.offset(partition, OffsetSpec::high_watermark);
  const auto target = co_await source_.offset(partition, OffsetSpec::last_stable);
  const auto start = co_await pending;
  auto end = std::max(first_end, target);
  auto position = start;
  // A transaction's age is guessed from the last copied record, which may be old. A young one ends while this waits.
  const auto reached = partition_of(topic, index).report.reached_timestamp;
  const auto awaited = reached > 0 && began_at - reached > 4min / 1ms ? end : target;
  for (const auto deadline = scheduler_.now() + patience; index < topic.topic.destination_partitions;) {
    position = co_await destination_.offset(copy, OffsetSpec::high_watermark);
    if (position >= awaited || scheduler_.now() >= deadline) break;
    co_await scheduler_.sleep_until(scheduler_.next_tick(250ms));
    end = co_await source_.offset(partition, OffsetSpec::high_watermark);
  }
  auto& facts = partition_of(topic, index);
  facts.source_end = end;
  facts.destination_end = position;
  facts.progress = position < target      ? Progress::behind
                   : position < first_end ? Progress::in_transaction
                                          : Progress::level;
  if (facts.progress == Progress::level) {
    facts.behind_ms = position >= end ? 0 : scheduler_.timestamp() - began_at;
    co_return;
  }
  const auto permit = co_await readers_.acquire(1);
  const verification::Log log{source_, partition, "source", is_compacted(topic.source.config)};
  verification::ReadShare share{budget_};
  verification::LogScanner scanner(log, share, std::max(position, start), target);
  const auto record = co_await scanner.find_record();
  // Records in and after an open transaction cannot be fetched, so their age is taken from the mirror's report.
  if (const auto since = record ? record->timestamp : facts.report.reached_timestamp; since > 0)
    facts.behind_ms = std::max<std::int64_t>(scheduler_.timestamp() - since, 0);
}

Async<> LogMeter::measure_hold(TopicFacts& topic, std::int32_t index, Scheduler::Duration elapsed) {
  auto& facts = partition_of(topic, index);
  if (facts.progress != Progress::behind && facts.progress != Progress::in_transaction) co_return;
  if (facts.progress == Progress::in_transaction && index < topic.topic.destination_partitions) {
    const TopicPartition copy{topic.topic.destination_name, index};
    const auto end = co_await destination_.offset(copy, OffsetSpec::high_watermark);
    if (end >= facts.source_end) co_return;
    facts.holding_ms = facts.behind_ms.value_or(0) + elapsed / 1ms;
  } else {
    facts.holding_ms = facts.behind_ms.value_or(elapsed / 1ms);
  }
}

Async<bool> LogMeter::has_gap_in_backlog(const TopicFacts& topic, std::int32_t index) {
  const auto& facts = topic.partitions.at(static_cast<std::size_t>(index));
  const auto permit = co_await readers_.acquire(1);
  KafkaLog<> log(source_, {topic.topic.name, index});
  const auto leader = co_await log.leader(kafka::Freshness::cached);
  const LogView view{scheduler_, log, leader, true, "source"};
  const auto start = co_await log.list_offset(leader, kafka::OffsetSpec::log_start);
  for (kafka::FetchRequest request{std::max(start, facts.destination_end.value_or(0))};
       request.offset < facts.source_end;) {
    const auto slice = co_await read_slice(view, request);
    if (has_compaction_gaps(slice)) co_return true;
    if (slice.to == request.offset) break;  // at an open transaction
    request.offset = slice.to;
  }
  co_return false;
}

Async<> LogMeter::recall_lag(TopicFacts& topic, std::int32_t index) {
  const TopicPartition copy{topic.topic.destination_name, index};
  const auto end = co_await destination_.offset(copy, OffsetSpec::high_watermark);
  auto& facts = partition_of(topic, index);
  const auto& known = facts.report;
  facts.destination_end = end;
  if (known.source_end < 0) co_return;
  facts.source_end = known.source_end;
  facts.reported_at = known.timestamp;
  if (facts.lag() == 0)
    facts.behind_ms = 0;
  else if (known.timestamp > known.reached_timestamp)
    facts.behind_ms = known.timestamp - known.reached_timestamp;
}

Async<> LogMeter::compare_with_cutover(TopicFacts& topic) {
  const auto ends = co_await stable_ends(destination_, topic.topic.name, topic.topic.destination_partitions);
  topic.partitions.resize(std::max(topic.partitions.size(), ends.size()));
  std::list<Async<>> pending;
  for (std::int32_t index = 0; index < topic.topic.destination_partitions; ++index) {
    partition_of(topic, index).destination_end = offset_of(ends, index);
    pending.push_back(compare_with_cutover(topic, index));
  }
  for (auto& comparison : pending) co_await comparison;
}

Async<> LogMeter::compare_with_cutover(TopicFacts& topic, std::int32_t index) {
  const auto permit = co_await readers_.acquire(1);
  const TopicPartition partition{topic.topic.name, index};
  const auto& promotion = *topic.source.record;
  const bool has_holes = is_compacted(topic.source.config) || is_compacted(topic.destination.config);
  KafkaLog<> former(destination_, partition), promoted(source_, partition);
  const auto leader = co_await former.leader(Freshness::refreshed);
  const LogView former_view{scheduler_, former, leader, has_holes, "destination"};
  std::optional<LogView> promoted_view;
  if (index < topic.topic.partitions && !has_deleted_log(topic)) {
    const auto promoted_leader = co_await promoted.leader(Freshness::refreshed);
    promoted_view.emplace(LogView{scheduler_, promoted, promoted_leader, has_holes, "source"});
  }
  // A mirror may have written to the topic since an earlier run reversed it.
  std::optional<mapping::Region> copier;
  if (topic.stored && !topic.stored->is_promoted()) copier = region_of(source_.metadata().cluster_id);
  const auto cutover = is_recreated(topic) ? 0 : offset_of(promotion.cutover.offsets, index);
  auto& facts = partition_of(topic, index);
  // Before a late start, one of the two can have markers in place of the other's records.
  const OffsetRange shared{
      std::max(offset_of(promotion.start_offsets, index), offset_of(promotion.history_ends, index)), cutover};
  facts.diverged = co_await find_divergence(former_view, *facts.destination_end, promoted_view, shared, copier);

  const verification::Log log{destination_, partition, "destination", has_holes};
  const auto former_start = co_await former.list_offset(leader, OffsetSpec::log_start);
  facts.has_history = !is_recreated(topic) && former_start < offset_of(promotion.start_offsets, index);
  auto rules = retention_rules(std::nullopt, topic.destination.config, topic.source.config);
  rules.start_offsets = promotion.start_offsets;
  const auto start = std::min(cutover, offset_of(promotion.promoted_starts, index));
  facts.lost_offset = co_await verification::find_lost_record(log, budget_, rules, start);
  if (facts.diverged || !promoted_view) co_return;

  // The promoted topic may have kept what the former source has deleted, as log_start_delay makes it.
  const verification::Log kept{source_, partition, "source", has_holes};
  auto real_rules = retention_rules(std::nullopt, real_config(topic.source.config, promotion), {});
  real_rules.start_offsets = promotion.history_ends;
  const auto missing = co_await verification::find_lost_record(kept, budget_, real_rules, former_start);
  facts.lacks_beginning = missing.has_value();
  if (missing) facts.diverged = DivergedRange{*facts.destination_end, *facts.destination_end};
}

Async<> confirm_missing_groups(Facts& facts, kafka::Client& destination) {
  std::map<std::string, Async<std::shared_ptr<const kafka::GroupOffsets>>> pending;
  for (const auto& topic : facts.topics)
    for (const auto& partition : topic.partitions)
      for (const auto& group : partition.report.missing_groups)
        if (!pending.contains(group)) pending[group] = destination.group_offsets(kafka::Group{group});
  for (auto& entry : pending) {
    const auto offsets = co_await entry.second;
    for (auto& topic : facts.topics)
      for (TopicPartition copy{topic.topic.destination_name, 0}; auto& partition : topic.partitions) {
        if (offsets->contains(copy)) partition.report.missing_groups.erase(entry.first);
        ++copy.partition;
      }
  }
}

Async<> find_commits_past_end(Facts& facts, kafka::Client& source) {
  std::vector<std::pair<const GroupDifference*, Async<std::int64_t>>> pending;
  for (const auto& one : facts.groups.differences)
    if (const auto* partition = find_partition(facts, one.partition); partition != nullptr && partition->lag() &&
                                                                      one.destination >= partition->destination_end &&
                                                                      one.source > partition->source_end)
      pending.emplace_back(&one, source.offset(one.partition, OffsetSpec::high_watermark));
  for (auto& entry : pending) {
    const auto end = co_await entry.second;
    if (entry.first->source > end) facts.commits_past_end.emplace(entry.first->group, entry.first->partition);
  }
}

Async<> find_rewinds(Facts& facts, kafka::Client& destination, const StoredRecords& records,
                     const ReportValues& values) {
  facts.rewinds = co_await proxy::find_rewinds(destination, facts.request.config, facts.list, records, values);
}

Async<> find_deleted_since_promotion(Facts& facts, kafka::Client& source, const StoredRecords& source_records,
                                     const kafka::Metadata& destination) {
  std::map<std::string, Async<kafka::Permissions>> pending;
  for (const auto& topic : select_recorded(facts.request.config, source_records, source.metadata())) {
    const auto& record = source_records.at(topic.destination_name);
    const auto former = listed(destination, topic.name);
    if (topic.destination_partitions == 0 && is_live_after_move(record) && former.partitions() > 0 &&
        record->source_cluster_id == destination.cluster_id && record->source_topic_id == former.id)
      pending[topic.name] = source.topic_permissions(topic.name);
  }
  for (auto& entry : pending) {
    const auto permissions = co_await entry.second;
    if (!permissions.is_hidden && !permissions.exists) facts.deleted_since_promotion.insert(entry.first);
  }
}

}  // namespace proxy::assessment
