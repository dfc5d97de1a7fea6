#pragma once
#include "proxy/kafka/clusters/cluster.hpp"
#include "proxy/kafka/net/event_loop.hpp"
#include "proxy/relay/logins/login_tests.hpp"
#include "proxy/relay/preflight/destination_checks.hpp"

// The checks of the destination that need the settings of forwarded connections.
namespace proxy {

// Connects to each usable node as the listeners would.
Async<> check_forwarding(EventLoop& loop, const config::Config& config, ClusterMap::Nodes nodes,
                         preflight::ProxyReport& report);

// Succeeds if a bootstrap server responds to a connection like those of this source, which must not have `identify`.
Async<Result<>> probe_bootstrap_servers(EventLoop& loop, const config::Destination& destination,
                                        const config::Source& source, std::chrono::milliseconds timeout);

// Authenticates as each user of `identify`.
Async<> check_logins(LoginTests& tests, const config::Config& config, const kafka::Metadata& metadata,
                     preflight::Report& report);

}  // namespace proxy
