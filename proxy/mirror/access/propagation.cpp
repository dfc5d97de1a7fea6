#include "proxy/mirror/access/propagation.hpp"

#include <fmt/format.h>

namespace proxy {
namespace {

using namespace std::chrono_literals;

// A broker that is down catches up before it serves clients again, so it need not be waited for. A request without a
// response does not show that it is down: the cluster must have dropped it, or it must stay silent until the deadline.
Async<bool> await_broker(kafka::Client& client, std::int32_t node,
                         const std::function<Async<bool>(std::int32_t)>& is_applied) {
  auto& scheduler = client.scheduler();
  const auto deadline = scheduler.now() + 5s;
  for (auto pause = 20ms;; pause = std::min(2 * pause, 1000ms)) {
    bool is_silent = false;
    try {
      const bool has_change = co_await is_applied(node);
      if (has_change) co_return true;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::no_response) throw;
      is_silent = true;
    }
    if (scheduler.now() >= deadline) co_return is_silent;
    if (is_silent) {
      co_await client.refresh_metadata();
      if (!client.metadata().brokers.contains(node)) co_return true;
    }
    co_await scheduler.sleep(pause);
  }
}

}  // namespace

Async<> await_propagation(kafka::Client& client, std::string change,
                          std::function<Async<bool>(std::int32_t)> is_applied) {
  const auto brokers = client.metadata().brokers;
  std::map<std::int32_t, Async<bool>> pending;
  for (const auto& broker : brokers) pending.emplace(broker.first, await_broker(client, broker.first, is_applied));
  for (auto& broker : pending) {
    const bool is_done = co_await broker.second;
    if (!is_done)
      throw kafka::Error(kafka::Code::no_response, fmt::format("broker {} does not list {} yet", broker.first, change));
  }
}

}  // namespace proxy
