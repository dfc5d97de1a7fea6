#include "proxy/mirror/verify/existing_copy.hpp"

#include "proxy/mirror/readiness/group_comparison.hpp"
#include "proxy/mirror/replication/recovery.hpp"
#include "proxy/mirror/sync/topic_config.hpp"

namespace proxy::verification {
namespace {

struct SourceWithoutGroup final : KafkaLog<SourceLog> {
  using KafkaLog::KafkaLog;
  Async<std::optional<Checkpoint>> checkpoint() override { co_return std::nullopt; }
};

}  // namespace

std::shared_ptr<const TopicSettings> inspection_settings(const SelectedTopic& topic,
                                                         const kafka::TopicConfig& source_config,
                                                         const TopicRecord* record) {
  auto settings = std::make_shared<TopicSettings>(TopicSettings{topic.id, topic.destination_id});
  settings->is_adopted = record == nullptr || record->is_adopted;
  settings->is_source_compacted = is_compacted(source_config);
  settings->delete_retention_ms = number_of(source_config, "delete.retention.ms", 0);
  if (record != nullptr) {
    settings->source_id = record->source_topic_id;
    settings->initial_offsets = record->initial_offsets;
    settings->reversed_at = record->reversed_at;
  }
  return settings;
}

Async<std::int64_t> inspect_partition(MirrorClusters& clusters, TopicPartition partition,
                                      std::shared_ptr<const TopicSettings> settings) {
  auto link = clusters.link(partition, std::move(settings));
  const bool has_groups = co_await may_have_groups(clusters.source);
  if (!has_groups) link.source = std::make_unique<SourceWithoutGroup>(clusters.source, partition);
  co_return co_await inspect_copy(link);
}

}  // namespace proxy::verification
