#include <algorithm>

#include "proxy/relay/session/session.hpp"

// When a session is too slow, idle, forsaken, or in the way of others.
namespace proxy {

void Session::look_at_movement(Clock::time_point now) {
  if (!to_broker_) return;
  const auto moved = to_broker_->total() + to_client_.total();
  const bool is_waiting = !to_broker_->is_empty() || !to_client_.is_empty() || !in_flight_.empty() ||
                          is_broker_borrowed_ || is_rebuilding();
  if (moved != moved_ || moved_at_ > now) moved_at_ = now;
  if (moved != moved_ || !is_waiting || waiting_since_ > now) waiting_since_ = now;
  moved_ = moved;
  const auto emptied = to_broker_->emptied() + to_client_.emptied();
  if (emptied != emptied_ || held() == 0 || holding_since_ > now) holding_since_ = now;
  emptied_ = emptied;
}

// While one side is waited for, the other is not read, and so its end is not met: a client that has given up on a
// broker that hangs, a broker that has closed on a client that does not read. Then the kernel is asked.
bool Session::is_abandoned(Clock::time_point now) {
  if (!to_broker_ || phase_ == Phase::over) return false;
  if (now - waiting_since_ < thread_.server.config.limits.drain_timeout) return false;
  // The end of a client that is not read comes behind all that it had still to send, which may be more than the kernel
  // takes.
  const bool is_unread = !to_broker_->is_empty() || in_flight_.full() || requests_.awaits_produce_response();
  if (is_unread && now - waiting_since_ >= broker_pause_max) return true;
  return client_.has_peer_ended() || broker_->has_peer_ended();
}

// Nobody waits for anything on it, but perhaps for the rest of a request.
bool Session::is_idle(Clock::time_point now) const {
  const bool is_awaited = waiting_since_ != now && requests_.is_at_frame_boundary();
  return phase_ == Phase::relaying && !is_awaited && now > moved_at_ &&
         now - moved_at_ >= thread_.server.config.limits.idle_timeout;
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
  if (!delays || has_given_way_) {
    delaying_since_ = Clock::time_point::max();
  } else if (delaying_since_ > now || client_.position() >= delaying_at_ + progress_min) {
    delaying_since_ = now;
    delaying_at_ = client_.position();
  }
  return delaying_since_ <= now - timeout;
}

std::size_t Session::held() const {
  return to_client_.size() + (to_broker_ ? to_broker_->size() : 0) + requests_.held() + responses_.held() +
         in_flight_.held() + in_flight_.order.held() + from_client_.held() + from_broker_.held();
}

bool Session::is_holding_since(Clock::time_point then) const {
  return !has_given_way_ && held() > 0 && holding_since_ <= then;
}

// Who has begun a request and does not go on must not hold up the end of all.
bool Session::is_stuck_in_request(Clock::time_point now) {
  if (!is_draining() || requests_.is_at_frame_boundary()) return false;
  if (client_.position() != heard_ || is_rebuilding() || heard_at_ == Clock::time_point::max()) heard_at_ = now;
  heard_ = client_.position();
  return now - heard_at_ >= rest_timeout;
}

// The kernel has given a peer up that takes nothing.
void Session::note_timeout(const ErrorCode& error) {
  if (error != asio::error::timed_out || has_timed_out_) return;
  has_timed_out_ = true;
  note_cause(Cause::timeout);
  counters_.connections_idle.add();
  thread_.cut_offs.write(log::Level::warn, "connection closed: a peer took nothing for `limits.tcp_user_timeout`",
                         {{"source", listener_.source.name}, {"peer", peer()}});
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
  thread_.cut_offs.write(
      log::Level::error, std::string("connection closed with requests unanswered: ") + reason,
      {{"source", listener_.source.name}, {"peer", peer()}, {"unanswered", std::to_string(unanswered)}});
}

void Session::give_way() {
  if (!is_over()) note_cut_off("others need its descriptor or its memory", to_client_.is_empty());
  has_given_way_ = true;
  counters_.connections_cut.add();
  note_cause(Cause::room);
  thread_.sessions.leave(place_);
  thread_.cut_offs.write(log::Level::warn, "connection closed to make room for others: idle longest, or holding memory",
                         {{"source", listener_.source.name}, {"peer", peer()}});
  end();
  client_.close();
}

void Session::check_deadlines(Clock::time_point now) {
  if (route_->view) tend_gate(now);
  if (is_stand_in_) end_stand_in(now);
  look_at_movement(now);
  note_pauses(now);
  if (is_idle(now)) {
    counters_.connections_idle.add();
    note_cause(Cause::idle);
    thread_.cut_offs.write(log::Level::info, "connection closed: idle for `limits.idle_timeout`",
                           {{"source", listener_.source.name}, {"peer", peer()}});
    end();
  }
  if (is_abandoned(now) || is_stuck_in_request(now)) deadline_ = now;
  if (now >= first_answer_deadline_) {
    first_answer_deadline_ = Clock::time_point::max();
    note_cause(Cause::timeout);
    route_->upstream.nodes.bootstrap_failed(broker_address_);
    thread_.dial_failures.write(
        log::Level::warn, "connection closed: the bootstrap server timed out",
        {{"source", listener_.source.name}, {"address", to_string(broker_address_)}, {"peer", peer()}});
    end();
  }
  if (now < deadline_) return;
  deadline_ = Clock::time_point::max();
  note_cause(Cause::timeout);
  note_cut_off("`limits.drain_timeout` expired", to_client_.is_empty());
  end();
  client_.close();
}

}  // namespace proxy
