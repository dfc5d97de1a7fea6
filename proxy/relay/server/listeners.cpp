#include "proxy/relay/server/listeners.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <future>
#include <ranges>
#include <set>

#include "proxy/base/descriptor_limit.hpp"
#include "proxy/kafka/net/proxy_header.hpp"
#include "proxy/kafka/net/stream.hpp"

namespace proxy {
namespace {

constexpr std::size_t overbooked_max = 16;  // connections that are served while others are closed for them

// How many descriptors are left for connections. The listeners may take half of what there is, and some are kept for
// the admin endpoint, the program's own connections and files.
Result<std::size_t> descriptors_for_connections(std::size_t listeners) {
  const auto limit = raise_descriptor_limit();
  constexpr std::size_t others = 128 + 2 * overbooked_max;
  if (2 * listeners + others <= limit) return limit - listeners - others;
  return failure(
      "{} listeners need a descriptor limit of at least {}, and the hard limit is {}: raise it (ulimit -Hn), or "
      "lower `nodes.count`",
      listeners, 2 * listeners + others, limit);
}

}  // namespace

Listeners::Listeners(const ServerContext& server, const std::deque<SourceContext>& sources,
                     const std::vector<std::unique_ptr<Worker>>& workers)
    : server_(server),
      sources_(sources),
      workers_(workers),
      router_([this](tcp::socket socket, const tcp::endpoint& from, config::NameRoutes::Route route) {
        const auto& source = sources_.at(route.source);
        take(std::move(socket), from, {source, route.node_id, source.config.listen});
      }),
      counters_(server.config.sources.size()) {}

void Listeners::plan() {
  std::map<std::pair<std::string, std::uint16_t>, NameRouter::Port*> shared;
  for (const auto& source : sources_) {
    const auto& listen = source.config.listen;
    if (source.config.nodes.by_name) {
      auto*& port = shared[{config::canonical_host(listen.host), listen.port}];
      if (port == nullptr) {
        auto& added = listeners_.emplace_back(Listener{{source, std::nullopt, listen}, tcp::acceptor(io_)});
        port = &added.shared.emplace(NameRouter::Port{added.context, counters_[source.index]});
      }
      port->routes.add(source.index, source.config);
      continue;
    }
    listeners_.push_back({{source, std::nullopt, listen}, tcp::acceptor(io_)});
    for (const auto& node : node_listeners(source.config))
      listeners_.push_back({{source, node.node_id, node.bind}, tcp::acceptor(io_)});
  }
}

Result<> Listeners::bind(OpenListeners& open, std::size_t held_by_others) {
  listeners_.clear();
  plan();
  const auto left = descriptors_for_connections(listeners_.size());
  if (!left) {
    listeners_.clear();
    return left.error();
  }
  connections_max_ = *left / 2;  // each takes another one to its broker
  connections_max_ -= std::min(held_by_others, connections_max_ / 2);
  for (auto& listener : listeners_) {
    const auto& [source, node_id, address] = listener.context;
    auto acceptor = bind_to(io_, address, &open);
    if (!acceptor) {
      auto failed = failure("source '{}' cannot listen on {}{}: {}", source.name, to_string(address),
                            node_id ? fmt::format(" for node {}", *node_id) : "", acceptor.error().message());
      listeners_.clear();
      return failed;
    }
    listener.acceptor = std::move(*acceptor);
  }
  return {};
}

Result<> Listeners::listen() {
  for (auto& listener : listeners_) {
    ErrorCode error;
    std::ignore = listener.acceptor.listen(asio::socket_base::max_listen_connections, error);
    if (error) return failure("cannot listen on {}: {}", to_string(listener.context.bound), error.message());
  }
  return {};
}

Endpoints Listeners::endpoints() const {
  Endpoints all;
  for (const auto& listener : listeners_) all.push_back(listener.acceptor.local_endpoint());
  return all;
}

std::vector<int> Listeners::sockets() {
  std::vector<int> all;
  all.reserve(listeners_.size());
  for (auto& listener : listeners_) all.push_back(listener.acceptor.native_handle());
  return all;
}

std::size_t Listeners::connections() const {
  auto count = router_.waiting();
  for (const auto& worker : workers_) count += worker->sessions();
  return count;
}

void Listeners::run() {
  const auto until_stopped = asio::make_work_guard(io_);  // also where there are no listeners
  io_.run();
}

void Listeners::accept() {
  for (auto& listener : listeners_) asio::co_spawn(io_, accept(listener), asio::detached);
}

asio::awaitable<void> Listeners::accept(Listener& listener) {
  asio::steady_timer pause(io_);
  log::Limit failures, refusals;
  const auto is_full = [this] { return connections() >= connections_max_ + overbooked_max; };
  for (;;) {
    tcp::endpoint from;
    auto [error, socket] = co_await listener.acceptor.async_accept(from, no_throw);
    if (!error && has_unnamed() && is_full()) router_.make_room();
    // Threads make room for who comes, but not at once.
    if (!error && is_full()) {
      refusals.write(log::Level::error, "connection refused: as many are open as the descriptor limit allows",
                     {{"listener", to_string(listener.context.bound)}, {"open", std::to_string(connections_max_)}});
      continue;
    }
    // Whoever was accepted has perhaps sent something already, so it is served also when the proxy is stopping.
    if (!error) route(std::move(socket), from, listener);
    if (is_stopping_) break;
    if (!error) continue;
    failures.write(log::Level::error, "cannot accept connections",
                   {{"listener", to_string(listener.context.bound)}, {"reason", error.message()}});
    // Out of descriptors, mostly: trying again at once would only burn the core that could free some.
    pause.expires_after(std::chrono::milliseconds(100));
    co_await pause.async_wait(no_throw);
  }
}

// `from` is as accept() tells it: a socket that its peer has reset knows it no more, and may have brought a request.
void Listeners::route(tcp::socket socket, const tcp::endpoint& from, const Listener& listener) {
  if (listener.shared)
    router_.add(std::move(socket), from, *listener.shared);
  else
    take(std::move(socket), from, listener.context);
}

// The socket moves to the thread that will serve it: it leaves the acceptor's loop by its number.
void Listeners::take(tcp::socket socket, const tcp::endpoint& from, ListenerContext listener) {
  const auto& source = listener.source;
  auto place = server_.admission.admit(source.index);
  Result<> welcome = place ? Result<>() : Result<>(place.error());
  // A balancer says later whose connection it is.
  if (place && !is_balancer(source, from)) welcome = server_.admission.admit_client(*place, address_of(from));
  if (welcome)
    return workers_[next_worker_++ % workers_.size()]->serve(from, socket.release(), std::move(*place),
                                                             std::move(listener));
  counters_[source.index].connections_refused.add();
  counters_[source.index].disconnects[static_cast<std::size_t>(Cause::refused)].add();
  denials_.write(log::Level::warn, connection_refused,
                 {{"source", source.name}, {"peer", to_text(from)}, {"reason", welcome.error().reason}});
}

// Connections that the kernel has accepted already have sent what they have sent.
void Listeners::accept_rest(Listener& listener) {
  for (;;) {
    ErrorCode error;
    tcp::socket socket(io_);
    tcp::endpoint from;
    std::ignore = listener.acceptor.accept(socket, from, error);
    if (error == asio::error::interrupted || error == asio::error::connection_aborted) continue;
    if (error) break;
    route(std::move(socket), from, listener);
  }
  close(listener);
}

// By the acceptor alone it would stay in the loop's epoll set for as long as another server shares the socket.
void Listeners::close(Listener& listener) {
  ErrorCode error;
  const int socket = listener.acceptor.release(error);
  if (!error) ::close(socket);
}

void Listeners::close() {
  for (auto& listener : listeners_) close(listener);
}

// Also waits for the handlers that are due by then, such as those of connections that the loop has just accepted.
void Listeners::run_in_loop(const std::function<void()>& work) {
  std::promise<void> done;
  post([&] {
    work();
    post([&] { done.set_value(); });
  });
  done.get_future().wait();
}

void Listeners::stop_accepting(const Endpoints& shared) {
  if (is_stopping_) return;
  const auto served_elsewhere = std::ranges::to<std::set>(shared);
  run_in_loop([&] {
    is_stopping_ = true;
    for (auto& listener : listeners_) {
      ErrorCode error;
      if (served_elsewhere.contains(listener.acceptor.local_endpoint(error)))
        close(listener);
      else
        accept_rest(listener);
    }
  });
}

void Listeners::close_unnamed() {
  if (has_unnamed()) run_in_loop([this] { router_.close_all(); });
}

}  // namespace proxy
