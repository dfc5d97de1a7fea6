#include "proxy/relay/session/session.hpp"

#include <algorithm>
#include <boost/asio/deferred.hpp>
#include <boost/asio/post.hpp>
#include <utility>

#include "codec/api_names.hpp"
#include "codec/writer.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/relay/session/logging_in.hpp"
#include "proxy/relay/session/opening.hpp"

namespace proxy {
namespace {

Ends ends_of(const tcp::socket& socket, const tcp::endpoint& from) {
  ErrorCode ignored;  // of one that has gone again
  return {from, socket.local_endpoint(ignored)};
}

// Answered by brokers at once, whatever they are busy with.
bool is_quick(std::int16_t api_key) {
  return api_key == codec::api("Metadata") || api_key == codec::api("SaslHandshake") ||
         api_key == codec::api("ApiVersions");
}

std::optional<Collisions> make_collisions(const ServerContext& server, const SourceContext& source) {
  if (server.collisions == nullptr) return std::nullopt;
  return Collisions(*server.collisions, source.state_index);
}

}  // namespace

bool is_balancer(const SourceContext& source, const tcp::endpoint& from) {
  const auto address = address_of(from);
  return std::ranges::any_of(source.config.proxy_protocol.accept_from,
                             [&](const auto& network) { return network.contains(address); });
}

Session::Session(tcp::socket client, const tcp::endpoint& from, Admission::Place place, const ListenerContext& listener,
                 ThreadContext& thread)
    : thread_(thread),
      counters_(thread.counters[listener.source.index]),
      client_(std::move(client)),
      state_{.listener = listener,
             .thread = thread,
             .counters = counters_,
             .route = thread.route,
             .ends = ends_of(client_.socket(), from),
             .admitted = std::move(place),
             .user = listener.source.config.identify ? std::make_unique<SessionUser>() : nullptr},
      in_flight_(thread.server.config.limits.in_flight_max),
      collisions_(make_collisions(thread.server, listener.source)),
      observer_(state_, client_, in_flight_),
      pipeline_(stream_setup(), state_.route->view ? &*state_.route->view : nullptr, &thread.server.usage),
      to_client_(client_),
      room_(client_.socket().get_executor(), asio::steady_timer::time_point::max()) {
  counters_.connections.add();
  state_.place = state_.user ? thread_.sessions.add_stranger(*this) : thread_.sessions.add(*this);
}

StreamSetup Session::stream_setup() {
  const auto& source = state_.listener.source;
  return {.mapper = source.mapper,
          .advertise = source.advertise,
          .in_flight = in_flight_,
          .observer = observer_,
          .frame_size_max = thread_.server.config.limits.frame_size_max,
          .collisions = collisions_ ? &*collisions_ : nullptr,
          .denied_apis = source.denied_apis,
          .hidden_apis = source.hidden_apis,
          .source_cluster_id = source.config.cluster_id,
          .apis = state_.apis(),
          .gate = thread_.gate,
          .paused = &thread_.paused,
          .groups = &thread_.groups,
          .refuses_transactions = source.config.transactions == config::Transactions::refuse,
          .rebuilds_batches = source.config.batches == config::ListenerBatches::rebuild};
}

Session::~Session() {
  counters_.connections_closed.add();
  counters_.disconnects[static_cast<std::size_t>(state_.life.cause())].add();
  thread_.sessions.remove(state_.place);
}

asio::awaitable<void> Session::run() {
  if (thread_.is_draining || thread_.draining_sources.contains(source())) drain();
  client_.set_user_timeout(thread_.server.config.limits.tcp_user_timeout);
  if (!close_without_lease()) co_await open();
  if (phase() == Phase::relaying) {
    auto requests = relay_requests(), responses = relay_responses();
    requests.start();
    responses.start();
    while (!requests.is_done() || !responses.is_done()) {
      if (requests.has_failed() || responses.has_failed()) end();  // perhaps before anybody waited
      if (!can_borrow_broker())
        co_await room_.async_wait(asio::as_tuple(asio::deferred));
      else if (requests_.awaits_login())
        co_await renew_login();
      else
        co_await confirm_cluster();
    }
    requests.check();
    responses.check();
  }
  if (held_produces_) co_await refuse_held_produces();
  co_await linger();
  client_.close();
}

asio::awaitable<void> Session::open() {
  Opening opening(state_, client_, from_client_, to_client_, pipeline_);
  if (!co_await opening.admit_client()) co_return;
  // A switch or a change of the user's files may have come during either login.
  if (state_.user) follow_orders();
  follow_users();
  if (is_over()) co_return;
  auto dialled = co_await opening.dial_broker();
  follow_users();
  if (!dialled || is_over()) co_return;
  broker_ = std::move(*dialled->stream);
  to_broker_.emplace(*broker_);
  requests_.require_cluster_id(!dialled->is_confirmed);
  is_stand_in_ = dialled->is_stand_in;
  // franz-go drops this connection with its next metadata, and the member that it has joined would linger.
  if (is_stand_in_) requests_.refuse_joins();
  advance(Phase::relaying);
}

void Session::follow_users() {
  if (!state_.user || state_.is_stranger() || is_over() || !is_user_revoked(state_)) return;
  thread_.denials.write(
      log::Level::warn,
      "connection closed: its user is revoked, has no file under `logins`, or has another password or identity now",
      {{"source", source()}, {"peer", state_.peer()}, {"user", state_.user->name}});
  close(Cause::revoked);
}

Task Session::relay_requests() {
  const Finally tell_end([this] { room_.cancel(); });
  co_await pump_requests();
  advance(Phase::answering);
  requests_.forget_incomplete();
  set_deadline(thread_.server.config.limits.drain_timeout);
  co_await flush(*to_broker_, *broker_);
  // A gateway such as nginx ends the whole session when one side has closed, and would drop the responses that are due.
  if (broker_->is_open() && in_flight_.first_request() == nullptr) broker_->shutdown_send();
  // Nobody is left to read the answers of a client that has reset its connection.
  if (is_answered() || state_.client_side == ClientSide::gone) end();
}

Task Session::pump_requests() {
  if (!thread_.has_lease()) co_await wait_for_lease();
  auto window = from_client_.bytes();
  while (!is_over()) {
    if (state_.user && ready_at >= state_.user->renew_at) requests_.require_login(true);
    const auto turn = requests_.take(window, *to_broker_);
    if (requests_.may_interject()) ask_for_topic_ids();
    to_broker_->end_turn();
    counters_.request_bytes.add(turn.consumed);
    responses_.answer_local(to_client_);
    to_client_.end_turn();
    if (turn.consumed > 0)
      note_turn();
    else  // a rebuilt request may have left
      in_flight_.note_sent(Moment(Clock::now()), requests_.is_last_incomplete());
    if (turn.consumed > 0 && thread_.gate >= Gate::settling) room_.cancel();  // a withheld heartbeat has to leave
    from_client_.keep(window, turn.consumed);
    if (turn.status == RequestStream::Status::ended) co_return;
    if (turn.status == RequestStream::Status::fault) {
      state_.note_refused_request("connection closed: cannot parse a request", requests_.fault());
      co_return;
    }
    co_await flush(*to_broker_, *broker_);
    co_await flush(to_client_, client_);
    if (to_broker_->error()) note_cause(Cause::broker);
    if (is_over() || to_broker_->error()) co_return;
    expect_first_answer();
    if (turn.status == RequestStream::Status::full || turn.status == RequestStream::Status::busy) {
      const bool must_yield = !requests_.awaits_produce_response();  // the others have their turn in that wait
      if (turn.status == RequestStream::Status::full)
        co_await wait_for_room();
      else
        co_await wait_for_buffered_request();
      if (must_yield) co_await Operation([this](auto done) { asio::post(client_.socket().get_executor(), done); });
      if (!thread_.has_lease()) co_await wait_for_lease();
      if (is_over()) co_return;
      window = from_client_.bytes();
      continue;
    }
    if (is_drained()) requests_.end_after_frame();

    codec::Result<std::span<std::byte>> received = asio::error::make_error_code(asio::error::would_block);
    while (!received && received.error() == asio::error::would_block) {
      if (is_drained() && requests_.is_at_frame_boundary()) co_return;
      co_await client_.readable();
      // A buffered request has its memory already, and frees it when it is complete.
      if (MemoryBudget::shared().is_short() && requests_.buffered_produce() == nullptr) co_await wait_for_memory();
      if (!thread_.has_lease()) co_await wait_for_lease();
      if (is_over()) co_return;
      received = state_.read(client_, from_client_);
    }
    if (!received) {
      note_cause(Cause::client);
      state_.client_side = received.error() == asio::error::eof ? ClientSide::ended : ClientSide::gone;
      co_return;
    }
    thread_.sessions.is_alive(state_.place);
    window = *received;
  }
}

Task Session::relay_responses() {
  const Finally tell_end([this] { room_.cancel(); });
  for (bool is_withheld = false; !is_over();) {
    codec::Result<std::span<std::byte>> window = from_broker_.bytes();
    if (is_withheld) {
      co_await wait_for_gate();
      if (!thread_.has_lease()) co_await wait_for_lease();
    } else {
      broker_->expect(responses_.frame_left() - std::min<std::uint64_t>(responses_.frame_left(), from_broker_.size()));
      co_await broker_->readable();
      first_answer_deadline_ = Clock::time_point::max();
      // An answer that is read to its end, or answers what was kept for it, sets some free.
      const bool frees_some = responses_.held() > 0 || in_flight_.held() > 0;
      if (!frees_some && MemoryBudget::shared().is_short()) co_await wait_for_memory();
      if (!thread_.has_lease()) co_await wait_for_lease();
      if (is_broker_borrowed_) {
        co_await wait_for_broker();
        continue;
      }
      if (!is_over()) window = state_.read(*broker_, from_broker_);
    }
    if (is_over()) break;
    if (!window && window.error() == asio::error::would_block) continue;
    if (!window) {
      note_cause(Cause::broker);
      log_broker_end(window.error());
      note_cut_off("the broker or a gateway has closed it");
      break;
    }

    const auto turn = responses_.take(*window, to_client_);
    is_withheld = turn.status == StreamStatus::full;
    to_client_.end_turn();
    if (turn.consumed > 0) note_turn();
    counters_.response_bytes.add(turn.consumed);
    has_broker_spoken_ = true;
    thread_.sessions.is_alive(state_.place);
    from_broker_.keep(*window, turn.consumed);
    if (turn.status == RequestStream::Status::fault) {
      state_.note_refused_response(responses_.fault());
      note_cut_off("a response cannot be parsed");
      break;
    }
    if (awaits_room_ && !in_flight_.full()) room_.cancel();
    co_await flush(to_client_, client_);
    if (is_answered()) break;
  }
  if (!is_over()) set_deadline(thread_.server.config.limits.drain_timeout);
  co_await flush(to_client_, client_);
  end();
}

// All that a turn could write is written: the one look at the clock that it takes.
void Session::note_turn() {
  const auto now = Clock::now();
  counters_.proxy_latency.add(now - ready_at);
  in_flight_.note_sent(Moment(now), requests_.is_last_incomplete());
}

// A bootstrap server that takes connections and answers nothing must not be the first choice for ever.
void Session::expect_first_answer() {
  if (has_broker_spoken_ || state_.listener.node_id || first_answer_deadline_ != Clock::time_point::max()) return;
  if (in_flight_.empty() || !is_quick(in_flight_.front().api_key) || !requests_.is_at_frame_boundary()) return;
  first_answer_deadline_ = Clock::now() + first_answer_timeout;
}

void Session::log_broker_end(const ErrorCode& error) {
  if (in_flight_.empty() || phase() != Phase::relaying) return;
  if (in_flight_.front().is_token) {
    thread_.broker_faults.write(
        log::Level::warn, "login refused: the broker closed the connection instead of answering a SASL token",
        {{"source", source()}, {"broker", to_string(state_.broker_address)}, {"peer", state_.peer()}});
    return;
  }
  thread_.broker_faults.write(
      log::Level::warn, "the broker closed a connection with requests unanswered",
      {{"source", source()},
       {"broker", to_string(state_.broker_address)},
       {"peer", state_.peer()},
       {"unanswered", std::to_string(in_flight_.size())},
       {"reason", broker_->tls_error().empty() ? error.message() : broker_->tls_error()},
       {"hint", has_broker_spoken_ ? ""
                                   : "it has not said anything: is it a Kafka listener, and is `destination.tls` right "
                                     "for it?"}});
}

// Both directions may wait for the same side: each takes what goes when its turn comes.
Task Session::flush(Outbox& outbox, Stream& stream) {
  while (!outbox.is_empty() && !is_over()) {
    co_await stream.writable();
    if (is_over()) co_return;
    outbox.retry();
    state_.note_timeout(outbox.error());
  }
}

Task Session::wait_for_room() {
  const auto is_blocked = [this] {
    return in_flight_.full() || (requests_.awaits_state_topic() && in_flight_.has_own()) || requests_.is_held() ||
           requests_.awaits_session() || requests_.awaits_produce_response();
  };
  if (requests_.awaits_session()) room_.cancel();  // run() sends its requests
  const bool is_behind_produce = requests_.awaits_produce_response();
  const auto began_at = ready_at;
  awaits_room_ = true;
  while (is_blocked() && !is_over()) co_await Operation([this](auto done) { room_.async_wait(done); });
  awaits_room_ = false;
  // No client gives up on a quicker response, and asking the kernel would cost such a request 4 %.
  const bool may_have_left = ready_at - began_at >= std::chrono::milliseconds(1) || to_client_.error();
  if (is_behind_produce && may_have_left && !is_over() && client_.has_peer_ended()) co_await drop_requests_if_gone();
}

// A tool that has given up on its connection sends the waiting requests again. It differs from one that has closed only
// its sending side in how it takes the response that has just left: its kernel resets the connection.
Task Session::drop_requests_if_gone() {
  asio::steady_timer pause(client_.socket().get_executor());
  while (!is_over() && client_.awaits_acknowledgement()) {
    pause.expires_after(std::chrono::milliseconds(5));
    co_await Operation([&](auto done) { pause.async_wait(done); });
  }
  if (is_over() || !client_.is_reset()) co_return;
  requests_.drop_answered_produces();
  thread_.cut_offs.write(log::Level::warn, "a copying tool has gone: its waiting Produce requests are not forwarded",
                         {{"source", source()}, {"peer", state_.peer()}});
}

// The next request waits, so that the responses to the session follow all of the client's.
bool Session::can_borrow_broker() const {
  return requests_.awaits_session() && phase() == Phase::relaying && in_flight_.empty() &&
         responses_.is_at_frame_boundary() && from_broker_.size() == 0 && to_broker_->is_empty();
}

Task Session::wait_for_broker() {
  while (is_broker_borrowed_) co_await Operation([this](auto done) { room_.async_wait(done); });
}

// Those who hold what is needed do without it soon, or are closed: see Worker::free_memory().
Task Session::wait_for_memory() {
  asio::steady_timer pause(client_.socket().get_executor());
  awaits_memory_ = true;
  while (MemoryBudget::shared().is_short() && !is_over()) {
    pause.expires_after(std::chrono::milliseconds(100));
    co_await Operation([&](auto done) { pause.async_wait(done); });
  }
  awaits_memory_ = false;
}

// Salts and the queue for memory are shared with other threads, so a session polls. Near the queue's front it does so
// more often.
Task Session::wait_for_buffered_request() {
  if (const auto* salts = requests_.salt_wait()) {
    asio::steady_timer pause(client_.socket().get_executor(), salts->pause());
    co_await Operation([&](auto done) { pause.async_wait(done); });
    co_return;
  }
  const auto& request = *requests_.buffered_produce();
  if (request.state() != rebuild::BufferedProduce::State::awaiting_memory) co_return;
  const auto delay = std::chrono::milliseconds(std::min<std::size_t>(request.place_in_queue(), 100));
  asio::steady_timer pause(client_.socket().get_executor(), delay);
  awaits_memory_ = true;
  co_await Operation([&](auto done) { pause.async_wait(done); });
  awaits_memory_ = false;
  co_await wait_for_memory();
}

void Session::ask_for_topic_ids() {
  constexpr std::int16_t metadata = codec::api("Metadata"), version = 11;  // of brokers from 2.8 on
  if (!collisions_ || collisions_->questions().empty() || in_flight_.has_own()) return;
  const auto now = Clock::now();
  // A topic that does not exist is asked for as long as its batch comes again.
  if (now < next_question_ && !requests_.awaits_state_topic()) return;
  next_question_ = now + question_interval;
  const auto names = collisions_->take_questions();
  codec::Writer out(true);
  out.integer(metadata).integer(version).integer(own_correlation_id).classic_string(own_client_id).no_tags();
  out.array(names.size());
  for (const auto& name : names) out.raw(mapping::TopicId{}.bytes).string(name).no_tags();
  out.integer(std::int8_t{0}).integer(std::int8_t{0}).no_tags();  // create none, no authorized operations
  to_broker_->add_copy(out.frame());
  in_flight_.push({.correlation_id = own_correlation_id, .api_key = metadata, .version = version, .is_own = true});
}

// Closing with bytes unread makes the kernel reset the connection, and what the client has not read yet of our answers
// is lost to it. So the client is told that no more comes, and its own last bytes are thrown away.
asio::awaitable<void> Session::linger() {
  if (!client_.is_open()) co_return;
  advance(Phase::over);
  // A gateway such as nginx closes both directions at once. The client's next write then fails, and it drops responses
  // that it has not read. A client with acks=0 would lose what it writes during this pause.
  if (is_draining() && state_.client_side == ClientSide::open && !requests_.has_sent_unanswered() &&
      Clock::now() < observer_.responded_at() + reading_time) {
    asio::steady_timer pause(client_.socket().get_executor(), observer_.responded_at() + reading_time);
    co_await pause.async_wait(no_throw);
    if (!client_.is_open()) co_return;
  }
  client_.shutdown_send();
  if (state_.client_side != ClientSide::open) co_return;
  state_.life.clear_deadline();
  set_deadline(linger_timeout);  // which closes the client's side
  Undecided nothing;
  for (;;) {
    co_await client_.wait_readable();
    const auto received = state_.read(client_, nothing);
    if (!received && received.error() != asio::error::would_block) co_return;
  }
}

void Session::drain() {
  if (phase() >= Phase::answering || is_draining()) return;
  note_cause(Cause::stop);
  state_.life.begin_drain(client_.position() + client_.available());
  set_deadline(thread_.server.config.limits.drain_timeout);
  client_.interrupt();
}

void Session::end() {
  advance(Phase::over);
  room_.cancel();
  // Where the broker has read and answered everything, a reset spares this machine a port that is kept for a minute.
  const bool is_through = in_flight_.empty() && requests_.is_at_frame_boundary() && !requests_.has_sent_unanswered();
  if (broker_ && is_through && to_broker_->is_empty()) broker_->reset_on_close();
  if (broker_) broker_->close();
  client_.interrupt();
}

}  // namespace proxy
