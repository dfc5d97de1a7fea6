#pragma once
#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "proxy/base/result.hpp"
#include "proxy/kafka/net/listen.hpp"
#include "proxy/relay/server/name_router.hpp"
#include "proxy/relay/server/worker.hpp"

namespace proxy {

// A server's ports, and the event loop that accepts their connections and hands them to the workers in turn.
//
// That takes one socket a port, spreads the connections evenly, and a second process on the same ports is told so,
// where SO_REUSEPORT would have shared them with it in silence.
class Listeners {
 public:
  // All three outlive it. `sources` must be complete before bind(), and `workers` before accept().
  Listeners(const ServerContext& server, const std::deque<SourceContext>& sources,
            const std::vector<std::unique_ptr<Worker>>& workers);

  // Binds every port, without listening, unless `open` has a socket for it. `held_by_others`: the connections of
  // earlier servers.
  Result<> bind(OpenListeners& open, std::size_t held_by_others);
  Result<> listen();
  // Runs the event loop until stop(); to be called on a thread of its own.
  void run();
  void accept();
  // Waits until no further connection is accepted. Those in the kernel's queue are still taken, except at the `shared`
  // ports, where another server takes them.
  void stop_accepting(const Endpoints& shared);
  // After stop_accepting(): closes the connections that have not named their source, and so have sent no request.
  void close_unnamed();
  // Instead of accept(), if the server cannot start.
  void close();
  void stop() { io_.stop(); }
  void post(std::function<void()> function) { boost::asio::post(io_, std::move(function)); }

  std::size_t size() const { return listeners_.size(); }
  Endpoints endpoints() const;
  std::vector<int> sockets();
  bool is_stopping() const { return is_stopping_; }
  std::size_t connections() const;
  std::size_t connections_max() const { return connections_max_; }
  bool has_unnamed() const { return router_.waiting() > 0; }
  // Of the connections that were refused before a session began.
  const SourceCounters& counters() const { return counters_; }

 private:
  struct Listener {
    ListenerContext context;  // of a shared port's first source
    boost::asio::ip::tcp::acceptor acceptor;
    std::optional<NameRouter::Port> shared = {};
  };

  void plan();
  void run_in_loop(const std::function<void()>& work);
  boost::asio::awaitable<void> accept(Listener& listener);
  void accept_rest(Listener& listener);
  static void close(Listener& listener);
  void route(boost::asio::ip::tcp::socket socket, const boost::asio::ip::tcp::endpoint& from, const Listener& listener);
  void take(boost::asio::ip::tcp::socket socket, const boost::asio::ip::tcp::endpoint& from, ListenerContext listener);

  const ServerContext& server_;
  const std::deque<SourceContext>& sources_;
  const std::vector<std::unique_ptr<Worker>>& workers_;
  boost::asio::io_context io_{1};
  std::deque<Listener> listeners_;
  NameRouter router_;
  std::size_t next_worker_ = 0;
  SourceCounters counters_;
  log::Limit denials_;
  std::size_t connections_max_ = 0;
  std::atomic<bool> is_stopping_ = false;
};

}  // namespace proxy
