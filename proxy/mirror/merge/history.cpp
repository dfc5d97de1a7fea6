#include "proxy/mirror/merge/history.hpp"

#include "codec/frame.hpp"
#include "proxy/mirror/lifecycle/topic_admin.hpp"
#include "proxy/mirror/lifecycle/topic_config.hpp"
#include "proxy/mirror/merge/commit.hpp"
#include "proxy/mirror/merge/destination_topic.hpp"

namespace proxy {

using namespace std::chrono_literals;

Async<std::shared_ptr<History>> History::begin(MergeClusters& clusters, std::string topic, kafka::TopicConfig source,
                                               kafka::TopicConfig destination) {
  const auto name = clusters.destination_of(topic);
  if (has_history_settings(destination)) co_return std::make_shared<History>(clusters, name, source);
  if (!is_compacted(source) || !is_compacted(destination) || !is_created_by_merge(destination)) co_return nullptr;
  const kafka::Group group{clusters.group};
  const auto commits = co_await clusters.source.group_offsets(group);
  const auto permissions = co_await clusters.destination.topic_permissions(name);
  if (find_commit(*commits, {topic, 0}) || permissions.lacks(kafka::Permission::alter_configs)) co_return nullptr;
  // A further source. The topic gets its present settings back.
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
  const kafka::Group group{clusters_.group};
  const auto commits = co_await clusters_.source.group_offsets(group);
  co_return std::ranges::all_of(partitions, [&](const auto& entry) {
    const auto commit = find_commit(*commits, entry.first);
    return commit && commit->is_for(*entry.second) && commit->position >= ends_.at(entry.first);
  });
}

// Producers may write old timestamps for ever, so the wait has a limit.
Async<bool> History::end() {
  if (!waits_since_) waits_since_ = clusters_.scheduler.now();
  if (clusters_.scheduler.now() < *waits_since_ + 6h) {
    const auto topic = co_await clusters_.destination.topic(destination_, kafka::Freshness::cached);
    std::vector<Async<bool>> samples;
    samples.reserve(topic.leaders.size());
    for (std::int32_t index = 0; index < topic.partitions(); ++index)
      samples.push_back(gets_old_records({destination_, index}));
    const auto are_old = co_await gather(std::move(samples));
    if (std::ranges::count(are_old, true) > 0) co_return false;
  }
  co_await clusters_.destination.alter_config(destination_, after_, kafka::AdminMode::apply);
  log::info("the history is copied, so the topic gets its segment.ms",
            {{"mirror", clusters_.config.name}, {"topic", destination_}});
  co_return true;
}

Async<bool> History::gets_old_records(TopicPartition partition) {
  const auto offset = co_await clusters_.destination.offset(partition, kafka::OffsetSpec::high_watermark);
  co_await clusters_.scheduler.sleep_until(clusters_.scheduler.next_tick(1s) + 1s);
  const auto end = co_await clusters_.destination.offset(partition, kafka::OffsetSpec::high_watermark);
  if (end == offset) co_return false;
  const kafka::FetchRequest request{offset, kafka::FetchMode::uncommitted, 64 << 10};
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
