#pragma once
#include "proxy/jobs/mirror/sync/topic_sync.hpp"

namespace proxy {

// Finds an application's consumer in the mirror's own group. No instance sees the partitions that it gets, so none
// would report their lag.
class ForeignMembers {
 public:
  ForeignMembers(MirrorClusters& clusters, const TopicSync& topics) : clusters_(clusters), topics_(topics) {}

  // A member can only join through a rebalance.
  void note_rebalance() { task_ = watch(); }
  bool exist() const { return exist_; }

 private:
  Async<> watch();
  bool may_take_partitions(const kafka::GroupMember& member) const;

  MirrorClusters& clusters_;
  const TopicSync& topics_;
  bool exist_ = false;
  Async<> task_;
};

}  // namespace proxy
