#pragma once
#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "config/config.hpp"
#include "proxy/base/result.hpp"
#include "proxy/kafka/clusters/cluster.hpp"

namespace proxy {

// What `health` asks of a running proxy. Each reason is empty if all is well.
class HealthProbes {
 public:
  struct Outcome {
    std::string reason;
    std::string note;  // what was not tried, to be printed after "ok"
  };

  // The configuration must outlive it.
  HealthProbes(const config::Config& config, std::chrono::milliseconds timeout) : config_(config), timeout_(timeout) {}

  Outcome try_listener(const config::Source& source);
  // Empty also if there is no admin endpoint.
  std::string ask_readiness() const;

 private:
  std::string ask_through(const config::Source& source) const;
  std::string ask_around(const config::Source& source);
  // The cluster's nodes, if the source's clients could be served there.
  Result<ClusterMap::Nodes> try_cluster(const config::Destination& cluster, const config::Source& source);

  const config::Config& config_;
  std::chrono::milliseconds timeout_;
  // Most sources reach a cluster in the same way, which is tried once.
  std::map<const config::Destination*, Result<ClusterMap::Nodes>> nodes_;
  std::map<std::pair<const config::Destination*, std::string>, Result<>> forwarding_;  // by the certificate's file
};

}  // namespace proxy
