#pragma once
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "proxy/kafka/net/outbox.hpp"
#include "proxy/kafka/net/stream.hpp"
#include "proxy/relay/filters/in_flight.hpp"
#include "proxy/relay/filters/pipeline.hpp"
#include "proxy/relay/filters/switch/held_produces.hpp"
#include "proxy/relay/session/observer.hpp"
#include "proxy/relay/session/standstill.hpp"
#include "proxy/relay/session/state.hpp"
#include "proxy/relay/session/undecided.hpp"

namespace proxy {

// One client connection and the broker connection that serves it.
//
// It lives in the coroutine that runs it, and so do both directions: nothing of a session outlives run(), and nothing
// of it is shared with another thread. Each direction takes one turn after another: wait until a side is readable, read
// into the thread's buffer, let the filter decide and patch, write at once. Bytes that would block are kept, and while
// some are kept nothing more is read: that is all the backpressure there is.
//
// An Opening leads it to its broker, a SessionObserver counts its traffic, and they share a SessionState with it.
class Session final {
 public:
  Session(tcp::socket client, const tcp::endpoint& from, Admission::Place place, const ListenerContext& listener,
          ThreadContext& thread);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Until one side ends or breaks the protocol.
  asio::awaitable<void> run();

  // Takes what the client has sent by now, to the end of the frame, waits for the answers, and ends.
  void drain();
  const std::string& source() const { return state_.source(); }
  bool has_reached_broker() const { return to_broker_.has_value(); }
  void check_deadlines(std::chrono::steady_clock::time_point now);

  // After the thread's route or gate has changed (gating.cpp).
  void follow_orders();
  // After the thread's users have changed.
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
  using Phase = Lifecycle::Phase;

  static constexpr std::chrono::seconds first_answer_timeout{10};
  static constexpr std::chrono::minutes broker_pause_max{2};  // without reading; no client waits longer for an answer
  static constexpr std::chrono::seconds linger_timeout{2};
  static constexpr std::chrono::milliseconds reading_time{300};  // for a client, before a drain closes its connection
  static constexpr std::chrono::seconds rest_timeout{
      3};  // when stopping: for the next bytes of a request that has begun
  static constexpr std::chrono::milliseconds question_interval{100};

  StreamSetup stream_setup();
  // If it reaches a broker, the phase is `relaying` afterwards.
  asio::awaitable<void> open();

  // The session borrows the broker's connection for requests of its own (own_requests.cpp).
  bool can_borrow_broker() const;
  Task wait_for_broker();
  asio::awaitable<void> confirm_cluster();
  asio::awaitable<void> renew_login();

  Task relay_requests();
  Task pump_requests();
  Task relay_responses();
  Task flush(Outbox& outbox, Stream& stream);
  Task wait_for_room();
  Task drop_requests_if_gone();
  Task wait_for_gate();
  Task wait_for_lease();
  Task wait_for_memory();
  Task wait_for_buffered_request();
  asio::awaitable<void> linger();

  Phase phase() const { return state_.life.phase(); }
  bool is_over() const { return state_.life.is_over(); }
  bool is_draining() const { return state_.life.is_draining(); }
  bool is_drained() const { return is_draining() && state_.life.is_drained(client_.position()); }
  bool is_answered() const {
    return phase() >= Phase::answering && in_flight_.empty() && responses_.is_at_frame_boundary() &&
           to_client_.is_empty();
  }
  void advance(Phase phase) { state_.life.advance(phase); }
  void set_deadline(Clock::duration timeout) { state_.life.set_deadline(timeout); }
  void note_cause(Cause cause) { state_.life.note_cause(cause); }
  void end();
  void close(Cause cause);
  asio::awaitable<void> refuse_held_produces();
  // Closes the session if the lease has lapsed for too long, and returns whether it is over.
  bool close_without_lease();
  void tend_gate(Clock::time_point now);
  void end_stand_in(Clock::time_point now);
  void expect_first_answer();
  void look_at_movement(Clock::time_point now);
  bool is_abandoned(Clock::time_point now);
  bool is_rebuilding() const;
  bool is_idle(Clock::time_point now) const;
  bool is_stuck_in_request(Clock::time_point now);
  // Asks the broker for the ids of topics that batches carry by name; between two requests.
  void ask_for_topic_ids();
  // Before a session ends early: if that loses a response of its drain, it says so, and the proxy's stop fails.
  // `are_responses_delivered`: those that have arrived have left, or still will.
  void note_cut_off(const char* reason, bool are_responses_delivered = true);
  void log_broker_end(const ErrorCode& error);
  void note_turn();
  void note_pauses(Clock::time_point now);

  ThreadContext& thread_;
  Counters& counters_;
  Stream client_;
  std::unique_ptr<Stream> broker_;
  SessionState state_;

  InFlight in_flight_;
  std::optional<Collisions> collisions_;
  SessionObserver observer_;
  Pipeline pipeline_;
  RequestStream& requests_ = pipeline_.requests;
  ResponseStream& responses_ = pipeline_.responses;
  std::unique_ptr<HeldProduces> held_produces_;  // once a switch has ended the session at a Produce request
  std::optional<Outbox> to_broker_;
  Outbox to_client_;
  Undecided from_client_;
  Undecided from_broker_;
  asio::steady_timer room_;  // cancelled when a direction has ended, or has made the room that the other waits for
  bool awaits_room_ = false;
  bool awaits_memory_ = false;

  bool is_stand_in_ = false;         // see Dialled
  bool is_broker_borrowed_ = false;  // its responses are not the client's meanwhile
  bool has_broker_spoken_ = false;
  bool has_given_way_ = false;
  Clock::time_point next_question_ = Clock::time_point::min();
  Clock::time_point first_answer_deadline_ = Clock::time_point::max();

  Standstill traffic_;           // the bytes that either peer has taken
  Standstill awaited_peer_;      // the same, while the session waits for a peer
  Standstill held_memory_;       // the peers' taking all that was kept for them, while the session holds memory
  Standstill buffered_request_;  // the client's bytes, while others wait for the memory of its request
  Standstill last_request_;      // the same, while a drain waits for the rest of a request
};

}  // namespace proxy
