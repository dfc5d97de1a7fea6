#include "proxy/relay/server/worker.hpp"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <functional>
#include <utility>
#include <vector>

#include "proxy/base/finally.hpp"
#include "proxy/relay/session/session.hpp"

namespace proxy {

void Worker::run() {
  tick();
  io_.run();
}

asio::awaitable<void> Worker::run_session(std::unique_ptr<Arrival> arrival) {
  const Finally ended([this] { end_session(); });
  const auto listener = std::move(arrival->listener);
  Session session(std::move(arrival->socket), arrival->from, std::move(arrival->place), listener, context_);
  arrival.reset();
  const Finally left([&] {
    if (session.has_given_way()) ++places_;  // end_session() gives back what was given back before
  });
  while (context_.sessions.is_overfull(sessions_max_)) end_early(context_.sessions.first(sessions_max_));
  co_await session.run();
}

void Worker::end_session() {
  --places_;
  --active_;
  if (context_.is_draining) tell_if_idle();
}

void Worker::serve(const tcp::endpoint& from, int socket, Admission::Place place, ListenerContext listener) {
  ++active_;
  ++places_;
  asio::post(io_, [this, from, socket, place = std::move(place), listener = std::move(listener)]() mutable {
    ErrorCode error;
    tcp::socket moved(io_);
    moved.assign(from.protocol(), socket, error);
    if (error) {
      ::close(socket);
      end_session();
      return;
    }
    auto arrival = std::make_unique<Arrival>(Arrival{std::move(moved), from, std::move(place), std::move(listener)});
    asio::co_spawn(io_, run_session(std::move(arrival)), asio::detached);
  });
}

// Its client's descriptor is free at once, though it may still wait for a broker.
void Worker::end_early(Session& session) {
  --places_;
  session.give_way();
}

void Worker::drain() {
  asio::post(io_, [this] {
    context_.is_draining = true;
    context_.sessions.for_each([](Session& session) { session.drain(); });
    tell_if_idle();
  });
}

void Worker::drain(std::set<std::string> sources) {
  asio::post(io_, [this, sources = std::move(sources)]() mutable {
    context_.sessions.for_each([&](Session& session) {
      if (sources.contains(session.source())) session.drain();
    });
    context_.draining_sources.merge(sources);
  });
}

void Worker::follow(Orders orders) {
  asio::post(io_, [this, orders = std::move(orders)] {
    const bool had_lease = context_.has_lease();
    context_.route = orders.route;
    context_.gate = orders.gate;
    context_.paused = orders.paused;
    context_.groups = orders.groups;
    context_.lease_end = orders.lease_end;
    if (std::exchange(ordered_, orders.serial) == orders.serial && had_lease) return;
    context_.sessions.for_each([](Session& session) { session.follow_orders(); });
    constexpr std::chrono::seconds patience{3};
    await_quiet(Clock::now() + patience);
  });
}

void Worker::await_quiet(Clock::time_point patience_end) {
  const bool has_patience = Clock::now() < patience_end;
  bool is_quiet = true;
  if (context_.gate >= Gate::holding)
    context_.sessions.for_each([&](Session& session) { is_quiet = session.become_quiet(has_patience) && is_quiet; });
  quiet_timer_.expires_after(std::chrono::milliseconds(2));
  if (is_quiet) {
    obeyed_ = ordered_;
    return;
  }
  quiet_timer_.async_wait([this, patience_end](const boost::system::error_code& error) {
    if (!error) await_quiet(patience_end);
  });
}

bool Worker::has_opening_sessions() {
  std::packaged_task<bool()> look([this] {
    std::size_t relaying = 0;
    context_.sessions.for_each([&](const Session& session) { relaying += session.has_reached_broker() ? 1U : 0U; });
    return relaying < active_;
  });
  auto result = look.get_future();
  asio::post(io_, [look = std::move(look)]() mutable { look(); });
  return result.get();
}

void Worker::tell_if_idle() {
  if (active_ > 0 || is_idle_) return;
  is_idle_ = true;
  idle_.set_value();
}

bool Worker::wait_until_drained(std::chrono::steady_clock::time_point deadline) {
  return idle_.get_future().wait_until(deadline) == std::future_status::ready && !context_.was_cut_off;
}

// While memory is short nothing more is read. So who holds some and does not let go of it would stop all others: those
// who hold most are closed, as many as it takes.
void Worker::free_memory(Clock::time_point now) {
  const auto& memory = MemoryBudget::shared();
  if (!memory.is_short()) return;
  std::vector<Session*> holders;
  context_.sessions.for_each([&](Session& session) {
    if (session.is_holding_since(now - hold_timeout)) holders.push_back(&session);
  });
  std::ranges::sort(holders, std::greater<>(), &Session::held);
  auto needed = memory.max() / 8;  // to have some again
  for (auto* session : holders) {
    const auto held = session->held();
    end_early(*session);
    if (held >= needed) break;
    needed -= held;
  }
}

void Worker::end_slow_senders(Clock::time_point now) {
  std::vector<Session*> slow;
  context_.sessions.for_each([&](Session& session) {
    if (session.delays_rebuilds(now)) slow.push_back(&session);
  });
  for (auto* session : slow) end_early(*session);
}

void Worker::keep_time(Clock::time_point now) {
  const auto passed = std::chrono::duration_cast<std::chrono::microseconds>(now - std::exchange(ticked_at_, now));
  context_.since_tick = static_cast<std::uint64_t>(passed.count());
  if (now - page_turned_at_ < Histogram::page) return;
  page_turned_at_ = now;
  for (auto& counters : context_.counters) {
    counters.proxy_latency.turn_page();
    counters.broker_latency.turn_page();
  }
}

// One timer a thread stands for all deadlines of its sessions: they are many, coarse, and rarely met.
void Worker::tick() {
  const auto now = std::chrono::steady_clock::now();
  keep_time(now);
  if (const auto users = context_.server.users.current(); std::exchange(context_.users, users) != users)
    context_.sessions.for_each([](Session& session) { session.follow_users(); });
  context_.sessions.for_each([now](Session& session) { session.check_deadlines(now); });
  context_.handshakes_left = ThreadContext::handshakes_a_tick;
  context_.turn_size.tick();
  free_memory(now);
  end_slow_senders(now);
  ticker_.expires_after(tick_interval);
  ticker_.async_wait([this](const boost::system::error_code& error) {
    if (!error) tick();
  });
}

}  // namespace proxy
