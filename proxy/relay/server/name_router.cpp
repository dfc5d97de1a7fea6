#include "proxy/relay/server/name_router.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "proxy/kafka/net/client_hello.hpp"
#include "proxy/kafka/net/proxy_header.hpp"

namespace proxy {
namespace {

// Also while its earlier bytes are unread.
bool has_hung_up(int socket) {
  pollfd state{socket, POLLRDHUP, 0};
  return poll(&state, 1, 0) > 0;
}

std::string unknown_name_problem(const std::string& name) {
  constexpr std::size_t shown_max = 255;
  if (name.empty())
    return "the client sends no server name (SNI), and this port chooses the source by it. Connect by one of a "
           "source's `server_names`, through balancers that pass TLS through";
  return fmt::format("the client asks for the server name '{}', which belongs to no source of this port",
                     log::printable(name.substr(0, shown_max)));
}

}  // namespace

void NameRouter::add(Socket socket, const Endpoint& from, const Port& port) {
  if (waiting_.size() >= waiting_max) make_room();
  const auto added = std::make_shared<Waiting>(std::move(socket), from, port);
  added->place = waiting_.insert(waiting_.end(), added);
  ++count_;
  look(*added);
}

void NameRouter::make_room() {
  const auto& oldest = *waiting_.front();
  evictions_.write(log::Level::warn, "connection closed to make room for others: it has not named its source yet",
                   {{"listener", to_string(oldest.port.first.bound)}, {"peer", to_text(oldest.client)}});
  remove(oldest);
}

void NameRouter::close_all() {
  while (!waiting_.empty()) remove(*waiting_.front());
}

void NameRouter::remove(const Waiting& waiting) {
  waiting_.erase(waiting.place);
  --count_;
}

// One who only looks whether the port is open is no news.
void NameRouter::look(Waiting& waiting) {
  buffer_.resize(hello_size_max);
  const auto size = recv(waiting.socket.native_handle(), buffer_.data(), buffer_.size(), MSG_PEEK | MSG_DONTWAIT);
  if (size > 0)
    judge(waiting, std::span(buffer_).first(static_cast<std::size_t>(size)));
  else if (size < 0 && (errno == EAGAIN || errno == EINTR) && Clock::now() < waiting.deadline)
    look_again(waiting, false);
  else
    remove(waiting);
}

// A socket with unread bytes is always readable, so the rest of a ClientHello is polled for.
void NameRouter::look_again(Waiting& waiting, bool has_bytes) {
  constexpr Clock::duration pause_max = std::chrono::milliseconds(100);
  const auto resume = [this, weak = std::weak_ptr(*waiting.place)](const boost::system::error_code& error) {
    if (const auto kept = weak.lock(); kept && !error) look(*kept);
  };
  if (has_bytes) {
    waiting.timer.expires_after(std::exchange(waiting.pause, std::min(2 * waiting.pause, pause_max)));
  } else {
    waiting.timer.expires_at(waiting.deadline);
    waiting.socket.async_wait(Socket::wait_read, resume);
  }
  waiting.timer.async_wait(resume);
}

void NameRouter::judge(Waiting& waiting, std::span<const std::byte> bytes) {
  const bool is_full = bytes.size() == hello_size_max;
  if (is_balancer(waiting.port.first.source, waiting.from)) {
    ProxyHeaderReader header;
    while (!bytes.empty() && !header.is_complete() && header.fault().empty()) bytes = bytes.subspan(header.take(bytes));
    if (!header.fault().empty())
      return refuse(waiting, "the balancer does not say whose connection it is: " + header.fault());
    if (const auto& ends = header.ends()) waiting.client = ends->client;
  }
  const auto hello = read_client_hello(bytes);
  if (hello.state == ClientHello::State::malformed)
    return refuse(waiting, hello.problem +
                               ": this port takes only TLS, so check the client's security.protocol, and "
                               "`proxy_protocol.accept_from` if a balancer sends a PROXY header");
  if (hello.state == ClientHello::State::incomplete) {
    if (is_full) return refuse(waiting, fmt::format("the ClientHello has over {} bytes", hello_size_max));
    if (Clock::now() >= waiting.deadline || has_hung_up(waiting.socket.native_handle())) return remove(waiting);
    return look_again(waiting, true);
  }
  const auto route = waiting.port.routes.find(hello.server_name);
  if (!route) {
    // A fatal alert: unrecognized_name.
    constexpr std::array<unsigned char, 7> alert{0x15, 3, 3, 0, 2, 2, 112};
    send(waiting.socket.native_handle(), alert.data(), alert.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return refuse(waiting, unknown_name_problem(hello.server_name));
  }
  take_(std::move(waiting.socket), waiting.from, *route);
  remove(waiting);
}

void NameRouter::refuse(Waiting& waiting, const std::string& reason) {
  waiting.port.counters.disconnects[static_cast<std::size_t>(Cause::tls)].add();
  refusals_.write(
      log::Level::warn, "TLS handshake failed",
      {{"listener", to_string(waiting.port.first.bound)}, {"peer", to_text(waiting.client)}, {"reason", reason}});
  // Closing with unread bytes would reset the connection, and the client could miss the alert.
  recv(waiting.socket.native_handle(), buffer_.data(), buffer_.size(), MSG_DONTWAIT);
  remove(waiting);
}

}  // namespace proxy
