#pragma once
#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
#include <memory>
#include <set>
#include <string>

#include "proxy/relay/session/context.hpp"

namespace proxy {

// One thread of the server: its event loop, and the sessions that never leave it.
class Worker {
 public:
  // Of more than `sessions_max` the first give way.
  Worker(const ServerContext& server, std::size_t sources, std::size_t sessions_max, std::shared_ptr<const Route> route)
      : context_(server, sources), sessions_max_(sessions_max), ticker_(io_), quiet_timer_(io_) {
    context_.route = std::move(route);
  }

  // Runs until stop(); to be called on the worker's own thread.
  void run();
  void stop() { io_.stop(); }
  // On any thread: calls it on the worker's.
  void post(std::function<void()> function) { boost::asio::post(io_, std::move(function)); }

  // On any thread: takes over a connection that was accepted.
  void serve(const boost::asio::ip::tcp::endpoint& from, int socket, Admission::Place place, ListenerContext listener);

  // On any thread: every session takes what its client has sent by now, and ends; those of `sources`, or all.
  void drain();
  void drain(std::set<std::string> sources);
  // What a switch asks of all sessions.
  struct Orders {
    std::shared_ptr<const Route> route;
    Gate gate;
    PausedProducers paused;
    GroupOrders groups;
    std::chrono::nanoseconds lease_end;
    std::uint64_t serial;  // rises when anything but the lease changes
  };
  // On any thread.
  void follow(Orders orders);
  // On any thread: the serial of the last orders that all sessions obey.
  std::uint64_t obeyed() const { return obeyed_; }

  // After drain(): whether no session is left before `deadline`, and none was cut off.
  bool wait_until_drained(std::chrono::steady_clock::time_point deadline);

  // On any thread: the sessions that take a place of the server's, which are those that were not told to make room.
  std::size_t sessions() const { return places_; }
  bool has_sessions() const { return active_ > 0; }
  // On another thread, and waits for the worker's: whether a session has yet to reach its broker.
  bool has_opening_sessions();
  const SourceCounters& counters() const { return context_.counters; }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds tick_interval{250};
  static constexpr std::chrono::seconds hold_timeout{5};  // when others need the memory

  // A connection that was accepted.
  struct Arrival {
    boost::asio::ip::tcp::socket socket;
    boost::asio::ip::tcp::endpoint from;
    Admission::Place place;
    ListenerContext listener;
  };
  boost::asio::awaitable<void> run_session(std::unique_ptr<Arrival> arrival);
  void end_session();
  void tick();
  void free_memory(Clock::time_point now);
  void end_slow_senders(Clock::time_point now);
  void keep_time(Clock::time_point now);
  void end_early(Session& session);
  void tell_if_idle();
  void await_quiet(Clock::time_point patience_end);

  ThreadContext context_;
  const std::size_t sessions_max_;
  std::atomic<std::size_t> active_ = 0;  // sessions that run or are about to
  std::atomic<std::size_t> places_ = 0;
  std::uint64_t ordered_ = 0;
  std::atomic<std::uint64_t> obeyed_ = 0;
  bool is_idle_ = false;
  Clock::time_point ticked_at_ = Clock::now(), page_turned_at_ = ticked_at_;
  std::promise<void> idle_;
  // Behind all that sessions refer to: those which are left at the end are destroyed with it.
  boost::asio::io_context io_{1};
  boost::asio::steady_timer ticker_, quiet_timer_;
};

}  // namespace proxy
