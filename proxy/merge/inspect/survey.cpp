#include "proxy/merge/inspect/survey.hpp"

#include "proxy/copy/reading/kafka_log.hpp"
#include "proxy/copy/topics/topic_config.hpp"
#include "proxy/merge/model/groups.hpp"
#include "proxy/merge/model/verdict.hpp"
#include "proxy/merge/position/after_move.hpp"
#include "proxy/merge/position/first_start.hpp"
#include "proxy/merge/position/takeover.hpp"
#include "proxy/merge/topics/destination_topic.hpp"
#include "proxy/merge/topics/mirror_copies.hpp"
#include "proxy/merge/topics/renaming.hpp"

namespace proxy::inspect {
namespace {

Async<SurveyedPartition> measure(MergeClusters& clusters, SurveyedPartition partition, kafka::Freshness freshness) {
  using kafka::OffsetSpec;
  const auto route = partition.route(clusters);
  KafkaLog<> log(clusters.source, partition.from);
  const auto leader = co_await log.leader(freshness);
  partition.is_being_merged = co_await is_being_merged(route);
  // The position comes first, so that it never exceeds the end.
  if (partition.has_destination) partition.choice = co_await find_position(route);
  if (const auto* details = partition.details(); details && !details->marks.empty() &&
                                                 details->partition == partition.to.partition &&
                                                 !partition.choice.position->destination) {
    KafkaLog<> stored(clusters.destination, partition.to);
    const auto stored_leader = co_await stored.leader(freshness);
    const LogView destination{clusters.scheduler, stored, stored_leader, false, "destination"};
    const auto kept = co_await last_kept_mark(destination, details->marks);
    if (kept != details->marks.size() - 1) partition.kept_to = details->marks[kept.value_or(0)].position;
  }
  if (const auto& position = partition.choice.position; position && !position->source &&
                                                        position->commit.leader_epoch >= 0 &&
                                                        position->commit.leader_epoch < leader.epoch) {
    const auto kept = co_await log.epoch_end(leader, position->commit.leader_epoch);
    if (kept.offset >= 0) partition.kept_to = std::min(partition.kept_to, kept.offset);
  }
  partition.log_start = co_await log.list_offset(leader, OffsetSpec::log_start);
  const LogView view{clusters.scheduler, log, leader, partition.settings->is_source_compacted, "source"};
  partition.first_offset = co_await start_offset(route, view, clusters.config.start);
  if (const auto retention = partition.settings->destination_retention.ms;
      retention >= 0 && partition.details() == nullptr) {
    const config::Start oldest{config::Start::Kind::time,
                               std::max<std::int64_t>(clusters.scheduler.timestamp() - retention, 0)};
    partition.aged_to = co_await start_offset(route, view, oldest);
  }
  partition.stable_end = co_await log.list_offset(leader, OffsetSpec::last_stable);
  partition.end = co_await log.list_offset(leader, OffsetSpec::high_watermark);
  co_return partition;
}

Async<std::vector<SurveyedPartition>> survey_topic(MergeClusters& clusters, SelectedTopic topic) {
  const auto& listed = clusters.destination.metadata().topics;
  const auto name = clusters.destination_of(topic.name);
  const auto target = listed.contains(name) ? listed.at(name) : kafka::TopicMetadata();
  const auto settings = std::make_shared<MergeSettings>();
  settings->source_id = topic.id;
  settings->destination_id = target.id;
  const auto config = co_await config_of(clusters.source, topic.name);
  const auto renaming = co_await judge_renaming(clusters, topic, config.value_or(kafka::TopicConfig()));
  const auto copy = co_await judge_mirror_copy(clusters, topic);
  if (copy || renaming != Renaming::allowed) co_return std::vector<SurveyedPartition>();
  std::optional<kafka::TopicConfig> target_config;
  if (target.partitions() > 0) target_config = co_await config_of(clusters.destination, name);
  read_configs(*settings, config.value_or(kafka::TopicConfig()), target_config);
  std::vector<Async<SurveyedPartition>> pending;
  for (TopicPartition from{topic.name}; from.partition < topic.partitions; ++from.partition) {
    const auto to = clusters.destination_of(from);
    const SurveyedPartition partition{settings, from, to, to.partition < target.partitions()};
    pending.push_back(clusters.source.retry(
        [&clusters, partition](kafka::Freshness freshness) { return measure(clusters, partition, freshness); }));
  }
  co_return co_await gather(std::move(pending));
}

}  // namespace

Async<std::unique_ptr<MergeClusters>> open_clusters(const config::Merge& config, kafka::Client& source,
                                                    kafka::Client& destination) {
  co_await source.refresh_metadata();
  co_await destination.refresh_metadata();
  const auto no_lease = [] { return std::optional<std::uint64_t>(); };
  co_return std::make_unique<MergeClusters>(config, source, destination, nullptr, no_lease);
}

Async<std::vector<SurveyedPartition>> survey(MergeClusters& clusters, const Selection& selection) {
  std::vector<Async<std::vector<SurveyedPartition>>> pending;
  pending.reserve(selection.topics.size());
  for (const auto& topic : selection.topics) pending.push_back(survey_topic(clusters, topic));
  const auto topics = co_await gather(std::move(pending));
  std::vector<SurveyedPartition> all;
  for (const auto& partitions : topics) all.insert(all.end(), partitions.begin(), partitions.end());
  co_return all;
}

Async<std::optional<Finding>> find_obstacle(MergeClusters& clusters, const SurveyedPartition& partition) {
  const auto route = partition.route(clusters);
  try {
    if (const auto& departure = partition.choice.departure) throw source_has_moved(route, *departure);
    if (partition.position() > partition.end && !partition.choice.position->source)
      co_return Finding{&merge_found::blocked,
                        Severity::problem,
                        {},
                        beyond_log_end(clusters.group, *partition.position(), partition.end).what()};
    if (partition.choice.position) co_await require_complete_move(route, *partition.choice.position);
    if (partition.position() || !partition.has_destination) co_return std::nullopt;
    KafkaLog<> source(clusters.source, route.from), destination(clusters.destination, route.to);
    const auto source_leader = co_await source.leader(kafka::Freshness::cached);
    const auto destination_leader = co_await destination.leader(kafka::Freshness::cached);
    const LogPair logs{{clusters.scheduler, source, source_leader, route.settings.is_source_compacted, "source"},
                       {clusters.scheduler, destination, destination_leader, false, "destination"}};
    const auto start = partition.choice.outdated ? config::Start() : clusters.config.start;
    co_await first_position(route, logs, partition.choice, start);
  } catch (const FindingError& error) {
    co_return Finding{&error.type(), Severity::problem, {}, error.what()};
  } catch (const BlockedError& error) {
    co_return Finding{&merge_found::blocked, Severity::problem, {}, error.what()};
  }
  co_return std::nullopt;
}

Loss loss_of(MergeClusters& clusters, const SurveyedPartition& partition) {
  const auto* details = partition.details();
  const auto loss = details != nullptr && details->loss.until > clusters.scheduler.timestamp() ? details->loss : Loss();
  // The commit of a merge that runs trails what it has sent.
  if (!partition.position() || (partition.is_being_merged && !(details != nullptr && details->is_stalled))) return loss;
  return with_deletion(partition.route(clusters), loss, *partition.position(), partition.log_start);
}

std::optional<Finding> loss_finding(MergeClusters& clusters, const SurveyedPartition& partition) {
  const auto loss = loss_of(clusters, partition);
  return source_deletion(partition.route(clusters), loss,
                         partition.is_committed() && partition.details()->loss == loss);
}

}  // namespace proxy::inspect
