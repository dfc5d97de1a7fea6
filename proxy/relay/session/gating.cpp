// A session's part in a switch.
#include "proxy/kafka/net/stream.hpp"
#include "proxy/relay/filters/switch/gate_rules.hpp"
#include "proxy/relay/session/session.hpp"

namespace proxy {

// Its client reconnects, and retries what has no response.
void Session::close(Cause cause) {
  if (held_produces_ && cause == Cause::switched) return;
  note_cause(cause);
  if (to_broker_ && !is_over() && to_client_.is_empty()) {
    responses_.end_rebalance(to_client_, requests_.held_request());
    to_client_.end_turn();
    if (cause == Cause::switched && responses_.may_refuse_produce(requests_.held_request()))
      held_produces_ = std::make_unique<HeldProduces>();
  }
  end();
  if (!held_produces_ || cause != Cause::switched) client_.close();
}

// A response makes the client send what it has queued. Its retries come after a backoff, and need a new connection.
asio::awaitable<void> Session::refuse_held_produces() {
  constexpr std::chrono::milliseconds quiet_time{20};
  asio::steady_timer pause(client_.socket().get_executor());
  const auto deadline = Clock::now() + linger_timeout;
  const auto quiet_at = Clock::now() + quiet_time;
  Undecided nothing;
  for (auto bytes = from_client_.bytes(); held_produces_->take(bytes, to_client_);) {
    to_client_.end_turn();
    const auto now = Clock::now();
    const bool is_through = held_produces_->is_at_frame_boundary() && to_client_.is_empty();
    if (now > deadline || (is_through && now > quiet_at) || MemoryBudget::shared().is_short()) break;
    pause.expires_after(std::chrono::milliseconds(bytes.empty() ? 2 : 0));
    co_await pause.async_wait(no_throw);
    if (!client_.is_open()) co_return;
    if (!to_client_.is_empty()) to_client_.retry();
    const auto received = state_.read(client_, nothing);
    if (!received && received.error() != asio::error::would_block) break;
    bytes = received ? *received : std::span<std::byte>();
  }
  to_client_.end_turn();
}

bool Session::close_without_lease() {
  if (thread_.has_lost_lease()) close(Cause::no_lease);
  return is_over();
}

Task Session::wait_for_lease() {
  while (!thread_.has_lease() && !is_over()) co_await Operation([this](auto done) { room_.async_wait(done); });
}

void Session::follow_orders() {
  if (state_.is_stranger()) return;  // a connection that closes within its login looks like a wrong password
  if (state_.route->tenure != thread_.route->tenure) return close(Cause::switched);
  if (!close_without_lease()) room_.cancel();
}

Task Session::wait_for_gate() {
  while (responses_.is_withholding() && !is_over()) co_await Operation([this](auto done) { room_.async_wait(done); });
}

// Called at every tick, which also paces the empty Fetch responses.
// A node that was taken for a former cluster's may only have been down. Its client would get NOT_LEADER for good.
void Session::end_stand_in(Clock::time_point now) {
  auto& cluster = state_.route->upstream.nodes;
  if (state_.listener.node_id && cluster.find(*state_.listener.node_id)) {
    note_cause(Cause::switched);
    drain();
  } else if (traffic_.lasted(now) < std::chrono::seconds(1)) {
    cluster.request_refresh();
  }
}

void Session::tend_gate(Clock::time_point now) {
  if (!to_broker_ || is_over() || close_without_lease() || !thread_.has_lease()) return;
  // A client that has timed out is not read, so its end would go unnoticed.
  if ((requests_.is_held() || responses_.is_withholding()) && client_.has_peer_ended()) return close(Cause::client);
  if (in_flight_.empty() && to_client_.is_empty()) {
    if (!requests_.is_held() && requests_.is_at_frame_boundary() && now < state_.route->since + StallWatch::risk &&
        observer_.stall_watch().is_stalled(now))
      close(Cause::switched);
    return;
  }
  if (!to_client_.is_empty()) to_client_.retry();
  responses_.answer_local(to_client_, ResponseStream::EmptyFetches::due);
  to_client_.end_turn();
  if (awaits_room_ && !in_flight_.full()) room_.cancel();
  if (is_answered()) end();
}

bool Session::become_quiet(bool has_patience) {
  if (!to_broker_ || is_over()) return true;
  const bool is_sending = !requests_.is_at_frame_boundary() || !to_broker_->is_empty();
  const auto step = gate::hold_step(in_flight_, is_sending, has_patience);
  if (step == gate::HoldStep::close) close(Cause::switched);
  return step != gate::HoldStep::wait;
}

}  // namespace proxy
