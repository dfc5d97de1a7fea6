#include "proxy/relay/session/logging_in.hpp"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <random>

#include "codec/api_names.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

// The client has been told that its login succeeded, and waits for a response. Its request times out after 30 s.
constexpr auto login_patience = 20s;

std::chrono::milliseconds login_pause() {
  thread_local std::minstd_rand random(std::random_device{}());
  return std::chrono::milliseconds(50 + random() % 200);
}

// Brokers refuse a renewal within a second of the last one.
std::chrono::steady_clock::time_point renewal_time(std::chrono::steady_clock::time_point began_at,
                                                   std::chrono::milliseconds lifetime) {
  if (lifetime.count() <= 0) return std::chrono::steady_clock::time_point::max();
  const auto bounded = std::min<std::chrono::milliseconds>(lifetime, 24h * 365);
  return std::max(began_at + bounded * 7 / 10, std::chrono::steady_clock::now() + 1100ms);
}

bool offers_less(const BrokerConnection::Spoken& actual, const BrokerConnection::Spoken& told) {
  return std::ranges::any_of(actual, [&](const auto& entry) {
    const auto promise = told.find(entry.first);
    return promise != told.end() && entry.second.last < promise->second.last;
  });
}

// `is_connected`: the connection has outlived the failure, so the broker or the source of tokens has refused.
bool is_fault_of_login(const Failure& failure, bool is_connected) {
  return is_connected || is_authentication_failure(failure) || failure.cause == FailureCause::tls;
}

std::int32_t node_of(const SessionState& state) {
  return state.listener.node_id.value_or(BrokerLogin::any_node);
}

asio::awaitable<Result<>> authenticate_user(SessionState& state, BrokerConnection& broker,
                                            std::shared_ptr<BrokerLogin> login) {
  const auto began_at = Clock::now();
  const auto options = login->options();
  const auto lifetime = co_await log_in(broker, options);
  if (!lifetime) co_return lifetime.error();
  login->note_success(node_of(state));
  state.user->login = std::move(login);
  state.user->renew_at = renewal_time(began_at, *lifetime);
  co_return Result<>();
}

asio::awaitable<Result<>> begin_login(SessionState& state, const Dialled& dialled, std::shared_ptr<BrokerLogin> login) {
  BrokerConnection broker(**dialled.stream, dialled.address, login->options());
  const auto asked = co_await broker.ask_versions();
  if (!asked) co_return asked;
  // Bootstrap servers differ during a rolling upgrade, and another one may have told the client its versions.
  if ((!state.listener.node_id || dialled.is_stand_in) && offers_less(broker.spoken(), state.user->versions)) {
    state.thread.offers.forget();
    broker.close();
    co_return Failure{"this bootstrap server has older API versions than the one before"};
  }
  const auto done = co_await authenticate_user(state, broker, std::move(login));
  if (!done) co_return done;
  state.user->versions = broker.spoken();
  std::erase_if(state.user->versions, [](const auto& entry) {
    return entry.first != codec::api("SaslHandshake") && entry.first != codec::api("SaslAuthenticate");
  });
  co_return done;
}

// Returns whether another attempt is worth waiting for. For a broker that is down, the client has others to try.
bool note_failed_login(SessionState& state, BrokerLogin& login, const Failure& failure, bool is_connected) {
  if (!is_fault_of_login(failure, is_connected)) return false;
  state.counters.broker_logins_failed.add();
  if (is_login_rate_limit(failure.reason))
    state.route->upstream.pace.note_refusal(node_of(state), Clock::now());
  else
    login.note_failure(node_of(state), failure.reason, Clock::now());
  return true;
}

}  // namespace

// A refusal is never passed on, because several clients stop for good at SASL_AUTHENTICATION_FAILED.
asio::awaitable<std::optional<Dialled>> dial_as_user(SessionState& state, Stream& client) {
  asio::steady_timer pause(client.socket().get_executor());
  auto& upstream = state.route->upstream;
  for (const auto deadline = Clock::now() + login_patience; Clock::now() < deadline;) {
    const auto login = state.thread.users->login_of(upstream.config, state.user->name);
    if (login && login->may_attempt(node_of(state), Clock::now()) &&
        upstream.pace.admit(node_of(state), Clock::now())) {
      const auto options = login->options();
      auto dialled = co_await dial(state.thread.server, *state.route, state.listener, state.ends, options.tls);
      Result<> done = dialled.stream ? Result<>() : explain_tls_failure(dialled.stream.error(), options.tls_settings);
      if (done) done = co_await begin_login(state, dialled, login);
      if (done && state.life.is_over()) co_return std::nullopt;
      if (done) co_return dialled;
      if (!note_failed_login(state, *login, done.error(), dialled.stream && (*dialled.stream)->is_open()))
        co_return Dialled{dialled.address, done.error()};
    }
    pause.expires_after(login_pause());
    co_await pause.async_wait(no_throw);
    if (!state.life.is_over() && client.has_peer_ended()) state.life.note_cause(Cause::client);
    if (state.life.is_over() || state.life.is_draining() || client.has_peer_ended()) co_return std::nullopt;
  }
  state.life.note_cause(Cause::broker_login);
  state.thread.dial_failures.write(log::Level::warn, "connection closed: no login at the broker within 20 s",
                                   {{"source", state.source()}, {"peer", state.peer()}, {"user", state.user->name}});
  co_return std::nullopt;
}

// Brokers accept this even after the session has expired. They close the connection if it fails.
asio::awaitable<Result<>> renew_user_login(SessionState& state, Stream& broker, std::chrono::milliseconds timeout) {
  const auto login = state.thread.users->login_of(state.route->upstream.config, state.user->name);
  if (!login || !login->can_renew(*state.user->login) || !login->may_attempt(node_of(state), Clock::now()))
    co_return Failure{"the user's file has another mechanism or name now, or its login fails"};
  auto options = login->options();
  options.timeout = timeout;
  BrokerConnection connection(broker, state.broker_address, options, state.user->versions);
  const auto done = co_await authenticate_user(state, connection, login);
  if (!done && !state.life.is_over()) note_failed_login(state, *login, done.error(), broker.is_open());
  co_return done;
}

bool is_user_revoked(const SessionState& state) {
  const auto& cluster = state.route->upstream.config;
  const auto& users = *state.thread.users;
  const auto& user = *state.user;
  return users.is_revoked(state.listener.source.config, cluster, user.name, user.proof) ||
         (user.login && users.has_other_identity(cluster, user.name, *user.login));
}

}  // namespace proxy
