#include "proxy/jobs/mirror/verify/existing_copy.hpp"

#include "proxy/jobs/mirror/lifecycle/groups.hpp"
#include "proxy/jobs/mirror/replication/recovery.hpp"

namespace proxy::verification {
namespace {

struct SourceWithoutGroup final : KafkaLog<SourceLog> {
  using KafkaLog::KafkaLog;
  Async<std::optional<Checkpoint>> checkpoint() override { co_return std::nullopt; }
};

}  // namespace

Async<std::int64_t> inspect_partition(MirrorClusters& clusters, TopicPartition partition,
                                      std::shared_ptr<const TopicSettings> settings) {
  auto link = clusters.link(partition, std::move(settings));
  if (!co_await may_have_groups(clusters.source))
    link.source = std::make_unique<SourceWithoutGroup>(clusters.source, partition);
  co_return co_await inspect_copy(link);
}

}  // namespace proxy::verification
