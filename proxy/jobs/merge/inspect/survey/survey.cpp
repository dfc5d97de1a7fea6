#include "proxy/jobs/merge/inspect/survey/survey.hpp"

#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"
#include "proxy/jobs/merge/position/schema_change.hpp"
#include "proxy/jobs/merge/position/takeover.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"
#include "proxy/jobs/merge/topics/destination_admin.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"
#include "proxy/jobs/merge/topics/mirror_copies.hpp"
#include "proxy/jobs/merge/topics/renaming.hpp"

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
    if (kept != details->marks.all().size() - 1) partition.kept_to = details->marks.all()[kept.value_or(0)].position;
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
  // In this order, only an open transaction puts the two ends apart.
  const auto end = co_await log.list_offset(leader, OffsetSpec::high_watermark);
  partition.stable_end = co_await log.list_offset(leader, OffsetSpec::last_stable);
  partition.end = std::max(end, partition.stable_end);
  co_return partition;
}

Async<> try_to_measure(MergeClusters& clusters, SurveyedPartition& partition) {
  try {
    partition = co_await clusters.source.retry(
        [&clusters, &partition](kafka::Freshness freshness) { return measure(clusters, partition, freshness); });
  } catch (const std::runtime_error& error) {
    partition.failure = error.what();
  }
}

// The coroutines of one measurement take over 20 KB, so not all partitions are measured at once.
constexpr std::size_t measurements_max = 2000;

// Replaces each partition by its measurement. `turns` has a unit for each measurement that may be under way.
Async<> measure_all(MergeClusters& clusters, std::span<SurveyedPartition> partitions, Semaphore& turns) {
  while (!partitions.empty()) {
    const auto some = partitions.first(std::min(partitions.size(), turns.capacity()));
    const auto turn = co_await turns.acquire(some.size());
    std::vector<Async<>> pending;
    pending.reserve(some.size());
    for (auto& partition : some) pending.push_back(try_to_measure(clusters, partition));
    for (auto& one : pending) co_await one;
    partitions = partitions.subspan(some.size());
  }
}

// An instance is in no group while all its topics are deleted.
Async<bool> may_be_running(MergeClusters& clusters, const TopicList& list) {
  try {
    const auto members = co_await clusters.source.members(clusters.group);
    co_return !members.empty() || !list.unlisted.empty();
  } catch (const kafka::Error&) {
    co_return false;  // measure() reports the error
  }
}

// Waits until the topic's last partition has a position, or the merge must have seen it.
Async<> await_first_position(MergeClusters& clusters, const SelectedTopic& topic, const TopicList& list) {
  const PositionKey key{clusters.destination_of(topic.name), clusters.source_id, {topic.name, topic.partitions - 1}};
  const kafka::Group group{clusters.group};
  const auto deadline = clusters.scheduler.now() + idle_metadata_interval(clusters.source.metadata()) + patience;
  const auto stored = clusters.positions.find(key);
  for (bool has_begun = stored && stored->source_topic_id() == topic.id; !has_begun;) {
    if (!co_await may_be_running(clusters, list) || clusters.scheduler.now() > deadline) break;
    const auto commits = co_await clusters.source.group_offsets(group);
    has_begun = find_commit(*commits, key.source).has_value();
    if (!has_begun)
      co_await clusters.scheduler.sleep_until(clusters.scheduler.next_tick(std::chrono::milliseconds(500)));
  }
  const auto& listed = clusters.destination.metadata().topics;
  const std::set names{key.destination};
  if (!listed.contains(key.destination) ||
      listed.at(key.destination).partitions() < clusters.partitions_for(topic.partitions))
    co_await clusters.destination.refresh_metadata(names);
}

Async<std::vector<SurveyedPartition>> survey_topic(MergeClusters& clusters, SelectedTopic topic, const TopicList& list,
                                                   NewTopics new_topics, Semaphore& turns) {
  if (topic.partitions == 0) throw RetriableError("the source does not list its partitions");
  const auto config = co_await config_of(clusters.source, topic.name);
  const auto renaming = co_await judge_renaming(clusters, topic, config.value_or(kafka::TopicConfig()));
  const auto copy = co_await judge_mirror_copy(clusters, topic);
  if (copy || renaming != Renaming::allowed) co_return std::vector<SurveyedPartition>();
  if (new_topics == NewTopics::awaited) co_await await_first_position(clusters, topic, list);
  const auto& listed = clusters.destination.metadata().topics;
  const auto name = clusters.destination_of(topic.name);
  const auto target = listed.contains(name) ? listed.at(name) : kafka::TopicMetadata();
  const auto settings = std::make_shared<MergeSettings>();
  settings->source_id = topic.id;
  settings->destination_id = target.id;
  settings->translated = schemas::translated_parts(clusters.config, topic.name);
  settings->batch_size_max = SIZE_MAX;  // unless the destination tells its limit
  std::optional<kafka::TopicConfig> target_config;
  if (target.partitions() > 0) target_config = co_await config_of(clusters.destination, name);
  read_configs(*settings, config.value_or(kafka::TopicConfig()), target_config);
  // The merge raises the retention of a topic that it takes over before any partition begins.
  const DestinationTopic destination{name, target.id, target.partitions(), target_config};
  const bool is_adopted = config && is_taken_over(clusters, {topic, *config}, destination);
  if (const auto limits = settings->default_retention; is_adopted && (limits.ms >= 0 || limits.bytes >= 0)) {
    const auto permissions = co_await clusters.destination.topic_permissions(name);
    if (!permissions.lacks(kafka::Permission::alter_configs)) settings->default_retention = {};
  }
  // It also raises max.message.bytes to the source's.
  if (is_adopted || (target_config && is_created_by_merge(*target_config))) settings->batch_size_max = SIZE_MAX;
  std::vector<SurveyedPartition> partitions;
  partitions.reserve(static_cast<std::size_t>(topic.partitions));
  for (TopicPartition from{topic.name}; from.partition < topic.partitions; ++from.partition) {
    const auto to = clusters.destination_of(from);
    partitions.push_back({settings, from, to, to.partition < target.partitions()});
  }
  co_await measure_all(clusters, partitions, turns);
  // `groups move` finds translated records without the merge's settings.
  for (const auto& partition : partitions)
    if (const auto history = last_translation(partition.route(clusters), partition.choice))
      settings->translated = settings->translated | (clusters.translator ? history->with_ids : schemas::all_parts);
  co_return partitions;
}

}  // namespace

Async<std::unique_ptr<MergeClusters>> open_clusters(const config::Merge& config, kafka::Client& source,
                                                    kafka::Client& destination) {
  co_await source.refresh_metadata();
  co_await destination.refresh_metadata();
  const auto no_lease = [] { return std::optional<std::uint64_t>(); };
  co_return std::make_unique<MergeClusters>(config, source, destination, nullptr, no_lease);
}

Async<std::vector<SurveyedPartition>> survey_partitions(MergeClusters& clusters, const Selection& selection,
                                                        TopicList& list, NewTopics new_topics) {
  Semaphore turns(clusters.scheduler, measurements_max);
  std::map<std::string, Async<std::vector<SurveyedPartition>>> pending;
  for (const auto& topic : selection.topics)
    pending[topic.name] = survey_topic(clusters, topic, list, new_topics, turns);
  std::vector<SurveyedPartition> all;
  for (auto& entry : pending) {
    list.listed.insert(entry.first);
    try {
      const auto partitions = co_await entry.second;
      if (partitions.empty()) list.left_out.insert(entry.first);
      all.append_range(partitions);
    } catch (const std::runtime_error& error) {
      list.add_failure(entry.first, error.what());
    }
  }
  co_return all;
}

Async<std::vector<SurveyedPartition>> survey(MergeClusters& clusters, const Selection& selection, TopicList& list,
                                             NewTopics new_topics) {
  auto all = co_await survey_partitions(clusters, selection, list, new_topics);
  std::map<std::string, std::map<std::int32_t, std::string>> failures;
  for (const auto& one : all)
    if (!one.failure.empty()) failures[one.from.topic][one.from.partition] = one.failure;
  for (const auto& entry : failures) list.add_failures(entry.first, entry.second);
  std::erase_if(all, [&](const SurveyedPartition& one) { return failures.contains(one.from.topic); });
  co_return all;
}

Async<> add_commits_without_destination(MergeClusters& clusters, std::span<SurveyedPartition> partitions) {
  const auto commits = co_await clusters.source.group_offsets({clusters.group});
  for (auto& partition : partitions)
    if (const auto commit = find_commit(*commits, partition.from); commit && !partition.has_destination)
      partition.choice = commit->pair ? PositionChoice{.outdated = commit} : PositionChoice{Position{*commit}};
}

schemas::Parts translated_in_any(std::span<const SurveyedPartition> partitions) {
  auto parts = schemas::no_parts;
  for (const auto& partition : partitions) parts = parts | partition.settings->translated;
  return parts;
}

std::optional<OpenTransaction> find_transaction(MergeClusters& clusters, const SurveyedPartition& partition) {
  if (partition.stable_end >= partition.end || !partition.position()) return std::nullopt;
  const auto stored = clusters.positions.find(partition.route(clusters).key());
  if (!stored || !stored->transaction || stored->transaction->offset != partition.stable_end) return std::nullopt;
  return stored->transaction;
}

std::optional<Finding> find_long_transaction(MergeClusters& clusters, const SurveyedPartition& partition) {
  const auto open = find_transaction(clusters, partition);
  return open ? long_transaction(partition.route(clusters), *open) : std::nullopt;
}

Loss loss_of(MergeClusters& clusters, const SurveyedPartition& partition) {
  if (!partition.position()) return loss_with_predecessor(partition.route(clusters));
  const auto* details = partition.details();
  const auto loss = details != nullptr && details->loss.until > clusters.scheduler.timestamp() ? details->loss : Loss();
  // The commit of a merge that runs trails what it has sent.
  if (partition.is_being_merged && !(details != nullptr && details->is_stalled)) return loss;
  return with_deletion(partition.route(clusters), loss, *partition.position(), partition.log_start);
}

std::optional<Finding> loss_finding(MergeClusters& clusters, const SurveyedPartition& partition) {
  const auto loss = loss_of(clusters, partition);
  return source_deletion(partition.route(clusters), loss,
                         partition.is_committed() && partition.details()->loss == loss);
}

}  // namespace proxy::inspect
