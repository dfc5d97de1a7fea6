#include "proxy/jobs/mirror/lifecycle/gateway_check.hpp"

#include "proxy/base/log.hpp"

namespace proxy {

Async<bool> GatewayCheck::allows_pipelining(std::string topic, kafka::Leader leader) {
  auto& path = paths_[leader.node];
  if (destination_.scheduler().now() < path.valid_until) co_return path.is_safe;
  path.topic = std::move(topic);
  path.leader = leader;
  if (!path.check) path.check.emplace(destination_.scheduler(), [this, &path] { return check(path); });
  co_return co_await (*path.check)();
}

Async<bool> GatewayCheck::check(Path& path) {
  if (destination_.scheduler().now() < path.valid_until) co_return path.is_safe;
  const auto topic = path.topic;
  const auto leader = path.leader;
  const bool is_safe = co_await destination_.closes_after_refusal(topic, leader);
  if (std::exchange(path.is_safe, is_safe) && !is_safe)
    log::warn(
        "holes are not pipelined, because a connection stays open after the broker has refused a request with acks=0. "
        "Bypass the gateway, or let it pass the broker's close on",
        {{"node", std::to_string(leader.node)}});
  path.valid_until = destination_.scheduler().now() + std::chrono::minutes(10);
  co_return is_safe;
}

}  // namespace proxy
