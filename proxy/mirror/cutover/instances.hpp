#pragma once
#include "proxy/mirror/cutover/run.hpp"
#include "proxy/mirror/mirror.hpp"

namespace proxy::cutover {

// The members of a mirror's group that ignore topic records and may be copying one of the topics.
Async<std::set<std::string>> older_instances(kafka::Client& source, std::string group, const Topics& topics);
std::string older_instances_problem(const std::set<std::string>& hosts);

// A mirror within the command's process. It joins the mirrors' group, so each partition still has one writer.
class StandIn {
 public:
  StandIn(MirrorClusters& clusters, const config::Cluster& destination)
      : clusters_(clusters), destination_(destination) {}

  // Starts it, unless every topic has an instance.
  Async<> start_if_needed(const Topics& topics);
  // Does what `mirror --once` does. Throws FatalError if that fails, or at a signal.
  Async<> copy_once(const Run& run, const Topics& topics);

 private:
  void start(const Topics& topics, bool is_once);

  MirrorClusters& clusters_;
  const config::Cluster& destination_;
  std::optional<Mirror> mirror_;
};

}  // namespace proxy::cutover
