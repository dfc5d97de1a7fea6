#pragma once
#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <list>
#include <memory>

#include "config/server_names.hpp"
#include "proxy/relay/session/context.hpp"

namespace proxy {

// Holds the connections of shared ports until their clients have named a source and a node.
//
// It only peeks at the PROXY header and the ClientHello. So the source's session finds the connection as if it had come
// to a port of its own, and makes the handshake with its own TLS context. That also keeps a client from resuming a TLS
// session of another source. It belongs to the thread that accepts.
class NameRouter {
 public:
  using Socket = boost::asio::ip::tcp::socket;
  using Endpoint = boost::asio::ip::tcp::endpoint;
  using Take = std::function<void(Socket socket, const Endpoint& from, config::NameRoutes::Route route)>;

  struct Port {
    const ListenerContext& first;  // of any of its sources, which all have the same address and balancers
    Counters& counters;            // of that source, for the clients that name none
    config::NameRoutes routes = {};
  };

  static constexpr std::size_t waiting_max = 1024;

  explicit NameRouter(Take take) : take_(std::move(take)) {}

  // `port` must outlive the router.
  void add(Socket socket, const Endpoint& from, const Port& port);
  // Closes the connection that has waited longest, which must exist.
  void make_room();
  // On any thread. A connection counts until `take` has returned.
  std::size_t waiting() const { return count_; }
  void close_all();

 private:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds hello_timeout{10};
  static constexpr std::size_t hello_size_max = 32 << 10;  // with a PROXY header

  struct Waiting {
    Socket socket;
    Endpoint from;
    const Port& port;
    boost::asio::steady_timer timer{socket.get_executor()};
    Endpoint client = from;  // as a balancer tells it
    Clock::time_point deadline = Clock::now() + hello_timeout;
    Clock::duration pause = std::chrono::milliseconds(1);
    std::list<std::shared_ptr<Waiting>>::iterator place = {};
  };

  void look(Waiting& waiting);
  void look_again(Waiting& waiting, bool has_bytes);
  void judge(Waiting& waiting, std::span<const std::byte> bytes);
  void refuse(Waiting& waiting, const std::string& reason);
  void remove(const Waiting& waiting);

  Take take_;
  std::list<std::shared_ptr<Waiting>> waiting_;  // the oldest first
  std::atomic<std::size_t> count_ = 0;
  std::vector<std::byte> buffer_;
  log::Limit refusals_, evictions_;
};

}  // namespace proxy
