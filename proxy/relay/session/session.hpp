#pragma once
#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "proxy/kafka/net/outbox.hpp"
#include "proxy/kafka/net/proxy_header.hpp"
#include "proxy/kafka/net/stream.hpp"
#include "proxy/relay/filters/in_flight.hpp"
#include "proxy/relay/filters/pipeline.hpp"
#include "proxy/relay/filters/switch/held_produces.hpp"
#include "proxy/relay/filters/switch/stall_watch.hpp"
#include "proxy/relay/session/context.hpp"
#include "proxy/relay/session/dial.hpp"
#include "proxy/relay/session/session_user.hpp"
#include "proxy/relay/session/undecided.hpp"

namespace proxy {

namespace identity {
class Greeting;
}

// One client connection and the broker connection that serves it.
//
// It lives in the coroutine that runs it, and so do both directions: nothing of a session outlives run(), and nothing
// of it is shared with another thread. Each direction takes one turn after another: wait until a side is readable, read
// into the thread's buffer, let the filter decide and patch, write at once. Bytes that would block are kept, and while
// some are kept nothing more is read: that is all the backpressure there is.
class Session final : private TrafficObserver {
 public:
  Session(tcp::socket client, const tcp::endpoint& from, Admission::Place place, const ListenerContext& listener,
          ThreadContext& thread);
  ~Session() override;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Until one side ends or breaks the protocol.
  asio::awaitable<void> run();

  // Takes what the client has sent by now, to the end of the frame, waits for the answers, and ends.
  void drain();
  const std::string& source() const { return listener_.source.name; }
  bool has_reached_broker() const { return to_broker_.has_value(); }
  void check_deadlines(std::chrono::steady_clock::time_point now);

  // After the thread's route or gate has changed (gating.cpp).
  void follow_orders();
  // After the thread's users have changed (identifying.cpp).
  void follow_users();
  // Under Gate::holding: whether no request that could change the cluster is in flight. The connection is closed if
  // that would take until the switch ends, or without `has_patience`.
  bool become_quiet(bool has_patience);
  // Ends at once, to make room for others.
  void give_way();
  bool has_given_way() const { return has_given_way_; }
  // Bytes of the memory that connections share.
  std::size_t held() const;
  // Whether it has held some all the time since, which its peers have not taken.
  bool is_holding_since(std::chrono::steady_clock::time_point then) const;
  // To be called at each tick.
  bool delays_rebuilds(std::chrono::steady_clock::time_point now);

 private:
  using Clock = std::chrono::steady_clock;
  // From one to the next, never back.
  enum class Phase {
    opening,    // until a request has begun and its broker is connected
    relaying,   // both ways
    answering,  // no further request is taken: what is in flight is answered
    over,       // nothing goes either way
  };
  enum class ClientSide { open, ended /* it sends no more */, gone /* nor does it read */ };
  // What the client was handed and what it produces with: whoever does both is hardly a source's mirror.
  enum class ClientIds { others, marked, both };

  static constexpr std::chrono::seconds tls_timeout{10};
  static constexpr std::chrono::seconds first_head_timeout{10};  // clients say something at once
  static constexpr std::chrono::seconds first_answer_timeout{10};
  static constexpr std::chrono::minutes broker_pause_max{2};  // without reading; no client waits longer for an answer
  static constexpr std::chrono::seconds linger_timeout{2};
  static constexpr std::chrono::milliseconds reading_time{300};  // for a client, before a drain closes its connection
  static constexpr std::chrono::seconds rest_timeout{
      3};  // when stopping: for the next bytes of a request that has begun
  static constexpr std::chrono::milliseconds question_interval{100};

  asio::awaitable<bool> hear_balancer();
  asio::awaitable<bool> read_first_head();
  asio::awaitable<bool> read_more(bool outlasts_drain);
  asio::awaitable<bool> dial_broker();
  asio::awaitable<void> confirm_cluster();
  // The session borrows the broker's connection for requests of its own: that one, or a new login.
  bool can_borrow_broker() const;
  Task wait_for_broker();

  // With `identify` (identifying.cpp and logging_in.cpp).
  bool is_stranger() const { return user_ && user_->name.empty(); }
  bool asks_for_password() const {
    const auto& identify = listener_.source.config.identify;
    return identify && !identify->passwords.empty();
  }
  asio::awaitable<bool> identify_client();
  asio::awaitable<void> delay_refusal();
  asio::awaitable<bool> greet(identity::Greeting& greeting);
  asio::awaitable<bool> tell_versions(codec::RequestHead head);
  bool admit_user(const std::string& name);
  bool is_revoked() const;
  void log_refused_login(const std::string& reason);
  // Nothing: the session is to end, and its cause is noted.
  asio::awaitable<std::optional<Dialled>> dial_as_user();
  asio::awaitable<Result<>> begin_login(const Dialled& dialled, std::shared_ptr<BrokerLogin> login);
  asio::awaitable<Result<>> authenticate_user(BrokerConnection& broker, std::shared_ptr<BrokerLogin> login);
  std::int32_t node() const { return listener_.node_id.value_or(BrokerLogin::any_node); }
  bool note_failed_login(BrokerLogin& login, const Failure& failure, bool is_connected);
  asio::awaitable<void> renew_login();

  Task relay_requests();
  Task pump_requests();
  Task relay_responses();
  Task flush(Outbox& outbox, Stream& stream);
  Task wait_for_room();
  Task wait_for_gate();
  Task wait_for_lease();
  Task wait_for_memory();
  Task wait_for_buffered_request();
  asio::awaitable<void> linger();

  // The window has what was undecided and what has come.
  codec::Result<std::span<std::byte>> read(Stream& from, Undecided& undecided);
  bool is_over() const { return phase_ == Phase::over; }
  bool is_draining() const { return drain_end_.has_value(); }
  bool is_drained() const { return is_draining() && client_.position() >= *drain_end_; }
  bool is_answered() const {
    return phase_ >= Phase::answering && in_flight_.empty() && responses_.is_at_frame_boundary() &&
           to_client_.is_empty();
  }
  void advance(Phase phase) { phase_ = std::max(phase_, phase); }
  void end();
  void close(Cause cause);
  asio::awaitable<void> refuse_held_produces();
  // Closes the session if the lease has lapsed for too long, and returns whether it is over.
  bool close_without_lease();
  void tend_gate(Clock::time_point now);
  void end_stand_in(Clock::time_point now);
  // Of several deadlines the first counts.
  void set_deadline(std::chrono::milliseconds timeout) { deadline_ = std::min(deadline_, Clock::now() + timeout); }
  void clear_deadline() {
    if (!is_draining() && !is_stranger()) deadline_ = Clock::time_point::max();
  }
  void expect_first_answer();
  void look_at_movement(Clock::time_point now);
  bool is_abandoned(Clock::time_point now);
  bool is_rebuilding() const;
  bool is_idle(Clock::time_point now) const;
  void note_timeout(const ErrorCode& error);
  bool is_stuck_in_request(Clock::time_point now);
  // Asks the broker for the ids of topics that batches carry by name; between two requests.
  void ask_for_topic_ids();
  // Before a session ends early: if that loses a response of its drain, it says so, and the proxy's stop fails.
  // `are_responses_delivered`: those that have arrived have left, or still will.
  void note_cut_off(const char* reason, bool are_responses_delivered = true);
  void log_broker_end(const ErrorCode& error);
  // The first one counts.
  void note_cause(Cause cause) {
    if (cause_ == Cause::failure) cause_ = cause;
  }
  void note_turn();
  void note_pauses(Clock::time_point now);
  std::string peer() const;
  void log_unreachable(const config::HostPort& address, const Failure& failure);
  void log_refused_connection(const std::string& reason);
  void log_refused_request(const char* message);
  void log_fault(log::Limit& limit, const char* message, const Fault& fault);

  bool has_client_left() const override { return client_.has_peer_ended(); }
  void on_request(std::int16_t api_key) override;
  void on_answer(const PendingResponse& request) override;
  void on_batch(const BatchEvent& event) override;
  void on_defect(BatchDefect defect, const BatchPlace& place) override;
  void on_source_transaction() override { counters_.batches_transactional.add(); }
  void on_rebuilt_batch() override { counters_.batches_rebuilt.add(); }
  void on_empty_batch() override { counters_.batches_empty.add(); }
  void on_null_records() override;
  void on_state_topic_protected() override;
  void on_refusal_ignored(const BatchPlace& place) override;
  void on_produce_error(const codec::ProduceError& error) override;
  void on_response(std::uint64_t exchanged) override;
  void on_rebootstrap_required() override;
  void on_node_left_out(std::int32_t node_id) override;
  void on_id(IdEvent event, mapping::ProducerId pid) override;
  void warn_of_unmarked_id(const BatchEvent& event);
  void note_shared_id(const BatchEvent& event);
  void note_kept_back(const BatchEvent& event);

  const ListenerContext& listener_;
  ThreadContext& thread_;
  Counters& counters_;
  Stream client_;
  std::unique_ptr<Stream> broker_;
  Ends ends_;  // as the client sees them: a balancer may be in between
  Admission::Place admitted_;
  config::HostPort broker_address_;
  std::unique_ptr<HeldProduces> held_produces_;  // once a switch has ended the session at a Produce request
  std::unique_ptr<SessionUser> user_;            // only with `identify`

  InFlight in_flight_;
  std::optional<Collisions> collisions_;
  std::shared_ptr<const Route> route_;
  Pipeline pipeline_;
  RequestStream& requests_ = pipeline_.requests;
  ResponseStream& responses_ = pipeline_.responses;
  StallWatch stall_watch_;
  std::optional<Outbox> to_broker_;
  Outbox to_client_;
  Undecided from_client_;
  Undecided from_broker_;
  asio::steady_timer room_;  // cancelled when a direction has ended, or has made the room that the other waits for
  bool awaits_room_ = false;
  bool awaits_memory_ = false;
  Cause cause_ = Cause::failure;

  Phase phase_ = Phase::opening;
  ClientSide client_side_ = ClientSide::open;
  ClientIds client_ids_ = ClientIds::others;
  bool is_stand_in_ = false;         // see Dialled
  bool is_broker_borrowed_ = false;  // its responses are not the client's meanwhile
  bool has_broker_spoken_ = false;
  bool has_given_way_ = false;
  bool has_timed_out_ = false;
  std::optional<std::uint64_t> drain_end_;  // draining: the client's position() behind what lay in its socket then
  Clock::time_point next_question_ = Clock::time_point::min();
  Clock::time_point deadline_ = Clock::time_point::max();
  std::uint64_t moved_ = 0;  // bytes, both ways, when that was looked at last
  Clock::time_point moved_at_ = Clock::time_point::max();
  Clock::time_point waiting_since_ = Clock::time_point::max();  // for a peer, without a byte
  std::uint64_t emptied_ = 0;
  Clock::time_point holding_since_ = Clock::time_point::max();
  Clock::time_point delaying_since_ = Clock::time_point::max();
  std::uint64_t delaying_at_ = 0;  // the client's position() then
  Clock::time_point first_answer_deadline_ = Clock::time_point::max();
  std::uint64_t heard_ = 0;  // the client's position() when a draining session looked at it last
  Clock::time_point heard_at_ = Clock::time_point::max();
  Clock::time_point responded_at_ = Clock::time_point::min();
  SessionQueue::Place place_;
};

}  // namespace proxy
