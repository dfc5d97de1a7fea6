// How a session of a listener with `identify` learns its user. No broker connection exists before that.
#include <boost/asio/steady_timer.hpp>

#include "codec/api_names.hpp"
#include "codec/api_versions.hpp"
#include "proxy/kafka/identity/greeting.hpp"
#include "proxy/relay/session/logging_in.hpp"
#include "proxy/relay/session/opening.hpp"

namespace proxy {

asio::awaitable<bool> Opening::identify_client() {
  const auto users = thread_.users;
  const auto* known = users->find(state_.listener.source.config);
  if (known == nullptr) life_.note_cause(Cause::stop);  // a reload has changed the source
  if (known == nullptr) co_return false;
  if (asks_for_password()) {
    identity::Greeting greeting(known->rules.accounts, random_nonce());
    if (!co_await greet(greeting)) co_return false;
  } else {
    state_.user->proof.subject = client_.peer_subject();
    const auto name = known->rules.user_of(state_.user->proof.subject);
    if (name.empty()) {
      note_refused_login("no user has its certificate's subject " + state_.user->proof.subject);
      co_await delay_refusal();
    }
    if (name.empty() || !admit_user(name)) co_return false;
  }
  // A revocation may have come during the login. The session then closes the connection.
  if (is_user_revoked(state_)) co_await delay_refusal();
  co_return !life_.is_over();
}

// It slows guessing and clients that reconnect at once, and hides how far a check has got.
asio::awaitable<void> Opening::delay_refusal() {
  asio::steady_timer delay(client_.socket().get_executor(), std::chrono::milliseconds(500));
  co_await delay.async_wait(no_throw);
}

asio::awaitable<bool> Opening::greet(identity::Greeting& greeting) {
  using Kind = identity::Greeting::Step::Kind;
  while (!life_.is_over()) {
    const auto window = from_client_.bytes();
    const auto step = greeting.take(window);
    if (step.kind == Kind::versions && refuses_own_client(window)) break;
    if (step.kind == Kind::versions) pipeline_.note_api_versions(window);
    from_client_.keep(window, step.consumed);
    bool goes_on = true;
    switch (step.kind) {
      case Kind::more: goes_on = co_await read_more(greeting.has_begun_login()); break;
      case Kind::versions: goes_on = co_await tell_versions(step.head); break;
      case Kind::respond:
      case Kind::accept: break;
      case Kind::refuse: note_refused_login(step.reason); co_await delay_refusal();
    }
    if (!goes_on || life_.is_over()) break;
    if (!step.response.empty()) to_client_.add_copy(step.response);
    while (!to_client_.is_empty() && !life_.is_over()) {
      co_await client_.wait_writable();
      to_client_.retry();
    }
    if (step.kind == Kind::refuse) break;
    state_.user->proof.password = step.password;
    // A limit closes the connection only behind the response, or the client would take it for a wrong password.
    if (step.kind == Kind::accept) co_return !life_.is_over() && admit_user(step.user);
  }
  co_return false;
}

// The broker's response takes the way of all others, which caps the versions and hides APIs.
asio::awaitable<bool> Opening::tell_versions(codec::RequestHead head) {
  const auto& apis = state_.apis();
  if (!apis.find(head.api_key)->served.contain(head.api_version)) {
    to_client_.add_copy(codec::unsupported_api_versions(head.correlation_id, apis));
    co_return true;
  }
  auto offer =
      co_await thread_.offers.get(thread_.server, *state_.route, state_.listener, state_.ends, head.api_version);
  if (!offer) state_.note_unreachable({}, offer.error());
  if (!offer || life_.is_over()) co_return false;
  state_.user->versions = std::move(offer->spoken);
  codec::overlay<codec::ResponseHead>(offer->frame).correlation_id = head.correlation_id;
  state_.counters.note_request(head.api_key);
  const auto turn = pipeline_.take_own_response(head, offer->frame, to_client_);
  to_client_.end_turn();
  co_return turn.status != StreamStatus::fault;
}

// Only now does the connection count towards the limits, so strangers cannot use them up.
bool Opening::admit_user(const std::string& name) {
  if (const auto counted = thread_.server.admission.count(state_.admitted); !counted) {
    note_refused_connection(counted.error().reason);
    return false;
  }
  state_.user->name = name;
  pipeline_.name_user(name);
  state_.counters.logins.add();
  clear_deadline();
  thread_.sessions.is_alive(state_.place);
  return true;
}

void Opening::note_refused_login(const std::string& reason) {
  state_.counters.logins_refused.add();
  life_.note_cause(Cause::login);
  thread_.logins.write(log::Level::warn, "login refused",
                       {{"source", state_.source()}, {"peer", state_.peer()}, {"reason", reason}});
}

}  // namespace proxy
