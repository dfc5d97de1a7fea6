#include "proxy/mirror/verify/existing_copy.hpp"

#include <fmt/format.h>

#include "proxy/mirror/replication/recovery.hpp"
#include "proxy/mirror/sync/topic_config.hpp"

namespace proxy::verification {
namespace {

struct SourceWithoutGroup final : KafkaLog<SourceLog> {
  using KafkaLog::KafkaLog;
  Async<std::optional<Checkpoint>> checkpoint() override { co_return std::nullopt; }
};

Async<std::string> inspect(PartitionLink link) {
  try {
    co_await inspect_copy(link);
  } catch (const DivergedError& error) {
    co_return fmt::format("partition {} is not a copy: {}", link.name.partition, error.what());
  } catch (const BlockedError& error) {
    co_return fmt::format("partition {}: {}", link.name.partition, error.what());
  } catch (const std::runtime_error&) {
    co_return std::string();  // the mirror repeats the comparison before it writes
  }
  co_return std::string();
}

}  // namespace

Async<std::string> find_obstacle(MirrorClusters& clusters, const SelectedTopic& topic,
                                 const kafka::TopicConfig& source_config) {
  if (topic.destination_partitions > topic.partitions)
    co_return fmt::format(
        "it has {} partitions at the destination and {} at the source: delete it at the destination, or use a prefix",
        topic.destination_partitions, topic.partitions);
  // Reading the topic record would create its topic, so the copy is judged by its records alone.
  const auto settings = std::make_shared<TopicSettings>(TopicSettings{topic.id, topic.destination_id});
  settings->is_adopted = true;
  settings->is_source_compacted = is_compacted(source_config);
  settings->delete_retention_ms = number_of(source_config, "delete.retention.ms", 0);
  // FindCoordinator creates the offsets topic in a cluster that lacks it.
  const bool has_groups = clusters.source.metadata().topics.contains("__consumer_offsets");
  std::vector<Async<std::string>> pending;
  for (TopicPartition partition{topic.name, 0}; partition.partition < topic.destination_partitions;
       ++partition.partition) {
    auto link = clusters.link(partition, settings);
    if (!has_groups) link.source = std::make_unique<SourceWithoutGroup>(clusters.source, partition);
    pending.push_back(inspect(std::move(link)));
  }
  const auto obstacles = co_await gather(std::move(pending));
  for (const auto& obstacle : obstacles)
    if (!obstacle.empty()) co_return obstacle;
  co_return std::string();
}

}  // namespace proxy::verification
