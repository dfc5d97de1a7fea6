#pragma once
#include "proxy/jobs/copy/model/item_tasks.hpp"
#include "proxy/jobs/merge/following/watch.hpp"

namespace proxy::following {

// A group's stamps of one round. They can take many requests, of which only the first may arrive.
struct NextCommits {
  kafka::GroupOffsets urgent, others;  // see prevents_skipping()
};

// Keeps the offsets of the selected groups at the destination. Every instance does that for all partitions, and only
// from what the clusters have stored, so a restart or a handover needs nothing.
class Follower {
 public:
  Follower(MergeClusters& clusters, const MergedTopics& topics)
      : clusters_(clusters), topics_(topics), watch_(clusters), commits_(clusters.scheduler) {}

  const GroupReport& report() const { return report_; }

 private:
  Async<> run();
  void start_commits(const Reading& reading);
  Async<> commit(std::string group, NextCommits offsets, Scheduler::Time read_at, bool is_renewal);
  void publish();

  MergeClusters& clusters_;
  const MergedTopics& topics_;
  GroupWatch watch_;
  GroupReport report_;
  log::Limit log_;
  std::map<std::string, Scheduler::Time> renewed_at_;  // by group
  ItemTasks commits_;
  Async<> task_ = run();
};

}  // namespace proxy::following
