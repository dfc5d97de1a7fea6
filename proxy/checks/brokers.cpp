#include "proxy/checks/brokers.hpp"

#include <list>

namespace proxy::preflight {
namespace {

// Returns at the first response, so that a broker that hangs delays no start.
Async<bool> has_usable_broker(kafka::Client& client) {
  std::list<Async<kafka::Features>> probes;
  for (const auto& broker : client.metadata().brokers) probes.push_back(client.probe_broker(broker.first));
  while (!probes.empty()) {
    const auto done = std::ranges::find_if(probes, [](const auto& probe) { return probe.is_done(); });
    if (done == probes.end()) {
      co_await client.scheduler().sleep(std::chrono::milliseconds(5));
      continue;
    }
    try {
      done->result();
      co_return true;
    } catch (const kafka::Error&) {
      probes.erase(done);
    }
  }
  co_return false;
}

}  // namespace

Async<std::set<std::int32_t>> check_brokers(kafka::Client& client, std::map<std::int32_t, config::HostPort> brokers,
                                            Report& report) {
  std::map<std::int32_t, Async<kafka::Features>> pending;
  for (const auto& broker : brokers) pending[broker.first] = client.probe_broker(broker.first);
  std::set<std::int32_t> unusable;
  for (auto& probe : pending) {
    try {
      co_await probe.second;
    } catch (const kafka::Error& error) {
      unusable.insert(probe.first);
      const auto* hint = error.code() == kafka::Code::no_response ? "check its advertised.listeners" : "";
      report.add(
          found::unreachable, Severity::problem, {},
          fmt::format("cannot connect to broker {} of the {}: {}", probe.first, client.cluster().role(), error.what()),
          hint);
    }
  }
  co_return unusable;
}

Async<std::string> find_unusable_cluster(kafka::Client& client) {
  if (co_await has_usable_broker(client)) co_return "";
  // A second attempt between two Metadata responses tells a wrong address from a broker that stops or restarts.
  co_await client.scheduler().sleep(std::chrono::seconds(2));
  co_await client.refresh_metadata();
  Report report;
  const auto brokers = client.metadata().brokers;
  const auto unusable = co_await check_brokers(client, brokers, report);
  if (unusable.size() < brokers.size()) co_return "";
  co_await client.refresh_metadata();
  if (client.metadata().brokers != brokers) throw kafka::Error(kafka::Code::no_response, text_of(report));
  co_return text_of(report);
}

}  // namespace proxy::preflight
