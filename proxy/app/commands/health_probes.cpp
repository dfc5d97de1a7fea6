#include "proxy/app/commands/health_probes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/json/parse.hpp>

#include "config/server_names.hpp"
#include "proxy/app/commands/running_instance.hpp"
#include "proxy/kafka/clusters/broker_connection.hpp"
#include "proxy/kafka/net/client_hello.hpp"
#include "proxy/kafka/net/connect.hpp"
#include "proxy/kafka/net/run.hpp"
#include "proxy/kafka/net/tls.hpp"
#include "proxy/relay/preflight/forwarding_checks.hpp"

namespace proxy {
namespace {

constexpr const char* see_the_log = "; the log of `mirrorpid serve` says why";

// A name that the listener serves, or empty if it needs none.
std::string served_name(const config::Source& source) {
  return source.tls && !source.tls->server_names.empty() ? config::example_name(source.tls->server_names.front()) : "";
}

// Whether the running proxy forwards its clients to the cluster that has these nodes.
bool forwards_to(const config::Admin& admin, const ClusterMap::Nodes& nodes) {
  const auto response = ask_admin(admin, "/api/v1/status");
  if (!response) return false;
  ErrorCode ignored;
  const auto status = boost::json::parse(response->body, ignored);
  const auto* first = status.find_pointer("/destination_nodes/0/address", ignored);
  return first != nullptr && first->is_string() &&
         std::ranges::any_of(nodes, [&](const auto& node) { return first->get_string() == to_string(node.second); });
}

// The kernel also accepts connections for a process that hangs, so this waits for the start of the listener's
// handshake. It ends there, because the proxy would log a handshake that goes on without a certificate.
asio::awaitable<std::string> begin_handshake(config::HostPort address, std::string hello,
                                             std::chrono::milliseconds timeout) {
  using asio::experimental::awaitable_operators::operator||;
  asio::steady_timer deadline(co_await asio::this_coro::executor, timeout);
  const TlsPeer no_peer;
  const auto stream = co_await connect(address, nullptr, no_peer, timeout, hello);
  if (!stream) co_return stream.error().reason;
  const auto first = co_await ((*stream)->wait_readable() || deadline.async_wait(no_throw));
  if (first.index() != 0) co_return fmt::format("no response within {} ms", timeout.count());
  std::array<std::byte, 1> record_type{};
  (*stream)->peek(record_type);
  if (record_type[0] == std::byte{SSL3_RT_HANDSHAKE}) co_return "";
  co_return std::string("the listener refuses a TLS handshake") + see_the_log;
}

}  // namespace

HealthProbes::Outcome HealthProbes::try_listener(const config::Source& source) {
  if (source.tls && !source.tls->client_ca_file.empty())
    return {ask_around(source), " (clients need a certificate, so the brokers were asked directly)"};
  const bool has_passwords = source.identify && !source.identify->passwords.empty();
  return {ask_through(source), has_passwords ? " (no user's login was tried)" : ""};
}

std::string HealthProbes::ask_readiness() const {
  if (!config_.admin) return "";
  const auto response = ask_admin(*config_.admin, "/readyz");
  if (!response) return response.error().reason;
  return response->status == 200 ? "" : "not ready; /readyz says why";
}

std::string HealthProbes::ask_through(const config::Source& source) const {
  const auto tls = source.tls ? make_unverified_tls() : nullptr;
  ClientOptions options{"mirrorpid-health", timeout_, tls.get()};
  auto address = own_address(source.listen);
  if (auto name = served_name(source); !name.empty()) options.ip_address = std::exchange(address.host, std::move(name));
  asio::io_context io;
  const auto opened = run(io, BrokerConnection::open(address, options));
  if (opened) return "";
  return opened.error().reason + (opened.error().cause == FailureCause::closed || source.identify ? see_the_log : "");
}

// No request passes this listener without a client's certificate, so both halves of its way are tried by themselves.
// /readyz is not enough: it stays ready while the brokers are down, so that a balancer keeps its instances.
std::string HealthProbes::ask_around(const config::Source& source) {
  asio::io_context io;
  auto reason = run(io, begin_handshake(own_address(source.listen), write_client_hello(served_name(source)), timeout_));
  if (reason.empty()) reason = ask_readiness();
  if (!reason.empty()) return reason;

  ClusterMap::Nodes usable;
  for (const auto* cluster : config::clusters_of(config_)) {
    if (auto nodes = try_cluster(*cluster, source))
      usable = std::move(*nodes);
    else
      reason = fmt::format("{} cannot serve its clients: {}",
                           cluster == &config_.destination ? "the destination" : "switch.peer", nodes.error().reason);
  }
  if (reason.empty() || usable.empty()) return reason;
  // One cluster of a switch has failed, which does not matter if it is the standby.
  if (!config_.admin) return reason + "; `health` needs `admin.listen` to tell whether that is the active cluster";
  return forwards_to(*config_.admin, usable) ? "" : reason;
}

Result<ClusterMap::Nodes> HealthProbes::try_cluster(const config::Destination& cluster, const config::Source& source) {
  if (!source.identify) {  // whose users have their own settings
    const auto [tried, is_new] =
        forwarding_.try_emplace({&cluster, source.destination_certificate.value_or(config::Certificate()).cert_file});
    if (is_new) {
      EventLoop loop;
      tried->second = loop.run(probe_bootstrap_servers(loop, cluster, source, timeout_));
    }
    if (!tried->second) return tried->second.error();
  }
  const auto [nodes, is_new] = nodes_.try_emplace(&cluster);
  ClusterMap map(cluster);
  if (is_new) {
    nodes->second = ClusterWatcher::ask_once(cluster, timeout_);
    if (auto conflict = map.pin().problem(); !nodes->second && !conflict.empty())
      nodes->second = Failure{std::move(conflict)};
  }
  if (!nodes->second) return nodes->second;
  map.update(*nodes->second);
  if (auto problem = map.port_problem(source); !problem.empty()) return Failure{std::move(problem)};
  return nodes->second;
}

}  // namespace proxy
