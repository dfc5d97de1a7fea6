#include "proxy/relay/session/dial.hpp"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>

#include "proxy/kafka/net/connect.hpp"

namespace proxy {
namespace {

constexpr std::chrono::seconds node_wait_max{5};
constexpr std::chrono::milliseconds node_wait_step{100};

// Whether this is one of our own listeners. A broker whose advertised address leads back here would have each
// connection make another one, as long as there are descriptors.
bool leads_back(const ServerContext& server, Stream& stream) {
  ErrorCode error;
  const auto here = stream.socket().local_endpoint(error);
  const auto there = stream.socket().remote_endpoint(error);
  if (error || (here.address() != there.address() && !there.address().is_loopback())) return false;
  return std::ranges::any_of(server.listeners, [&](const tcp::endpoint& own) {
    return own.port() == there.port() && (own.address() == there.address() || own.address().is_unspecified());
  });
}

bool is_advertised(const ServerContext& server, const config::HostPort& address) {
  const auto names = server.advertised_names.find(address.port);
  const auto route = names != server.advertised_names.end() ? names->second.find(address.host) : std::nullopt;
  return (route && route->node_id) || server.advertised.contains(to_string(address));
}

asio::awaitable<Dialled> reach(const ServerContext& server, const Upstream& upstream, SSL_CTX* context,
                               config::HostPort address, std::string preface) {
  const Failure own{"this is a listener of mirrorpid's own: correct the brokers' advertised.listeners"};
  if (is_advertised(server, address)) co_return Dialled{address, own};
  const auto& tls = upstream.config.tls;
  TlsPeer peer;
  if (tls) peer.certificate_name = tls->server_name;
  const auto began_at = std::chrono::steady_clock::now();
  auto stream = co_await connect(address, context, peer, server.config.limits.connect_timeout, preface);
  if (!stream) co_return Dialled{address, stream.error()};
  if (leads_back(server, **stream)) co_return Dialled{address, own};
  ErrorCode error;
  const auto ip_address = (*stream)->socket().remote_endpoint(error).address().to_string();
  if (error) co_return Dialled{address, failure("cannot connect: {}", error.message())};
  // A second login takes seconds on a slow link, so the client does not wait for it there.
  using namespace std::chrono_literals;
  const bool is_slow = std::chrono::steady_clock::now() - began_at > 100ms;
  const auto patience = is_slow ? 750ms : 3000ms;
  const auto confirmed = co_await upstream.addresses->confirm(address, ip_address, patience);
  if (!confirmed) co_return Dialled{address, confirmed.error()};
  co_return Dialled{
      .address = address, .stream = std::move(stream), .is_confirmed = *confirmed == AddressCheck::Outcome::confirmed};
}

}  // namespace

asio::awaitable<Dialled> dial(const ServerContext& server, const Route& route, const ListenerContext& listener,
                              Ends client, SSL_CTX* tls) {
  const auto preface = proxy_header(listener.source.config.proxy_protocol.send, client);
  auto& cluster = route.upstream.nodes;
  const bool is_former_node = listener.node_id && route.term() > mapping::Term() && !cluster.find(*listener.node_id);
  if (is_former_node) cluster.request_refresh();
  if (!listener.node_id || is_former_node) {
    // A client would get an empty list of brokers, and a health check would pass.
    if (auto problem = cluster.port_problem(listener.source.config); !problem.empty())
      co_return Dialled{{}, Failure{std::move(problem)}};
    Dialled result{{}, Failure{"there is no bootstrap server"}};
    for (const auto& address : cluster.bootstrap_servers()) {
      result = co_await reach(server, route.upstream, tls, address, preface);
      result.is_stand_in = is_former_node;
      if (result.stream) break;
      cluster.bootstrap_failed(address);
    }
    co_return result;
  }

  auto address = cluster.find(*listener.node_id);
  asio::steady_timer timer(co_await asio::this_coro::executor);
  const auto give_up = std::chrono::steady_clock::now() + node_wait_max;
  while (!address && std::chrono::steady_clock::now() < give_up) {
    cluster.request_refresh();
    timer.expires_after(node_wait_step);
    co_await timer.async_wait(no_throw);
    address = cluster.find(*listener.node_id);
  }
  if (!address)
    co_return Dialled{{},
                      Failure{cluster.nodes().empty() ? "the destination's nodes are not known yet"
                                                      : "the destination has no such node"}};
  auto result = co_await reach(server, route.upstream, tls, *address, preface);
  if (!result.stream) cluster.request_refresh();
  co_return result;
}

}  // namespace proxy
