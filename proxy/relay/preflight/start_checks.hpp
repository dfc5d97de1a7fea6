#pragma once
#include <functional>

#include "config/config.hpp"
#include "proxy/base/result.hpp"

// Which checks of `check --connect` the proxy runs at its first start.
namespace proxy {

// Checks the destination for the listeners, unless its state topic or journal shows that they have served before. With
// a state topic to create, it waits for a destination that is down, and fails if no broker can be used. A first
// start also fails without `destination.cluster_id`.
Result<> check_proxy_start(const config::Config& config, const std::function<bool()>& is_cancelled);

// For a reload: fails if bootstrap servers that `running` does not have contradict the cluster's `cluster_id`.
Result<> check_new_servers(const config::Config& running, const config::Cluster& cluster);

}  // namespace proxy
