#pragma once
#include "proxy/jobs/copy/reading/catch_up.hpp"
#include "proxy/jobs/mirror/instance/assignment.hpp"

namespace proxy {

// How far a mirror has come, for `--once`. Another instance's commits may be from an earlier run, so its partitions are
// compared here as well.
class MirrorProgress final : public CatchUp::Subject {
 public:
  MirrorProgress(MirrorClusters& clusters, const TopicSync& topics, const Assignment& assignment,
                 const CopyBarrier& barrier, const Instance& instance)
      : clusters_(clusters), topics_(topics), assignment_(assignment), barrier_(barrier), instance_(instance) {}

  std::map<std::string, CatchUp::Topic> ready_topics() override;
  bool has_pending_topics(const std::set<std::string>& failed) const override;
  std::string topics_problem() const override { return topics_.problem().text; }
  std::optional<PartitionStatus> owned(const TopicPartition& partition) const override;
  Async<std::optional<std::int64_t>> position_of(TopicPartition partition, std::int64_t target) override;

 private:
  Async<std::optional<std::int64_t>> inspect(TopicPartition partition, std::shared_ptr<const TopicSettings> settings);

  MirrorClusters& clusters_;
  const TopicSync& topics_;
  const Assignment& assignment_;
  const CopyBarrier& barrier_;
  const Instance& instance_;
};

}  // namespace proxy
