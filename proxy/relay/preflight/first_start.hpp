#pragma once
#include <optional>

#include "config/config.hpp"
#include "proxy/base/result.hpp"
#include "proxy/checks/finding.hpp"
#include "proxy/kafka/client/types.hpp"
#include "proxy/kafka/net/event_loop.hpp"

// A start counts as the first unless the proxy's state topic or journal exists. A restart that an outdated host name
// leads to another cluster looks the same, so listeners need `destination.cluster_id` for such a start.
namespace proxy::preflight {

// Whether the cluster lists the file's state topic or a switch's journal.
bool lists_own_topic(const config::Config& config, const kafka::Metadata& cluster);

struct ClusterHistory {
  std::string cluster_id;  // empty if the cluster reports none
  bool has_served = false;
};

// Asks one of the file's clusters, through librdkafka if the other client cannot. Fails if the cluster refuses the
// login or the handshake, and throws kafka::Error if it does not respond or is not the expected one.
Async<Result<ClusterHistory>> ask_history(EventLoop& loop, const config::Config& config,
                                          const config::Cluster& cluster);

// What stops the start, if anything. Throws kafka::Error while that depends on a cluster that does not respond. With
// the key, or without listeners, it asks no cluster.
Async<std::optional<Finding>> check_first_start(EventLoop& loop, const config::Config& config);

// What can be told of that without connecting.
std::optional<Finding> foresee_first_start(const config::Config& config);

// For an error that check_first_start() has thrown.
Finding undecided_start(const std::string& reason);

}  // namespace proxy::preflight
