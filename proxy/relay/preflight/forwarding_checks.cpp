#include "proxy/relay/preflight/forwarding_checks.hpp"

#include "codec/messages.hpp"
#include "proxy/kafka/clusters/wire/channel.hpp"
#include "proxy/kafka/net/tls.hpp"
#include "proxy/relay/logins/user_reader.hpp"

namespace proxy {
namespace {

// Waits for a response, because with TLS 1.3 a broker rejects a client certificate only after the handshake.
Async<> probe_forwarding(EventLoop& loop, config::HostPort address, ClientOptions options) {
  static constexpr Call any_metadata{"Metadata", {0, 12}, &codec::metadata::response};
  const std::string any_cluster;
  kafka::Channel channel({loop, std::move(address), any_cluster}, std::move(options));
  co_await channel.ready(any_metadata);
}

// How a source's forwarded connections reach the brokers.
struct Forwarding {
  TlsContext context;  // of `options`
  ClientOptions options;
  std::string settings;  // as messages name them
};

// Forwarded connections use destination.tls alone, whereas client properties override it for the other checks.
Result<Forwarding> forwarding_of(const config::Destination& destination, const config::Source& source,
                                 std::chrono::milliseconds timeout) {
  Forwarding made{{}, {std::string(own_client_id), timeout}, "in plaintext, because destination.tls is not set"};
  const auto& tls = destination.tls;
  if (!tls) return made;
  auto context = make_destination_tls(*tls, source.destination_certificate.value_or(tls->certificate));
  if (!context) return context.error();
  made.context = std::move(*context);
  made.options.tls = made.context.get();
  made.options.tls_settings = {"destination.tls.ca_file", source.destination_certificate ? "destination_certificate"
                                                                                         : "destination.tls.cert_file"};
  made.options.server_name = tls->server_name;
  made.settings = "with destination.tls";
  if (source.destination_certificate) made.settings += " and the destination_certificate of source " + source.name;
  return made;
}

Async<> check_listener(EventLoop& loop, const config::Destination& destination, const config::Source& source,
                       const ClusterMap::Nodes& nodes, preflight::Report& report) {
  const auto forwarding = forwarding_of(destination, source, std::chrono::seconds(10));
  if (!forwarding)
    co_return report.add(preflight::found::cannot_forward, Severity::failure, {}, forwarding.error().reason);
  std::map<std::int32_t, Async<>> probes;
  for (const auto& [node, address] : nodes) probes[node] = probe_forwarding(loop, address, forwarding->options);
  for (auto& probe : probes) {
    try {
      co_await probe.second;
    } catch (const kafka::Error& error) {
      report.add(
          preflight::found::cannot_forward, Severity::problem, {},
          fmt::format("cannot forward clients to broker {} {}: {}", probe.first, forwarding->settings, error.what()));
    }
  }
}

}  // namespace

Async<> check_forwarding(EventLoop& loop, const config::Config& config, ClusterMap::Nodes nodes,
                         preflight::ProxyReport& report) {
  for (const auto node : report.unusable_brokers) nodes.erase(node);
  for (const auto& source : config.sources)
    std::erase_if(nodes, [&](const auto& node) { return config::is_listener(source, node.second); });
  bool is_default_checked = false;
  for (const auto& source : config.sources)
    if (!source.identify && (source.destination_certificate || !std::exchange(is_default_checked, true)))
      co_await check_listener(loop, config.destination, source, nodes, report);
}

Async<Result<>> probe_bootstrap_servers(EventLoop& loop, const config::Destination& destination,
                                        const config::Source& source, std::chrono::milliseconds timeout) {
  const auto forwarding = forwarding_of(destination, source, timeout);
  if (!forwarding) co_return forwarding.error();
  std::vector<Async<>> probes;
  probes.reserve(destination.bootstrap_servers.size());
  for (const auto& server : destination.bootstrap_servers)
    probes.push_back(probe_forwarding(loop, server, forwarding->options));
  std::string reason;
  for (auto& probe : probes) {
    try {
      co_await probe;
      co_return Result<>();
    } catch (const kafka::Error& error) {
      reason = error.what();
    }
  }
  co_return Failure{std::move(reason)};
}

Async<> check_logins(LoginTests& tests, const config::Config& config, const kafka::Metadata& metadata,
                     preflight::Report& report) {
  if (!config::identifies_clients(config)) co_return;
  LoginTests::Target target{&config.destination, metadata.cluster_id};
  for (const auto& broker : metadata.brokers) target.brokers.push_back(broker.second);
  const auto outcome = co_await tests.run(target, read_users(config), false, std::chrono::minutes(2));
  for (const auto& [user, failure] : outcome.failures)
    report.add(preflight::found::cannot_forward, Severity::problem, {},
               fmt::format("cannot log in for user {}: {}", user, failure));
  if (!outcome.untested.empty())
    report.add(preflight::found::unchecked, Severity::warning, {},
               "not tried within two minutes: the logins of " + list_of(outcome.untested));
}

}  // namespace proxy
