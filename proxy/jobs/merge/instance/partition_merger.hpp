#pragma once
#include "proxy/jobs/merge/instance/partition_recovery.hpp"
#include "proxy/jobs/merge/instance/partition_sender.hpp"

namespace proxy {

// Copies one partition's committed batches to the destination, in order. It sends a batch again only if it has looked
// for it there, and has not found it.
class PartitionMerger {
 public:
  PartitionMerger(MergeClusters& clusters, const TopicPartition& partition,
                  const std::shared_ptr<const MergeSettings>& settings, FirstStart first);

  const std::shared_ptr<const TopicSettings>& settings() const { return state_.link.settings; }
  PartitionStatus status() const { return state_.status(); }
  std::vector<Finding> findings() const;
  void note_backlog() { watch_.update_backlog(); }

  // Sends nothing more, and waits for the run in flight. False: the destination may have stored batches beyond the
  // position.
  Async<bool> close();

 private:
  Async<> run();
  Async<> rest(LogView source, bool has_rested);
  void handle(const std::exception_ptr& error);
  Async<LogPair> find_leaders();

  PartitionState state_;
  std::unique_ptr<PartitionLog> source_, destination_;
  kafka::Freshness freshness_ = kafka::Freshness::cached;
  PartitionRecovery recovery_;
  SourceWatch watch_{state_};
  Checkpointer checkpointer_{state_, watch_};
  PartitionSender sender_{state_, checkpointer_};
  Async<> task_, watching_, checkpoints_;
};

}  // namespace proxy
