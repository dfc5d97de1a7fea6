#pragma once
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// Reads the positions of the merges into the source. False: there may be some, and reading them is not allowed.
Async<bool> refresh_source_positions(MergeClusters& clusters);

// The source ids of the merges by which records of the destination topic reach the source topic again.
struct Ring {
  std::set<std::string> destination_ids = {};  // of those that read the destination topic, and write to a third one
  std::set<std::string> member_ids = {};       // of the later ones, unless their source is a mirror's copy
};

// Goes by the source's positions and topic records as last read. Nothing: no such way is known.
Async<std::optional<Ring>> find_ring(MergeClusters& clusters, std::string topic, CopyStep step);

// Tells the readers of the destination topic by which steps this merge's records have come.
class StepPublisher {
 public:
  explicit StepPublisher(const MergeRoute& route) : route_(route) {}
  Async<> update();

 private:
  const MergeRoute& route_;
  Scheduler::Time next_read_ = Scheduler::Time::min();
  std::optional<CopySteps> stored_;
};

}  // namespace proxy
