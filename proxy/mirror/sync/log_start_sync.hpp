#pragma once
#include "proxy/mirror/clusters.hpp"
#include "proxy/mirror/sync/item_tasks.hpp"

namespace proxy {

// The log start task. For each partition independently, it deletes from the copy what the source has deleted
// (follow_log_start), and reports a copy that has lost records which it should retain.
class LogStartSync {
 public:
  explicit LogStartSync(MirrorClusters& clusters)
      : clusters_(clusters), tasks_(clusters.scheduler, clusters.config.name) {}

  // Runs until it is cancelled.
  Async<> run(std::function<CopiedPartitions()> copied);
  // Syncs the log start offsets as they are now, and waits for the result. run() must have been cancelled.
  Async<> sync_now(const CopiedPartitions& copied);

  Problem problem() const { return tasks_.problem(); }

 private:
  Async<> start_round(const CopiedPartitions& copied);
  Async<> sync(TopicPartition partition, CopiedPartition copy);
  Async<> delete_records(const TopicPartition& partition, const CopiedPartition& copy, std::int64_t before);
  Async<> check_expired(const TopicPartition& partition, const CopiedPartition& copy, std::int64_t copy_start);

  MirrorClusters& clusters_;
  // Unequal log start offsets, the source's and the copy's, that need no action.
  std::map<TopicPartition, std::pair<std::int64_t, std::int64_t>> accepted_;
  ItemTasks tasks_;
};

}  // namespace proxy
