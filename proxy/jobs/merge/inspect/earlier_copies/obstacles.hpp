#pragma once
#include "proxy/jobs/merge/inspect/earlier_copies/first_starts.hpp"

namespace proxy::inspect {

// What would keep a partition's new owner from beginning, for `status` and `check`.
class Obstacles {
 public:
  explicit Obstacles(MergeClusters& clusters) : clusters_(clusters) {}

  // If the search for earlier copies takes too long for a command, the finding is `searching`.
  Async<std::optional<Finding>> find(const SurveyedPartition& partition);
  // Where find() has seen a partition without a position begin.
  const std::map<TopicPartition, std::int64_t>& beginnings() const { return beginnings_; }

 private:
  Async<> try_move(const SurveyedPartition& partition);
  Async<> try_first_start(const SurveyedPartition& partition);

  MergeClusters& clusters_;
  FirstStarts first_starts_{clusters_};
  std::map<TopicPartition, std::int64_t> beginnings_;
  const Scheduler::Time deadline_ = clusters_.scheduler.now() + 6 * patience;
};

}  // namespace proxy::inspect
