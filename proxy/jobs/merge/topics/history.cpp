#include "proxy/jobs/merge/topics/history.hpp"

#include "codec/frame.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"

namespace proxy {

using namespace std::chrono_literals;

Async<bool> History::is_due(MergeClusters& clusters, std::string topic, kafka::TopicConfig source,
                            kafka::TopicConfig destination) {
  if (has_history_settings(destination) || !is_compacted(source) || !is_compacted(destination) ||
      !is_created_by_merge(destination))
    co_return false;
  const auto commits = co_await clusters.source.group_offsets({clusters.group});
  const auto permissions = co_await clusters.destination.topic_permissions(clusters.destination_of(topic));
  co_return !find_commit(*commits, {topic, 0}) && !permissions.lacks(kafka::Permission::alter_configs);
}

Async<std::shared_ptr<History>> History::begin(MergeClusters& clusters, std::string topic, kafka::TopicConfig source,
                                               kafka::TopicConfig destination) {
  const auto name = clusters.destination_of(topic);
  if (has_history_settings(destination)) co_return std::make_shared<History>(clusters, name, source);
  if (!co_await is_due(clusters, topic, source, destination)) co_return nullptr;
  // The topic gets its present settings back.
  const auto settings = history_settings();
  co_await alter_topic(clusters.destination, name, settings);
  co_await await_settings(clusters.destination, name, settings);
  co_return std::make_shared<History>(clusters, name, destination);
}

History::History(MergeClusters& clusters, std::string destination, const kafka::TopicConfig& source)
    : clusters_(clusters),
      destination_(std::move(destination)),
      after_(after_history(source)),
      segment_ms_(number_of(source, "segment.ms", INT64_MAX)) {}

Async<bool> History::has_caught_up(Partitions partitions) {
  std::map<TopicPartition, Async<std::int64_t>> pending;
  for (const auto& entry : partitions)
    if (!ends_.contains(entry.first))
      pending[entry.first] = clusters_.source.offset(entry.first, kafka::OffsetSpec::last_stable);
  for (auto& entry : pending) {
    const auto end = co_await entry.second;
    ends_[entry.first] = end;
  }
  const auto commits = co_await clusters_.source.group_offsets({clusters_.group});
  co_return std::ranges::all_of(partitions, [&](const auto& entry) {
    const auto commit = find_commit(*commits, entry.first);
    return commit && commit->is_for(*entry.second) && commit->position >= ends_.at(entry.first);
  });
}

// Producers may write old timestamps for ever, so the wait has a limit.
Async<bool> History::end(Scheduler::Duration quiet) {
  const auto now = clusters_.scheduler.now();
  if (sample_ && now < sample_->at + quiet) co_return false;
  const auto next = co_await take_sample();
  const auto previous = std::exchange(sample_, next);
  if (!previous) {
    deadline_ = now + 6h;
    co_return false;
  }
  for (std::size_t index = 0; index < std::min(previous->offsets.size(), next.offsets.size()) && now < deadline_;
       ++index) {
    if (previous->offsets[index] >= next.offsets[index]) continue;
    const TopicPartition partition{destination_, static_cast<std::int32_t>(index)};
    if (co_await has_old_records(partition, previous->offsets[index])) co_return false;
  }
  co_await clusters_.destination.alter_config(destination_, after_, kafka::AdminMode::apply);
  log::info("the history is copied, so the topic gets its segment.ms", {{"topic", destination_}});
  co_return true;
}

Async<History::Sample> History::take_sample() {
  const auto topic = co_await clusters_.destination.topic(destination_, kafka::Freshness::cached);
  std::vector<Async<std::int64_t>> pending;
  pending.reserve(topic.leaders.size());
  for (std::int32_t index = 0; index < topic.partitions(); ++index)
    pending.push_back(clusters_.destination.offset({destination_, index}, kafka::OffsetSpec::high_watermark));
  auto offsets = co_await gather(std::move(pending));
  co_return Sample{clusters_.scheduler.now(), std::move(offsets)};
}

Async<bool> History::has_old_records(TopicPartition partition, std::int64_t offset) {
  const kafka::FetchRequest request{offset, kafka::FetchMode::uncommitted};
  kafka::Fetched fetched;
  try {
    fetched = co_await clusters_.destination.read(partition, request);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  for (auto batch = codec::take_batch(fetched.records); !batch.empty(); batch = codec::take_batch(fetched.records)) {
    if (codec::load<codec::RecordsEntryHead>(batch).magic != 2) continue;
    const std::int64_t timestamp = codec::load<codec::RecordBatchHeader>(batch).max_timestamp;
    if (timestamp > 0 && clusters_.scheduler.timestamp() - timestamp > segment_ms_) co_return true;
  }
  co_return false;
}

}  // namespace proxy
