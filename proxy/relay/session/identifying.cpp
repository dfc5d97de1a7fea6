// How a session of a listener with `identify` learns its user. No broker connection exists before that.
#include <boost/asio/steady_timer.hpp>

#include "codec/api_names.hpp"
#include "codec/api_versions.hpp"
#include "codec/switch_apis.hpp"
#include "proxy/kafka/identity/greeting.hpp"
#include "proxy/relay/session/session.hpp"

namespace proxy {

asio::awaitable<bool> Session::identify_client() {
  const auto users = thread_.users;
  const auto* known = users->find(listener_.source.config);
  if (known == nullptr) note_cause(Cause::stop);  // a reload has changed the source
  if (known == nullptr) co_return false;
  if (asks_for_password()) {
    identity::Greeting greeting(known->rules.accounts, random_nonce());
    if (!co_await greet(greeting)) co_return false;
  } else {
    user_->proof.subject = client_.peer_subject();
    const auto name = known->rules.user_of(user_->proof.subject);
    if (name.empty()) {
      log_refused_login("no user has its certificate's subject " + user_->proof.subject);
      co_await delay_refusal();
    }
    if (name.empty() || !admit_user(name)) co_return false;
  }
  // A switch or a revocation may have come during the login.
  if (is_revoked()) co_await delay_refusal();
  follow_orders();
  follow_users();
  co_return !is_over();
}

// It slows guessing and clients that reconnect at once, and hides how far a check has got.
asio::awaitable<void> Session::delay_refusal() {
  asio::steady_timer delay(client_.socket().get_executor(), std::chrono::milliseconds(500));
  co_await delay.async_wait(no_throw);
}

asio::awaitable<bool> Session::greet(identity::Greeting& greeting) {
  using Kind = identity::Greeting::Step::Kind;
  while (!is_over()) {
    const auto window = from_client_.bytes();
    const auto step = greeting.take(window);
    if (step.kind == Kind::versions) pipeline_.note_api_versions(window);
    from_client_.keep(window, step.consumed);
    bool goes_on = true;
    switch (step.kind) {
      case Kind::more: goes_on = co_await read_more(greeting.has_begun_login()); break;
      case Kind::versions: goes_on = co_await tell_versions(step.head); break;
      case Kind::respond:
      case Kind::accept: break;
      case Kind::refuse: log_refused_login(step.reason); co_await delay_refusal();
    }
    if (!goes_on || is_over()) break;
    if (!step.response.empty()) to_client_.add_copy(step.response);
    while (!to_client_.is_empty() && !is_over()) {
      co_await client_.wait_writable();
      to_client_.retry();
    }
    if (step.kind == Kind::refuse) break;
    user_->proof.password = step.password;
    // A limit closes the connection only behind the response, or the client would take it for a wrong password.
    if (step.kind == Kind::accept) co_return !is_over() && admit_user(step.user);
  }
  co_return false;
}

// The broker's response takes the way of all others, which caps the versions and hides APIs.
asio::awaitable<bool> Session::tell_versions(codec::RequestHead head) {
  const auto& apis = route_->view ? codec::switch_apis : codec::proxy_apis;
  if (!apis.find(head.api_key)->served.contain(head.api_version)) {
    to_client_.add_copy(codec::unsupported_api_versions(head.correlation_id, apis));
    co_return true;
  }
  auto offer = co_await thread_.offers.get(thread_.server, *route_, listener_, ends_, head.api_version);
  if (!offer) log_unreachable({}, offer.error());
  if (!offer || is_over()) co_return false;
  user_->versions = std::move(offer->spoken);
  codec::overlay<codec::ResponseHead>(offer->frame).correlation_id = head.correlation_id;
  in_flight_.push({.correlation_id = head.correlation_id, .api_key = head.api_key, .version = head.api_version});
  counters_.note_request(head.api_key);
  const auto turn = responses_.take(offer->frame, to_client_);
  to_client_.end_turn();
  co_return turn.status != StreamStatus::fault;
}

// Only now does the connection count towards the limits, so strangers cannot use them up.
bool Session::admit_user(const std::string& name) {
  if (const auto counted = thread_.server.admission.count(admitted_); !counted) {
    log_refused_connection(counted.error().reason);
    return false;
  }
  user_->name = name;
  pipeline_.name_user(name);
  counters_.logins.add();
  clear_deadline();
  thread_.sessions.is_alive(place_);
  return true;
}

bool Session::is_revoked() const {
  const auto& cluster = route_->upstream.config;
  return thread_.users->is_revoked(listener_.source.config, cluster, user_->name, user_->proof) ||
         (user_->login && thread_.users->has_other_identity(cluster, user_->name, *user_->login));
}

void Session::follow_users() {
  if (!user_ || is_stranger() || is_over() || !is_revoked()) return;
  thread_.denials.write(
      log::Level::warn,
      "connection closed: its user is revoked, has no file under `logins`, or has another password or identity now",
      {{"source", source()}, {"peer", peer()}, {"user", user_->name}});
  close(Cause::revoked);
}

void Session::log_refused_login(const std::string& reason) {
  counters_.logins_refused.add();
  note_cause(Cause::login);
  thread_.logins.write(log::Level::warn, "login refused", {{"source", source()}, {"peer", peer()}, {"reason", reason}});
}

}  // namespace proxy
