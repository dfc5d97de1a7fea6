#pragma once
#include "config/config.hpp"
#include "proxy/clusters/client/client.hpp"
#include "proxy/net/event_loop.hpp"

namespace proxy::kafka {

struct FetchLimits {
  std::size_t memory_max = 64 << 20;  // bytes
  std::uint64_t rate_max = 0;         // bytes per second; 0: unlimited
};

// Reaches brokers through sockets. Throws Error if the cluster's client properties are invalid.
std::unique_ptr<Transport> wire_transport(EventLoop& loop, const config::Cluster& config, FetchLimits limits = {});

struct WireClient : Client {
  WireClient(EventLoop& loop, const config::Cluster& config, std::string role, FetchLimits limits = {})
      : Client(wire_transport(loop, config, limits), config, std::move(role)) {}
};

}  // namespace proxy::kafka
