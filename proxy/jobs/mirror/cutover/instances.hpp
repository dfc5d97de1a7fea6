#pragma once
#include "proxy/jobs/mirror/cutover/run.hpp"
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy::cutover {

// A mirror within the command's process. It joins the mirrors' group, so each partition still has one writer.
class StandIn {
 public:
  StandIn(MirrorClusters& clusters, const StartMirror& start) : clusters_(clusters), start_(start) {}

  // Starts it, unless `start` is null or every topic has an instance. Throws FatalError if it has stopped a partition.
  Async<> start_if_needed(const Topics& topics);

  // Does what `mirror --once` does. Throws FatalError if that fails, or at a signal.
  Async<> copy_once(const Run& run, const Topics& topics);

 private:
  void start(const Topics& topics, bool is_once);

  MirrorClusters& clusters_;
  const StartMirror& start_;
  RunningMirror mirror_;
};

}  // namespace proxy::cutover
