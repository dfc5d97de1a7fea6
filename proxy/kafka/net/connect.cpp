#include "proxy/kafka/net/connect.hpp"

#include <algorithm>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "proxy/kafka/net/resolver.hpp"

namespace proxy {
namespace {

using namespace asio::experimental::awaitable_operators;

// Attempts to reach one of several addresses: the next one begins when the last has failed or is not through within a
// fraction of a second, and the first that is connected wins (RFC 8305).
class Race {
 public:
  static constexpr std::chrono::milliseconds head_start{250};

  explicit Race(asio::any_io_executor executor)
      : course_(std::make_shared<Course>(Course{executor, asio::steady_timer(executor), {}, {}, {}, 0})) {}
  // Those that are still running end, however the race was left.
  ~Race() {
    ErrorCode ignored;
    for (auto& socket : course_->sockets) socket.close(ignored);
  }
  Race(const Race&) = delete;
  Race& operator=(const Race&) = delete;

  void start(const tcp::endpoint& endpoint) {
    const auto number = course_->sockets.size();
    auto& socket = course_->sockets.emplace_back(course_->executor);
    socket.async_connect(endpoint, [course = course_, number](const ErrorCode& error) {
      ++course->arrived;
      if (error) {
        course->error = error;
      } else if (!course->winner) {
        course->winner = number;
      }
      course->news.cancel();
    });
  }

  // Until one more has connected or failed, or `patience` is over. False: nobody waits for the race any more.
  asio::awaitable<bool> watch(std::chrono::milliseconds patience) {
    const auto arrived = course_->arrived;
    course_->news.expires_after(patience);
    const auto [error] = co_await course_->news.async_wait(no_throw);
    co_return !error || course_->arrived != arrived;
  }

  bool is_won() const { return course_->winner.has_value(); }
  bool is_over() const { return is_won() || course_->arrived == course_->sockets.size(); }
  std::optional<tcp::socket> winner() {
    if (!course_->winner) return std::nullopt;
    return std::move(course_->sockets[*course_->winner]);
  }
  const ErrorCode& error() const { return course_->error; }

 private:
  struct Course {
    asio::any_io_executor executor;
    asio::steady_timer news;
    std::deque<tcp::socket> sockets;
    std::optional<std::size_t> winner;
    ErrorCode error;
    std::size_t arrived;  // connected or not
  };
  std::shared_ptr<Course> course_;
};

// Both families in turn, beginning with that of the first.
void interleave(Resolver::Addresses& addresses) {
  const auto is_first_family = [first = addresses.front().is_v6()](const auto& address) {
    return address.is_v6() == first;
  };
  Resolver::Addresses others;
  std::ranges::remove_copy_if(addresses, std::back_inserter(others), is_first_family);
  std::erase_if(addresses, std::not_fn(is_first_family));
  for (std::size_t i = 0; i < others.size(); ++i)
    addresses.insert(addresses.begin() + static_cast<std::ptrdiff_t>(std::min(2 * i + 1, addresses.size())), others[i]);
}

asio::awaitable<Result<std::unique_ptr<Stream>>> connect_and_handshake(config::HostPort address, SSL_CTX* tls,
                                                                       TlsPeer peer, std::string preface) {
  auto addresses = co_await Resolver::shared().resolve(address.host);
  if (!addresses) co_return Failure{"cannot resolve: " + addresses.error().reason};
  interleave(*addresses);

  Race race(co_await asio::this_coro::executor);
  for (auto next = addresses->begin(); !race.is_won() && (next != addresses->end() || !race.is_over());) {
    const bool is_last = next == addresses->end();
    if (!is_last) race.start({*next++, address.port});
    const bool is_awaited = co_await race.watch(is_last ? std::chrono::hours(1) : Race::head_start);
    if (!is_awaited) co_return Failure{"given up"};
  }
  auto socket = race.winner();
  if (!socket) co_return Failure{"cannot connect: " + race.error().message()};
  auto stream = std::make_unique<Stream>(std::move(*socket));
  // A few bytes, for which a new connection has room.
  const auto sent = stream->write(std::as_bytes(std::span(preface)));
  if (sent.size < preface.size()) co_return Failure{"cannot send a PROXY header: " + sent.error.message()};
  if (tls != nullptr) {
    if (peer.host.empty()) peer.host = address.host;
    if (const auto failed = co_await stream->handshake(*tls, false, peer.host, peer.certificate_name))
      co_return Failure{
          std::string(tls_prefix) + (stream->tls_error().empty() ? failed.message() : stream->tls_error()),
          stream->tls_cause()};
  }
  co_return stream;
}

}  // namespace

asio::awaitable<Result<std::unique_ptr<Stream>>> connect(config::HostPort address, SSL_CTX* tls, TlsPeer peer,
                                                         std::chrono::milliseconds timeout, std::string preface) {
  asio::steady_timer timer(co_await asio::this_coro::executor, timeout);
  auto first = co_await (connect_and_handshake(address, tls, peer, preface) || timer.async_wait(no_throw));
  if (first.index() == 0) co_return std::move(std::get<0>(first));
  co_return Failure{"no connection within " + std::to_string(timeout.count()) + " ms", FailureCause::silent};
}

}  // namespace proxy
