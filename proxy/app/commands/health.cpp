#include <fmt/format.h>

#include <boost/asio/detached.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>

#include "config/server_names.hpp"
#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/base/output.hpp"
#include "proxy/kafka/clusters/auth/http.hpp"
#include "proxy/kafka/clusters/broker_connection.hpp"
#include "proxy/kafka/net/connect.hpp"
#include "proxy/kafka/net/run.hpp"
#include "proxy/kafka/net/tls.hpp"

namespace proxy {
namespace {

// Where the proxy can be reached from its own machine.
config::HostPort own_address(const config::HostPort& listen) {
  if (!config::is_wildcard(listen.host)) return listen;
  return {listen.host.find(':') == std::string::npos ? "127.0.0.1" : "::1", listen.port};
}

// Empty if the service is ready.
std::string ask_readiness(const config::HostPort& admin) {
  const auto response = auth::send_http(
      {.peer = "admin endpoint", .url = "http://" + to_string(admin) + "/readyz", .route = auth::HttpRoute::local});
  if (!response) return response.error().reason;
  return response->status == 200 ? "" : "not ready; /readyz says why";
}

struct AdvertisedAddress {
  config::HostPort address;
  std::string failure = {};
};

asio::awaitable<void> try_addresses(std::span<AdvertisedAddress> all, std::size_t& next,
                                    std::chrono::steady_clock::time_point deadline) {
  while (next < all.size()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) break;
    auto& one = all[next++];
    const auto connected = co_await connect(one.address, nullptr, "", left);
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
  const auto warnings = check_advertised(config->sources, timeout);
  for (const auto& source : config->sources) {
    const auto address = own_address(source.listen);
    std::string reason;
    std::string note;
    asio::io_context io;
    if (source.tls && !source.tls->client_ca_file.empty()) {
      // A client certificate would be needed to ask further.
      const auto connected = run(io, connect(address, nullptr, "", timeout));
      if (!connected) reason = connected.error().reason;
      if (connected && config->admin) reason = ask_readiness(own_address(config->admin->listen));
      note = " (connected; clients need a certificate, so nothing was asked)";
    } else {
      const auto tls = source.tls ? make_unverified_tls() : nullptr;
      ClientOptions options{"mirrorpid-health", timeout, tls.get()};
      if (source.tls && !source.tls->server_names.empty())
        options.server_name = config::example_name(source.tls->server_names.front());
      const auto opened = run(io, BrokerConnection::open(address, options));
      if (!opened) reason = opened.error().reason;
      if (!opened && (opened.error().cause == FailureCause::closed || source.identify))
        reason += "; the log of `mirrorpid serve` says why";
      if (source.identify && !source.identify->passwords.empty()) note = " (no user's login was tried)";
    }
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
    const auto reason = ask_readiness(address);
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
