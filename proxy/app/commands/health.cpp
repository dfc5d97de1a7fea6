#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>

#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/commands/health_probes.hpp"
#include "proxy/app/commands/running_instance.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/base/output.hpp"
#include "proxy/kafka/net/connect.hpp"

namespace proxy {
namespace {

struct AdvertisedAddress {
  config::HostPort address;
  std::string failure = {};
};

asio::awaitable<void> try_addresses(std::span<AdvertisedAddress> all, std::size_t& next,
                                    std::chrono::steady_clock::time_point deadline) {
  const TlsPeer no_peer;
  while (next < all.size()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) break;
    auto& one = all[next++];
    const auto connected = co_await connect(one.address, nullptr, no_peer, left);
    if (!connected) one.failure = connected.error().reason;
  }
}

// By source: why clients may not get past the bootstrap address, or empty. The proxy dials no broker for a connection
// without a request. All addresses share a short timeout, so that a container's health check ends in time.
std::vector<std::string> check_advertised(const std::vector<config::Source>& sources,
                                          std::chrono::milliseconds timeout) {
  constexpr int connections_max = 32;
  std::vector<AdvertisedAddress> all;
  for (const auto& source : sources)
    for (const auto& node : node_listeners(source)) all.push_back({node.advertise});
  asio::io_context io;
  std::size_t next = 0;
  const auto deadline = std::chrono::steady_clock::now() + std::min(timeout, std::chrono::milliseconds(2000));
  for (int count = 0; count < connections_max; ++count)
    asio::co_spawn(io, try_addresses(all, next, deadline), asio::detached);
  io.run();

  std::vector<std::string> warnings;
  const auto has_failed = [](const AdvertisedAddress& one) { return !one.failure.empty(); };
  for (std::span rest(all); const auto& source : sources) {
    const auto own = rest.first(node_listeners(source).size());
    rest = rest.subspan(own.size());
    const auto first = std::ranges::find_if(own, has_failed);
    warnings.push_back(
        first == own.end()
            ? ""
            : fmt::format("{} of its {} advertised addresses cannot be reached from here, such as {} ({}). "
                          "Unless clients reach them, they cannot write: correct `nodes`, and open or "
                          "publish all those ports",
                          std::ranges::count_if(own, has_failed), own.size(), to_string(first->address),
                          first->failure));
  }
  return warnings;
}

}  // namespace

int health(const std::string& config_path, std::chrono::milliseconds timeout, Format format) {
  const auto config = load_configuration(config_path);
  if (!config) return exit_usage;
  boost::json::array all;
  bool is_healthy = true;
  HealthProbes probes(*config, timeout);
  const auto warnings = check_advertised(config->sources, timeout);
  for (const auto& source : config->sources) {
    const auto address = own_address(source.listen);
    const auto [reason, note] = probes.try_listener(source);
    is_healthy = is_healthy && reason.empty();
    if (format == Format::text)
      std::printf("%s %s: %s\n", source.name.c_str(), to_string(address).c_str(),
                  reason.empty() ? ("ok" + note).c_str() : reason.c_str());
    // Only a warning, because a pod may not reach its own public address.
    const auto warning = reason.empty() ? warnings[all.size()] : "";
    std::fflush(stdout);
    if (format == Format::text && !warning.empty()) complain(fmt::format("warning: {}: {}", source.name, warning));
    all.push_back({{"source", source.name},
                   {"address", to_string(address)},
                   {"ok", reason.empty()},
                   {"reason", reason},
                   {"warning", warning}});
  }
  // Merges and mirrors have no listener to ask.
  if (config->sources.empty() && !config->admin) {
    complain("nothing was checked: without a listener, `health` needs `admin.listen`");
  } else if (config->sources.empty()) {
    const auto address = own_address(config->admin->listen);
    const auto reason = probes.ask_readiness();
    is_healthy = reason.empty();
    if (format == Format::text)
      std::printf("admin %s: %s\n", to_string(address).c_str(), is_healthy ? "ok" : reason.c_str());
    all.push_back(
        {{"source", ""}, {"address", to_string(address)}, {"ok", is_healthy}, {"reason", reason}, {"warning", ""}});
  }
  if (format == Format::json) std::printf("%s\n", boost::json::serialize(all).c_str());
  return is_healthy ? exit_done : exit_failed;
}

}  // namespace proxy
