#pragma once
#include "config/config.hpp"
#include "proxy/checks/brokers.hpp"

namespace proxy::preflight {

struct ProxyReport : Report {
  std::set<std::int32_t> unusable_brokers;
  std::string missing_state_topic = {};  // that the first start would create
};

// Whether the destination is asked if it would create a missing state topic. A start is about to find that out itself.
enum class StateCreation { checked, left_to_start };

// Checks the brokers and the state topic. `destination` has its metadata already.
Async<ProxyReport> check_proxy(const config::Config& config, kafka::Client& destination, StateCreation creation);

}  // namespace proxy::preflight
