#include <algorithm>

#include "proxy/relay/session/session.hpp"

// When a session is too slow, idle, forsaken, or in the way of others.
namespace proxy {

void Session::look_at_movement(Clock::time_point now) {
  if (!to_broker_) return;
  const auto moved = to_broker_->total() + to_client_.total();
  const bool is_waiting = !to_broker_->is_empty() || !to_client_.is_empty() || !in_flight_.empty() ||
                          is_broker_borrowed_ || is_rebuilding();
  traffic_.watch(moved, now);
  awaited_peer_.watch(moved, now, is_waiting);
  held_memory_.watch(to_broker_->emptied() + to_client_.emptied(), now, held() > 0);
}

// While one side is waited for, the other is not read, and so its end is not met: a client that has given up on a
// broker that hangs, a broker that has closed on a client that does not read. Then the kernel is asked.
bool Session::is_abandoned(Clock::time_point now) {
  if (!to_broker_ || phase() == Phase::over) return false;
  if (awaited_peer_.lasted(now) < thread_.server.config.limits.drain_timeout) return false;
  // The end of a client that is not read comes behind all that it had still to send, which may be more than the kernel
  // takes.
  const bool is_unread = !to_broker_->is_empty() || in_flight_.full() || requests_.awaits_produce_response();
  if (is_unread && awaited_peer_.lasted(now) >= broker_pause_max) return true;
  return client_.has_peer_ended() || broker_->has_peer_ended();
}

// Nobody waits for anything on it, but perhaps for the rest of a request.
bool Session::is_idle(Clock::time_point now) const {
  const bool is_awaited = awaited_peer_.lasted(now) > Clock::duration() && requests_.is_at_frame_boundary();
  return phase() == Phase::relaying && !is_awaited && traffic_.lasted(now) >= thread_.server.config.limits.idle_timeout;
}

// The client's request waits for the proxy, and not the other way round.
bool Session::is_rebuilding() const {
  const auto* request = requests_.buffered_produce();
  return request != nullptr && request->state() != rebuild::BufferedProduce::State::receiving;
}

// A client must not keep a request's memory from others by ceasing to send, or to read its responses.
bool Session::delays_rebuilds(Clock::time_point now) {
  constexpr std::chrono::seconds timeout{10};
  const auto progress_min = requests_.held() / 12 + 1;  // so that the whole request takes at most two minutes
  const bool delays = requests_.buffered_produce() != nullptr && (!is_rebuilding() || !to_client_.is_empty()) &&
                      rebuild::MemoryShare::is_anybody_waiting();
  buffered_request_.watch(client_.position(), now, delays && !has_given_way_, progress_min);
  return buffered_request_.lasted(now) >= timeout;
}

std::size_t Session::held() const {
  return to_client_.size() + (to_broker_ ? to_broker_->size() : 0) + requests_.held() + responses_.held() +
         in_flight_.held() + in_flight_.order.held() + from_client_.held() + from_broker_.held();
}

bool Session::is_holding_since(Clock::time_point then) const {
  return !has_given_way_ && held() > 0 && held_memory_.lasted(then) > Clock::duration();
}

// Who has begun a request and does not go on must not hold up the end of all.
bool Session::is_stuck_in_request(Clock::time_point now) {
  if (!is_draining() || requests_.is_at_frame_boundary()) return false;
  last_request_.watch(client_.position(), now, !is_rebuilding());
  return last_request_.lasted(now) >= rest_timeout;
}

void Session::note_cut_off(const char* reason, bool are_responses_delivered) {
  if (!is_draining() || !to_broker_) return;
  // The broker does not act on a request that it has not got whole.
  const auto unanswered =
      in_flight_.size() + (is_rebuilding() ? 1 : 0) - (requests_.is_last_incomplete() && !in_flight_.empty() ? 1 : 0);
  const bool is_through = unanswered == 0 && responses_.is_at_frame_boundary() && are_responses_delivered;
  // A client that has gone before its answers were there misses none.
  if (to_broker_->is_empty() && (is_through || client_.is_reset())) return;
  if (thread_.is_draining) thread_.was_cut_off = true;
  thread_.cut_offs.write(log::Level::error, std::string("connection closed with requests unanswered: ") + reason,
                         {{"source", source()}, {"peer", state_.peer()}, {"unanswered", std::to_string(unanswered)}});
}

void Session::give_way() {
  if (!is_over()) note_cut_off("others need its descriptor or its memory", to_client_.is_empty());
  has_given_way_ = true;
  counters_.connections_cut.add();
  note_cause(Cause::room);
  thread_.sessions.leave(state_.place);
  thread_.cut_offs.write(log::Level::warn, "connection closed to make room for others: idle longest, or holding memory",
                         {{"source", source()}, {"peer", state_.peer()}});
  end();
  client_.close();
}

// Looked at every tick instead of measured: it costs streams nothing, and a long pause shows while it lasts.
void Session::note_pauses(Clock::time_point now) {
  if (!to_broker_ || is_over()) return;
  const auto note = [this](bool is_paused, Pause pause) {
    if (is_paused) counters_.paused[static_cast<std::size_t>(pause)].add(thread_.since_tick);
  };
  note(!to_client_.is_empty(), Pause::client);
  note(!to_broker_->is_empty(), Pause::broker);
  note(awaits_room_, Pause::answers);
  note(awaits_memory_, Pause::memory);
  // The tick in which the wait passes a second, so that a request gets one line.
  const auto* request = requests_.buffered_produce();
  if (request == nullptr) return;
  const auto late = request->waited(now) - std::chrono::seconds(1);
  if (late >= Clock::duration() && late < std::chrono::microseconds(thread_.since_tick))
    thread_.memory_waits.write(
        log::Level::warn, "a request waits for memory",
        {{"source", source()},
         {"peer", state_.peer()},
         {"requests_ahead", std::to_string(request->place_in_queue())},
         {"remedy", "raise `limits.memory_max` to four requests for each connection of a copying tool"}});
}

void Session::check_deadlines(Clock::time_point now) {
  if (state_.route->view) tend_gate(now);
  if (is_stand_in_) end_stand_in(now);
  look_at_movement(now);
  note_pauses(now);
  if (is_idle(now)) {
    counters_.connections_idle.add();
    note_cause(Cause::idle);
    thread_.cut_offs.write(log::Level::info, "connection closed: idle for `limits.idle_timeout`",
                           {{"source", source()}, {"peer", state_.peer()}});
    end();
  }
  const bool is_hopeless = is_abandoned(now) || is_stuck_in_request(now);
  if (now >= first_answer_deadline_) {
    first_answer_deadline_ = Clock::time_point::max();
    note_cause(Cause::timeout);
    state_.route->upstream.nodes.bootstrap_failed(state_.broker_address);
    thread_.dial_failures.write(
        log::Level::warn, "connection closed: the bootstrap server timed out",
        {{"source", source()}, {"address", to_string(state_.broker_address)}, {"peer", state_.peer()}});
    end();
  }
  if (!is_hopeless && !state_.life.is_late(now)) return;
  state_.life.clear_deadline();
  note_cause(Cause::timeout);
  note_cut_off("`limits.drain_timeout` expired", to_client_.is_empty());
  end();
  client_.close();
}

}  // namespace proxy
