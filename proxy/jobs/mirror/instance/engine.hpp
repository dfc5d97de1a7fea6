#pragma once
#include "proxy/jobs/copy/model/instance.hpp"
#include "proxy/jobs/mirror/access/access_sync.hpp"
#include "proxy/jobs/mirror/instance/assignment.hpp"
#include "proxy/jobs/mirror/instance/foreign_members.hpp"
#include "proxy/jobs/mirror/instance/reporter.hpp"
#include "proxy/jobs/mirror/sync/group_sync.hpp"
#include "proxy/jobs/mirror/sync/list_keeper.hpp"
#include "proxy/jobs/mirror/sync/log_start_sync.hpp"
#include "proxy/jobs/mirror/sync/purge_check.hpp"

namespace proxy {

inline constexpr const char* no_final_group_sync =
    "the latest group offsets are not synced: the mirror is not a member of its group at the source";

// The replicators and the sync tasks of one mirror, on one thread.
class Engine final : public Instance {
 public:
  // Starts the tasks.
  Engine(const config::Mirror& config, Job::Setting setting, const BackfillWatch::Stuck& stuck_backfills);

  void assign(const std::vector<TopicPartition>& partitions) override;
  Async<> revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) override;
  // Copies the records, then the group offsets, log start offsets, ACLs and quotas.
  Async<MirrorOutcome> copy_once() override;
  // Also stores a last progress report.
  Async<> close() override;
  // A mirror that was stopped copies the latest commits of its partitions.
  Async<bool> finish(MirrorOutcome outcome) override;
  bool finishes_as_owner() const override { return true; }
  bool is_draining() const override { return is_draining_; }
  MirrorStatus status(const std::string& membership_error) const override;

 private:
  // Whether every selected topic has been promoted, so that nothing is left to do.
  bool is_retired() const;
  Async<bool> sync_groups_finally(const CopiedPartitions& copied, std::chrono::seconds patience,
                                  std::chrono::seconds timeout);
  Async<> review_gaps(std::chrono::seconds patience);
  Async<> watch_gaps();
  Async<> watch_direction();
  CopiedPartitions synced_partitions() const;
  Async<> end_abandoned_backfills();
  void describe_topics(MirrorStatus& status) const;
  std::string idle_reason(const std::string& membership_error) const;

  MirrorClusters clusters_;
  PurgeCheck purges_{clusters_.source};
  TopicSync topics_;
  Assignment assignment_;
  const BackfillWatch::Stuck& stuck_backfills_;
  CopyBarrier barrier_;
  ListKeeper list_{clusters_, topics_, barrier_.store()};
  GroupSync groups_;
  LogStartSync log_starts_;
  AccessSync access_;
  bool is_draining_ = false, has_reversed_topics_ = false;
  Reporter reporter_;
  ForeignMembers foreign_members_{clusters_, topics_};
  Async<> record_task_, topic_task_, group_task_, log_start_task_, access_task_, gap_task_, list_task_, direction_task_;
};

}  // namespace proxy
