#include <algorithm>
#include <array>
#include <utility>

#include "codec/api_names.hpp"
#include "proxy/relay/session/dial.hpp"
#include "proxy/relay/session/session.hpp"

// A session's way from an accepted socket to a connected broker.
namespace proxy {
namespace {

// By the client id behind the head; librdkafka sends both in one piece.
bool is_own_request(std::span<const std::byte> bytes) {
  constexpr auto begin = sizeof(codec::RequestHead);
  const auto id = std::as_bytes(std::span(own_client_id));
  if (bytes.size() < begin + sizeof(std::int16_t) + id.size()) return false;
  const std::int16_t size = codec::load<boost::endian::big_int16_t>(bytes.subspan(begin));
  return std::cmp_equal(size, id.size()) &&
         std::ranges::equal(bytes.subspan(begin + sizeof(std::int16_t), id.size()), id);
}

}  // namespace

// A balancer says whose connection it is before anything else, TLS included.
asio::awaitable<bool> Session::hear_balancer() {
  if (!is_balancer(listener_.source, ends_.client)) co_return true;
  set_deadline(first_head_timeout);
  ProxyHeaderReader header;
  std::array<std::byte, 256> bytes;
  while (!header.is_complete()) {
    const auto seen = client_.peek(bytes);
    if (seen.error == asio::error::would_block) {
      if (is_draining()) co_return false;
      co_await client_.wait_readable();
      if (is_over()) co_return false;
      continue;
    }
    if (seen.error) {
      note_cause(Cause::client);
      client_side_ = ClientSide::ended;
      co_return false;
    }
    client_.read(std::span(bytes).first(header.take(std::span(bytes).first(seen.size))));
    if (header.fault().empty()) continue;
    counters_.client_faults.add();
    note_cause(Cause::client_fault);
    log_fault(thread_.client_faults, "connection closed: the balancer does not say whose it is", {header.fault()});
    co_return false;
  }
  clear_deadline();
  // Who speaks for himself, or for he does not know whom, is judged as himself.
  if (header.ends()) ends_ = *header.ends();
  const auto admitted = thread_.server.admission.admit_client(admitted_, address_of(ends_.client));
  if (!admitted) log_refused_connection(admitted.error().reason);
  co_return admitted.has_value();
}

void Session::log_refused_connection(const std::string& reason) {
  counters_.connections_refused.add();
  note_cause(Cause::refused);
  thread_.denials.write(log::Level::warn, connection_refused,
                        {{"source", listener_.source.name}, {"peer", peer()}, {"reason", reason}});
}

// A port scan or a slow opener costs the cluster nothing: it is dialled for a frame that can be one.
asio::awaitable<bool> Session::read_first_head() {
  if (listener_.source.tls) {
    set_deadline(tls_timeout);
    if (!is_draining()) co_await client_.wait_readable();  // who says nothing takes nobody's turn
    asio::steady_timer pause(client_.socket().get_executor());
    while (thread_.handshakes_left <= 0 && !is_over() && !is_draining()) {
      pause.expires_after(std::chrono::milliseconds(100));
      co_await pause.async_wait(no_throw);
    }
    if (!is_over() && client_.has_peer_ended()) note_cause(Cause::client);
    // A drain owes nothing to a client without a handshake, which cannot have sent a request.
    if (is_over() || is_draining() || client_.has_peer_ended()) co_return false;
    --thread_.handshakes_left;
    if (const auto error = co_await client_.handshake(*listener_.source.tls, true, "")) {
      note_cause(error == asio::error::eof ? Cause::client : Cause::tls);
      // One that looks whether the port is open is no news.
      if (error != asio::error::eof)
        thread_.client_faults.write(log::Level::warn, "TLS handshake failed",
                                    {{"source", listener_.source.name},
                                     {"peer", peer()},
                                     {"reason", client_.tls_error().empty() ? error.message() : client_.tls_error()}});
      client_side_ = ClientSide::ended;
      co_return false;
    }
    if (is_drained()) co_return false;  // the handshake has outlasted the start of a drain
    clear_deadline();
  }
  set_deadline(first_head_timeout);
  // With passwords, the first request is not for the broker, and the greeting judges it.
  if (asks_for_password()) co_return true;
  while (from_client_.size() < sizeof(codec::RequestHead)) {
    const bool has_read = co_await read_more(false);
    if (!has_read) co_return false;
    if (requests_.check_first_head(from_client_.bytes()) == RequestStream::Status::fault) {
      log_refused_request("connection closed: the client does not speak Kafka");
      co_return false;
    }
  }
  clear_deadline();
  if (!is_stranger()) thread_.sessions.is_alive(place_);
  if (is_own_request(from_client_.bytes())) {
    note_cause(Cause::client_fault);
    thread_.client_faults.write(
        log::Level::error,
        "connection closed: it is mirrorpid's own, or another mirrorpid's. Correct the brokers' "
        "advertised.listeners or `bootstrap_servers`: they must lead to the cluster itself",
        {{"source", listener_.source.name}, {"peer", peer()}});
    co_return false;
  }
  co_return true;
}

// Adds to `from_client_`. False: nothing more will come.
asio::awaitable<bool> Session::read_more(bool outlasts_drain) {
  for (;;) {
    const auto window = read(client_, from_client_);
    if (window) {
      from_client_.keep(*window, 0);
      co_return true;
    }
    if (window.error() != asio::error::would_block) {
      note_cause(Cause::client);
      client_side_ = ClientSide::ended;
      co_return false;
    }
    if (is_draining() && !outlasts_drain) co_return false;
    co_await client_.wait_readable();
    if (is_over()) co_return false;
  }
}

void Session::log_unreachable(const config::HostPort& address, const Failure& failure) {
  counters_.dial_failures.add();
  note_cause(Cause::unreachable);
  thread_.dial_failures.write(log::Level::warn, "connection closed: the broker is unreachable",
                              {{"source", listener_.source.name},
                               {"node", listener_.node_id ? std::to_string(*listener_.node_id) : "bootstrap"},
                               {"address", address.host.empty() ? "" : to_string(address)},
                               {"peer", peer()},
                               {"reason", failure.reason}});
}

asio::awaitable<bool> Session::dial_broker() {
  std::optional<Dialled> reached;
  if (user_)
    reached = co_await dial_as_user();
  else
    reached =
        co_await dial(thread_.server, *route_, listener_, ends_, route_->upstream.tls[listener_.source.index].get());
  if (!reached) co_return false;
  auto& dialled = *reached;
  if (!dialled.stream) {
    log_unreachable(dialled.address, dialled.stream.error());
    co_return false;
  }
  broker_ = std::move(*dialled.stream);
  broker_->set_user_timeout(thread_.server.config.limits.tcp_user_timeout);
  broker_address_ = dialled.address;
  requests_.require_cluster_id(!dialled.is_confirmed);
  is_stand_in_ = dialled.is_stand_in;
  // franz-go drops this connection with its next metadata, and the member that it has joined would linger.
  if (is_stand_in_) requests_.refuse_joins();
  log::debug("connected to a broker",
             {{"source", listener_.source.name}, {"peer", peer()}, {"address", to_string(broker_address_)}});
  // A login may outlast the start of a drain, but the requests that came behind it are too late.
  if (asks_for_password() && is_draining() && client_.position() > *drain_end_)
    from_client_.keep(from_client_.bytes(), from_client_.size());
  to_broker_.emplace(*broker_);
  advance(Phase::relaying);
  co_return !is_over();
}

// Where AddressCheck could not tell. The client has authenticated by now, or needs no login.
asio::awaitable<void> Session::confirm_cluster() {
  is_broker_borrowed_ = true;
  broker_->expect(0);
  BrokerConnection broker(*broker_, broker_address_, {"mirrorpid-check", broker_pause_max},
                          {{codec::api("Metadata"), {4, 4}}});
  const auto id = co_await broker.ask_cluster_id();
  is_broker_borrowed_ = false;
  auto& cluster = route_->upstream.nodes;
  const auto accepted = id ? cluster.pin().accept(to_string(broker_address_), id->value_or("")) : id.error();
  if (!accepted) cluster.bootstrap_failed(broker_address_);
  if (!accepted && !is_over()) {
    log_unreachable(broker_address_, accepted.error());
    close(Cause::unreachable);
  }
  requests_.require_cluster_id(false);
  room_.cancel();
}

}  // namespace proxy
