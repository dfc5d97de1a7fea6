#pragma once
#include "proxy/jobs/copy/model/item_tasks.hpp"
#include "proxy/jobs/copy/reading/concurrency.hpp"
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"
#include "proxy/jobs/mirror/sync/copy_barrier.hpp"
#include "proxy/jobs/mirror/sync/delayed_deletions.hpp"
#include "proxy/jobs/mirror/sync/group_sync.hpp"

namespace proxy {

// The log start task. For each partition independently, it deletes from the copy what the source has deleted
// (follow_log_start), and reports a copy that has lost records which it should retain.
class LogStartSync {
 public:
  LogStartSync(MirrorClusters& clusters, CopyBarrier& barrier, const GroupSync& groups)
      : clusters_(clusters),
        barrier_(barrier),
        groups_(groups),
        budget_(clusters.scheduler),
        delayed_(clusters),
        tasks_(clusters.scheduler) {}

  // Runs until it is cancelled.
  Async<> run(std::function<CopiedPartitions()> copied);
  // Syncs the log start offsets as they are now, and waits for the result. run() must have been cancelled.
  Async<> sync_now(const CopiedPartitions& copied);

  // Whether sync_now() has left a deletion waiting at the barrier.
  bool is_waiting() const { return is_waiting_; }
  Problem problem() const { return tasks_.problem(); }

  // The offsets that were deleted from copies although the source's retention does not explain that.
  std::uint64_t deleted_within_retention() const { return deleted_within_retention_; }
  // The sum of TopicSettings::held_offsets(), as of the last round.
  std::uint64_t held() const;

 private:
  struct Memory {
    // Unequal log start offsets, the source's and the copy's, that need no action under these rules, and while the
    // copy does or does not allow deletion.
    std::tuple<std::int64_t, std::int64_t, RetentionRules, bool> accepted;
    std::int64_t held = 0;
  };

  Async<> start_round(const CopiedPartitions& copied);
  Async<> sync(TopicPartition partition, CopiedPartition copy);
  Async<std::int64_t> await_barrier(const TopicPartition& partition, const TopicSettings& settings, std::int64_t from,
                                    std::int64_t to);
  Async<> delete_records(const TopicPartition& partition, const CopiedPartition& copy, std::int64_t before);
  Async<> check_missing(const TopicPartition& partition, const CopiedPartition& copy, std::int64_t copy_start);
  Async<bool> is_within_retention(const TopicPartition& partition, const CopiedPartition& copy, std::int64_t from,
                                  std::int64_t to);

  MirrorClusters& clusters_;
  CopyBarrier& barrier_;
  const GroupSync& groups_;
  Scheduler::Duration barrier_patience_ = std::chrono::hours(1);
  verification::ReadBudget budget_;
  DelayedDeletions delayed_;
  std::map<TopicPartition, Memory> memories_;
  std::uint64_t deleted_within_retention_ = 0;
  bool is_waiting_ = false;
  log::Limit log_;
  ItemTasks tasks_;
};

}  // namespace proxy
