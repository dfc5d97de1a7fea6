// A session borrows its broker's connection for requests of its own, between two requests of its client.
#include "codec/api_names.hpp"
#include "proxy/relay/session/logging_in.hpp"
#include "proxy/relay/session/session.hpp"

namespace proxy {

// Where AddressCheck could not tell. The client has authenticated by now, or needs no login.
asio::awaitable<void> Session::confirm_cluster() {
  const auto& address = state_.broker_address;
  is_broker_borrowed_ = true;
  broker_->expect(0);
  BrokerConnection broker(*broker_, address, {"mirrorpid-check", broker_pause_max}, {{codec::api("Metadata"), {4, 4}}});
  const auto id = co_await broker.ask_cluster_id();
  is_broker_borrowed_ = false;
  auto& cluster = state_.route->upstream.nodes;
  const auto accepted = id ? cluster.pin().accept(to_string(address), id->value_or("")) : id.error();
  if (!accepted) cluster.bootstrap_failed(address);
  if (!accepted && !is_over()) {
    state_.note_unreachable(address, accepted.error());
    close(Cause::unreachable);
  }
  requests_.require_cluster_id(false);
  room_.cancel();
}

asio::awaitable<void> Session::renew_login() {
  is_broker_borrowed_ = true;
  broker_->expect(0);
  // A broker that throttles the user reads nothing meanwhile.
  const auto done = co_await renew_user_login(state_, *broker_, broker_pause_max);
  is_broker_borrowed_ = false;
  if (done) counters_.logins_renewed.add();
  if (!done && !is_over()) {
    thread_.dial_failures.write(
        log::Level::warn, "connection closed: its session at the broker cannot be renewed",
        {{"source", source()}, {"peer", state_.peer()}, {"user", state_.user->name}, {"reason", done.error().reason}});
    close(Cause::broker_login);
  }
  requests_.require_login(false);
  room_.cancel();
}

}  // namespace proxy
