#include "proxy/jobs/mirror/sync/first_copy.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/sync/backfill.hpp"
#include "proxy/jobs/mirror/sync/seeding.hpp"

namespace proxy {
namespace {

using State = TopicRecord::State;

// Whether the partition has done what the state requires of it.
Async<bool> has_finished(kafka::Client& destination, TopicPartition partition, const TopicRecord& record,
                         bool is_overdue) {
  const auto initial = offset_of(record.initial_offsets, partition.partition);
  const auto seed_end = offset_of(record.seed_ends, partition.partition);
  if (seed_end <= initial) {
    if (initial == 0) co_return true;
    const auto end = co_await destination.offset(partition, kafka::OffsetSpec::high_watermark);
    co_return end >= initial;
  }
  if (record.state == State::seeding) co_return co_await is_fully_replicated(destination, partition, seed_end);
  if (record.state == State::rolling) co_return co_await is_fully_replicated(destination, partition, seed_end + 1);
  const auto broker = co_await replica_with_padding(destination, partition, seed_end);
  if (broker && is_overdue)
    throw RetriableError(fmt::format(
        "the log cleaner of destination broker {} has not removed the padding from {}. It may be busy, off or stuck: "
        "check log.cleaner.enable, log.cleaner.backoff.ms, its log and the topic's min.compaction.lag.ms. To use "
        "markers instead, set seeding to never "
        "and delete the topic at the destination",
        *broker, to_string(partition)));
  co_return !broker;
}

// Throws while a replica is offline. A broker that is recovering its logs begins to follow with the settings from
// before the recovery, and would append the marker without rolling.
Async<> await_setting(MirrorClusters& clusters, const SelectedTopic& topic, const char* key, double value) {
  const auto has_value = [&](const kafka::TopicConfig& config) {
    return std::strtod(config.value(key).c_str(), nullptr) == value;
  };
  const auto metadata = co_await clusters.destination.topic(topic.destination_name, kafka::Freshness::refreshed);
  std::set<std::int32_t> nodes;
  for (const auto& replicas : metadata.replicas) nodes.insert_range(replicas);
  for (int attempt = 0; attempt < 100; ++attempt) {
    std::vector<Async<kafka::TopicConfig>> pending;
    pending.reserve(nodes.size());
    for (const auto node : nodes)
      pending.push_back(clusters.destination.describe_config_at(node, topic.destination_name));
    const auto configs = co_await gather(std::move(pending));
    if (std::ranges::all_of(configs, has_value)) co_return;
    co_await clusters.scheduler.sleep(std::chrono::milliseconds(100));
  }
  throw RetriableError(fmt::format("seeding needs {}={}, which not every replica reports", key, value));
}

}  // namespace

Async<std::vector<std::int64_t>> plan_seeding(MirrorClusters& clusters, const SelectedTopic& topic,
                                              kafka::AdminMode mode, kafka::SendGuard guard) {
  const auto setting = clusters.config.seeding;
  std::vector<std::int64_t> ends;
  if (setting == config::Seeding::never) co_return ends;
  std::vector<Async<HoleSurvey>> pending;
  for (TopicPartition partition{topic.name, 0}; partition.partition < topic.partitions; ++partition.partition)
    pending.push_back(survey_holes(clusters.source, partition));
  const auto surveys = co_await gather(std::move(pending));
  if (!is_worth_seeding(surveys, setting, clusters.scheduler.timestamp())) co_return ends;

  std::string obstacle = "a consumer group is subscribed to it at the destination";
  const auto subscribers = co_await clusters.subscribers_of(topic.destination_name);
  if (setting == config::Seeding::always || subscribers != Subscribers::some) {
    co_await clusters.records.refresh();  // for the guard
    // A dry run has not created the topic.
    const auto copy = topic.destination_partitions > 0 ? std::optional(topic.destination_name) : std::nullopt;
    obstacle = co_await seeding_obstacle(clusters.destination, copy, mode, guard);
  }
  if (!obstacle.empty()) {
    clusters.warn(fmt::format("topic {}: not seeded, because {}. Markers fill its holes, which is much slower",
                              topic.name, obstacle));
    co_return ends;
  }
  ends.reserve(surveys.size());
  for (const auto& survey : surveys) ends.push_back(std::max<std::int64_t>(survey.last_hole, 0));
  co_return ends;
}

Async<bool> can_pad_compacted(MirrorClusters& clusters, const SelectedTopic& topic) {
  const auto features = co_await clusters.destination.platform_features();
  if (!features.has_delete_records) co_return false;
  const kafka::ConfigChanges temporary{keep_everything()};
  try {
    co_await clusters.destination.alter_config(topic.destination_name, temporary, kafka::AdminMode::validate_only);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    if (error.is_authorization_failure()) co_return true;  // the topic waits for the permission
    clusters.warn(fmt::format(
        "topic {}: not padded, because its temporary settings are refused ({}). Markers advance it to the source's log "
        "start, which is much slower",
        topic.name, error.what()));
    co_return false;
  }
  co_return true;
}

// A KRaft broker reports a value before its logs use it, but applies one change before it reports the next. So the
// dirty ratio is set last, and vouches for segment.ms.
Async<> begin_rolling_config(MirrorClusters& clusters, const SelectedTopic& topic, kafka::SendGuard guard) {
  co_await clusters.destination.alter_config(topic.destination_name, {{{"segment.ms", "1"}}}, kafka::AdminMode::apply,
                                             std::move(guard));
  co_await await_setting(clusters, topic, "segment.ms", 1);
}

Async<> await_rolling_config(MirrorClusters& clusters, const SelectedTopic& topic) {
  co_await await_setting(clusters, topic, "segment.ms", 1);
  co_await await_setting(clusters, topic, "min.cleanable.dirty.ratio", 0);
  co_await clusters.scheduler.sleep(std::chrono::milliseconds(500));  // for ZooKeeper, and a ratio that was 0 before
}

Async<State> next_state(MirrorClusters& clusters, const SelectedTopic& topic, const TopicRecord& record,
                        bool is_overdue) {
  if (record.state == State::mirroring || topic.destination_partitions < topic.partitions) co_return record.state;
  std::vector<Async<bool>> pending;
  for (TopicPartition partition{topic.destination_name, 0}; partition.partition < topic.partitions;
       ++partition.partition)
    pending.push_back(has_finished(clusters.destination, partition, record, is_overdue));
  const auto finished = co_await gather(std::move(pending));
  if (std::ranges::contains(finished, false)) co_return record.state;
  if (record.state == State::seeding) co_return State::rolling;
  if (record.state == State::rolling) co_return State::cleaning;
  co_return record.replicas ? State::backfilling : State::mirroring;
}

void log_first_copy(const SelectedTopic& topic, std::optional<State> before, State after) {
  const auto active = after == State::mirroring ? before.value_or(after) : after;
  if (before == after || (seed_phase(active) == SeedPhase::none && !is_backfill(active))) return;
  auto phase = to_string(after);
  if (after == State::seeding || after == State::backfilling) phase = "writing";
  if (after == State::mirroring) phase = "done";
  log::info(is_backfill(active) ? "backfill" : "seeding", {{"topic", topic.name}, {"phase", std::string(phase)}});
}

}  // namespace proxy
