#include "proxy/jobs/mirror/access/propagation.hpp"

#include <fmt/format.h>

namespace proxy {
namespace {

using namespace std::chrono_literals;

// A broker that is down catches up before it serves clients again, so it need not be waited for. A request without a
// response does not show that it is down: the cluster must have dropped it, or it must respond to none of several.
Async<bool> await_broker(kafka::Client& client, std::int32_t node,
                         const std::function<Async<bool>(std::int32_t)>& is_applied) {
  auto& scheduler = client.scheduler();
  const auto deadline = scheduler.now() + 5s;
  int failures = 0;
  auto pause = 20ms;
  for (int requests = 1;; ++requests) {
    const auto earlier_failures = failures;
    try {
      if (co_await is_applied(node)) co_return true;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::no_response) throw;
      ++failures;
    }
    if (failures > earlier_failures) {
      co_await client.refresh_metadata();
      if (!client.metadata().brokers.contains(node)) co_return true;
    }
    if (requests > 1 && scheduler.now() >= deadline) co_return failures == requests;
    co_await scheduler.sleep(pause);
    pause = std::min(2 * pause, 1000ms);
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
