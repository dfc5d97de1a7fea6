#pragma once
#include "proxy/mirror/access/access_sync.hpp"
#include "proxy/mirror/instance/assignment.hpp"
#include "proxy/mirror/instance/reporter.hpp"
#include "proxy/mirror/sync/group_sync.hpp"
#include "proxy/mirror/sync/log_start_sync.hpp"

namespace proxy {

// The replicators and the sync tasks of one mirror, on one thread.
class Engine {
 public:
  // Starts the tasks. `subscribe` receives the topics whose partitions the group is to assign.
  Engine(MirrorClusters& clusters, std::function<void(std::set<std::string>)> subscribe);

  void assign(const std::vector<TopicPartition>& partitions);
  // Calls `on_closed` when no write is in flight any more, while the status still has the final positions.
  Async<> revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed);
  void lose_membership() { membership_ = MembershipState::lost; }
  bool is_member() const { return membership_ == MembershipState::member; }
  // Whether every selected topic has been promoted, so that nothing is left to do.
  bool is_retired() const;

  // `mirror --once`: copies what the source has now, then the group offsets, log start offsets, ACLs and quotas.
  Async<MirrorOutcome> copy_once();
  // Ends replication, and stores a last progress report.
  Async<> close();
  // Copies the latest commits of this instance's partitions. False: some are not synced, and the log says why.
  Async<bool> sync_final_offsets();

  // `membership_error` is the group's last error.
  MirrorStatus status(const std::string& membership_error) const;

 private:
  enum class MembershipState { joining, member, lost };

  void describe_topics(MirrorStatus& status) const;
  std::string idle_reason(const std::string& membership_error) const;

  MirrorClusters& clusters_;
  MembershipState membership_ = MembershipState::joining;
  TopicSync topics_;
  Assignment assignment_;
  GroupSync groups_;
  LogStartSync log_starts_;
  AccessSync access_;
  Reporter reporter_;
  Async<> record_task_, topic_task_, group_task_, log_start_task_, access_task_;
};

}  // namespace proxy
