#pragma once
#include "config/types/cluster.hpp"
#include "proxy/kafka/client/client.hpp"
#include "proxy/kafka/clusters/wire/fetch_budget.hpp"
#include "proxy/kafka/clusters/wire/linger.hpp"
#include "proxy/kafka/net/event_loop.hpp"

namespace proxy::kafka {

struct TransportOptions {
  std::size_t memory_max = 64 << 20;  // bytes
  std::uint64_t rate_max = 0;         // bytes per second; 0: unlimited
  Linger linger = [] { return std::chrono::milliseconds(); };
  Target target = Target::brokers;
  // The id of the source cluster whose listener that must be. It outlives the client.
  const std::string* listener_of = nullptr;
  SharedMemory shared = {};
};

// Reaches brokers through sockets. Throws Error if the cluster's client properties are invalid.
std::unique_ptr<Transport> wire_transport(EventLoop& loop, const config::Cluster& config,
                                          TransportOptions options = {});

struct WireClient : Client {
  WireClient(EventLoop& loop, const config::Cluster& config, std::string role, TransportOptions options = {})
      : Client(wire_transport(loop, config, std::move(options)), config, std::move(role)) {}
};

}  // namespace proxy::kafka
