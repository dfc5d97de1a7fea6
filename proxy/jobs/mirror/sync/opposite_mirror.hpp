#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"

// Recognises the topics that a mirror in the other direction has created at the source.
namespace proxy {

// Keeps a topic from returning to a cluster that it has passed. Mirrors that copied each other's copies would never
// end.
class LoopCheck {
 public:
  enum class Verdict { passes, returns, of_others, unknown };

  // `topic` is updated in place by its owner.
  LoopCheck(MirrorClusters& clusters, const SelectedTopic& topic) : clusters_(clusters), topic_(topic) {}

  // Before a topic without a record is created or used at the destination. `record` and `config` are the source
  // topic's. `unknown` ends by itself within half a minute.
  Async<Verdict> run(const MirrorTarget& target, std::optional<TopicRecord> record, const kafka::TopicConfig& config);

 private:
  Async<bool> is_empty();
  Async<bool> has_opposite_group();

  MirrorClusters& clusters_;
  const SelectedTopic& topic_;
  std::optional<Scheduler::Time> unknown_since_;
  bool has_seen_opposite_group_ = false;  // that mirror need not keep running
};

}  // namespace proxy
