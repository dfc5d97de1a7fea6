#include "proxy/relay/session/opening.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <utility>

#include "codec/api_names.hpp"
#include "codec/listener_query.hpp"
#include "proxy/relay/session/logging_in.hpp"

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

asio::awaitable<bool> Opening::admit_client() {
  bool is_admitted = co_await hear_balancer();
  if (is_admitted && state_.listener.source.tls) is_admitted = co_await accept_tls();
  if (is_admitted) is_admitted = co_await read_first_head();
  if (is_admitted && state_.user) is_admitted = co_await identify_client();
  co_return is_admitted;
}

// A balancer says whose connection it is before anything else, TLS included.
asio::awaitable<bool> Opening::hear_balancer() {
  if (!is_balancer(state_.listener.source, state_.ends.client)) co_return true;
  life_.set_deadline(first_head_timeout);
  ProxyHeaderReader header;
  std::array<std::byte, 256> bytes;
  while (!header.is_complete()) {
    const auto seen = client_.peek(bytes);
    if (seen.error == asio::error::would_block) {
      if (life_.is_draining()) co_return false;
      co_await client_.wait_readable();
      if (life_.is_over()) co_return false;
      continue;
    }
    if (seen.error) {
      life_.note_cause(Cause::client);
      state_.client_side = ClientSide::ended;
      co_return false;
    }
    client_.read(std::span(bytes).first(header.take(std::span(bytes).first(seen.size))));
    if (header.fault().empty()) continue;
    state_.note_refused_request("connection closed: the balancer does not say whose it is", {header.fault()});
    co_return false;
  }
  clear_deadline();
  // Who speaks for himself, or for he does not know whom, is judged as himself.
  if (header.ends()) state_.ends = *header.ends();
  const auto admitted = thread_.server.admission.admit_client(state_.admitted, address_of(state_.ends.client));
  if (!admitted) note_refused_connection(admitted.error().reason);
  co_return admitted.has_value();
}

void Opening::note_refused_connection(const std::string& reason) {
  state_.counters.connections_refused.add();
  life_.note_cause(Cause::refused);
  thread_.denials.write(log::Level::warn, connection_refused,
                        {{"source", state_.source()}, {"peer", state_.peer()}, {"reason", reason}});
}

asio::awaitable<bool> Opening::accept_tls() {
  life_.set_deadline(tls_timeout);
  if (!life_.is_draining()) co_await client_.wait_readable();  // who says nothing takes nobody's turn
  asio::steady_timer pause(client_.socket().get_executor());
  while (thread_.handshakes_left <= 0 && !life_.is_over() && !life_.is_draining()) {
    pause.expires_after(std::chrono::milliseconds(100));
    co_await pause.async_wait(no_throw);
  }
  if (!life_.is_over() && client_.has_peer_ended()) life_.note_cause(Cause::client);
  // A drain owes nothing to a client without a handshake, which cannot have sent a request.
  if (life_.is_over() || life_.is_draining() || client_.has_peer_ended()) co_return false;
  --thread_.handshakes_left;
  if (const auto error = co_await client_.handshake(*state_.listener.source.tls, true, "")) {
    life_.note_cause(error == asio::error::eof ? Cause::client : Cause::tls);
    // One that looks whether the port is open is no news.
    if (error != asio::error::eof)
      thread_.client_faults.write(log::Level::warn, "TLS handshake failed",
                                  {{"source", state_.source()},
                                   {"peer", state_.peer()},
                                   {"reason", client_.tls_error().empty() ? error.message() : client_.tls_error()}});
    state_.client_side = ClientSide::ended;
    co_return false;
  }
  if (life_.is_drained(client_.position())) co_return false;  // the handshake has outlasted the start of a drain
  clear_deadline();
  co_return true;
}

// A port scan or a slow opener costs the cluster nothing: it is dialled for a frame that can be one.
asio::awaitable<bool> Opening::read_first_head() {
  life_.set_deadline(first_head_timeout);
  // With passwords, the first request is not for the broker, and the greeting judges it.
  if (asks_for_password()) co_return true;
  while (from_client_.size() < sizeof(codec::RequestHead)) {
    const bool has_read = co_await read_more(false);
    if (!has_read) co_return false;
    if (pipeline_.requests.check_first_head(from_client_.bytes()) == RequestStream::Status::fault) {
      state_.note_refused_request("connection closed: the client does not speak Kafka", pipeline_.requests.fault());
      co_return false;
    }
  }
  clear_deadline();
  if (!state_.is_stranger()) thread_.sessions.is_alive(state_.place);
  co_return !refuses_own_client(from_client_.bytes());
}

// The response lets the other side name the cause too. librdkafka asks in later versions, and would not understand it.
bool Opening::refuses_own_client(std::span<const std::byte> request) {
  if (!is_own_request(request)) return false;
  const auto head = codec::load<codec::RequestHead>(request);
  if (head.api_key == codec::api("ApiVersions") && head.api_version == 0)
    to_client_.add_copy(codec::listener_query::refusal_frame(head.correlation_id));
  life_.note_cause(Cause::client_fault);
  thread_.client_faults.write(
      log::Level::error,
      "connection closed: its client is a mirrorpid that looks for a broker. Give mirrors, the sources of merges and "
      "`destination` the brokers' addresses. If they have those, correct the brokers' advertised.listeners",
      {{"source", state_.source()}, {"peer", state_.peer()}});
  return true;
}

// Adds to `from_client_`. False: nothing more will come.
asio::awaitable<bool> Opening::read_more(bool outlasts_drain) {
  for (;;) {
    const auto window = state_.read(client_, from_client_);
    if (window) {
      from_client_.keep(*window, 0);
      co_return true;
    }
    if (window.error() != asio::error::would_block) {
      life_.note_cause(Cause::client);
      state_.client_side = ClientSide::ended;
      co_return false;
    }
    if (life_.is_draining() && !outlasts_drain) co_return false;
    co_await client_.wait_readable();
    if (life_.is_over()) co_return false;
  }
}

asio::awaitable<std::optional<Dialled>> Opening::dial_broker() {
  const auto& route = *state_.route;
  std::optional<Dialled> dialled;
  if (state_.user)
    dialled = co_await dial_as_user(state_, client_);
  else
    dialled = co_await dial(thread_.server, route, state_.listener, state_.ends,
                            route.upstream.tls[state_.listener.source.index].get());
  if (!dialled) co_return std::nullopt;
  if (!dialled->stream) {
    state_.note_unreachable(dialled->address, dialled->stream.error());
    co_return std::nullopt;
  }
  (*dialled->stream)->set_user_timeout(thread_.server.config.limits.tcp_user_timeout);
  state_.broker_address = dialled->address;
  log::debug("connected to a broker",
             {{"source", state_.source()}, {"peer", state_.peer()}, {"address", to_string(state_.broker_address)}});
  // A login may outlast the start of a drain, but the requests that came behind it are too late.
  if (asks_for_password() && life_.is_beyond_drain(client_.position()))
    from_client_.keep(from_client_.bytes(), from_client_.size());
  co_return dialled;
}

}  // namespace proxy
