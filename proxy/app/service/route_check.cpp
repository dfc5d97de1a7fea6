#include "proxy/app/service/route_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "codec/messages.hpp"
#include "proxy/kafka/clusters/wire/channel.hpp"

namespace proxy {
namespace {

// It waits for a response, because with TLS 1.3 a broker rejects a client certificate only after the handshake.
Async<std::string> check_broker(EventLoop& loop, std::string node, config::HostPort address, ClientOptions options,
                                std::set<std::string> mechanisms) {
  static constexpr Call handshake{"SaslHandshake", {1, 1}, &codec::sasl_handshake::response};
  const std::string any_cluster;
  kafka::Channel channel({loop, std::move(address), any_cluster}, std::move(options));
  try {
    co_await channel.ready(handshake);
    if (mechanisms.empty()) co_return "";
    const auto response = co_await channel.send(
        handshake, [&](codec::Writer& body, codec::Version) { body.string(*mechanisms.begin()); });
    for (const auto& offered : response->fields["Mechanisms"].elements)
      mechanisms.erase(std::string(offered.elements.front().text()));
  } catch (const kafka::Error& error) {
    co_return fmt::format("cannot forward clients to {}: {}. Check the network and its `tls`", node, error.what());
  }
  if (mechanisms.empty()) co_return "";
  co_return fmt::format("its clients authenticate with {}, which {} does not offer. Enable it there",
                        fmt::join(mechanisms, ", "), node);
}

}  // namespace

Async<std::vector<switching::RouteFault>> check_forwarding_to(EventLoop& loop, const Upstream& upstream,
                                                              switching::SiteRole role,
                                                              const std::deque<SourceContext>& sources,
                                                              std::map<std::int32_t, config::HostPort> brokers,
                                                              std::set<std::string> mechanisms) {
  std::vector<switching::RouteFault> faults;
  std::vector<std::pair<std::int32_t, Async<std::string>>> pending;
  bool has_usual_certificate = false, has_own_access = false;
  for (const auto& source : sources) {
    // With `identify`, LoginTests tries the users' settings.
    const bool identifies = source.config.identify.has_value();
    const bool is_new = source.config.destination_certificate ||
                        !std::exchange(identifies ? has_own_access : has_usual_certificate, true);
    ClientOptions options{std::string(own_client_id), std::chrono::seconds(5), upstream.tls[source.index].get()};
    if (identifies) options.tls = upstream.own_access->options({}).tls;
    if (upstream.config.tls) options.server_name = upstream.config.tls->server_name;
    for (const auto& [node, address] : brokers) {
      const auto name =
          fmt::format("node {} of the {}", node, role == switching::SiteRole::active ? "active cluster" : "standby");
      if (!advertised_address(source.config, node))
        faults.push_back({node, fmt::format("{} has no port. Widen `nodes` of source {}", name, source.name), true});
      if (is_new)
        pending.emplace_back(
            node, check_broker(loop, name, address, options, identifies ? std::set<std::string>() : mechanisms));
    }
  }
  for (auto& check : pending) {
    auto failure = co_await check.second;
    if (!failure.empty()) faults.push_back({check.first, std::move(failure)});
  }
  co_return faults;
}

}  // namespace proxy
