#pragma once
#include "proxy/jobs/mirror/instance/assignment.hpp"
#include "proxy/jobs/mirror/lifecycle/reports.hpp"
#include "proxy/jobs/mirror/sync/group_sync.hpp"

namespace proxy {

// The report task: stores what this instance knows about the source at the destination. What it no longer knows it
// does not report, so an outage of the source leaves the last values in place.
class Reporter {
 public:
  Reporter(MirrorClusters& clusters, const Assignment& assignment, const GroupSync& groups, const GapStore& stored);

  void note_rebalance();
  // Ends the task with a last report, within a few seconds.
  Async<> close();

  // Gives open transactions the time at which any instance first saw them.
  void date_transactions(MirrorStatus& status) const;
  // See GapStore::inherited_groups(). Of all assigned partitions.
  const std::set<std::string>& inherited_groups() const { return inherited_groups_; }

 private:
  struct Report {
    mapping::TopicId copy = {};
    LastKnown known = {};
    bool is_stored = false;
  };

  Async<> run();
  void observe_partitions(bool renews);
  void observe_transaction(const TopicPartition& partition, const PartitionStatus& status, LastKnown& known) const;
  Async<> store();

  MirrorClusters& clusters_;
  const Assignment& assignment_;
  const GroupSync& groups_;
  const GapStore& stored_;
  Scheduler::Time rebalanced_at_;
  InternalTopic topic_;
  std::map<TopicPartition, Report> partition_reports_;  // by source name
  std::set<std::string> inherited_groups_;
  std::int64_t observed_at_;
  Scheduler::Time refused_until_;
  log::Limit log_;
  Async<> report_task_;
};

}  // namespace proxy
