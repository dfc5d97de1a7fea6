#include "proxy/clusters/broker_connection.hpp"

#include <boost/asio/detached.hpp>
#include <boost/asio/write.hpp>

#include "proxy/net/run.hpp"
#include "tests/support/catch.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using Bytes = std::vector<std::byte>;

enum class Then { hangs, trickles, closes };

// A broker that takes one connection and answers its first request with `answer`, whatever that is.
asio::awaitable<void> play(tcp::acceptor& acceptor, Bytes answer, Then then) {
  auto socket = co_await acceptor.async_accept(asio::use_awaitable);
  Bytes request(1024);
  co_await socket.async_read_some(asio::buffer(request), asio::use_awaitable);
  co_await asio::async_write(socket, asio::buffer(answer), asio::use_awaitable);
  ErrorCode error;
  while (then == Then::trickles && !error)
    std::tie(error, std::ignore) = co_await asio::async_write(socket, asio::buffer(request, 1), no_throw);
  if (then == Then::hangs) co_await socket.async_read_some(asio::buffer(request), no_throw);  // until it is left
}

// Why no connection to such a broker can be opened; empty: it can.
std::string refusal(Bytes answer, Then then = Then::hangs, std::chrono::milliseconds timeout = 60s) {
  asio::io_context io;
  tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});
  const config::HostPort address{"127.0.0.1", acceptor.local_endpoint().port()};
  asio::co_spawn(io, play(acceptor, std::move(answer), then), asio::detached);
  const auto opened = run(io, BrokerConnection::open(address, {"test", timeout}));
  return opened ? "" : opened.error().reason;
}

// The head of an answer: its size, and which request it is for. The first one of a connection is 1.
codec::Writer head(std::int32_t size, std::int32_t correlation_id = 1) {
  codec::Writer out(false);
  out.integer(size).integer(correlation_id);
  return out;
}

}  // namespace

TEST_CASE("a broker that hangs or trickles is given up after the timeout") {
  CHECK(refusal({}, Then::hangs, 300ms) == "no answer within 300 ms");
  CHECK(refusal(head(1 << 24).data(), Then::hangs, 300ms) == "no answer within 300 ms");
  CHECK(refusal(head(1 << 24).data(), Then::trickles, 300ms) == "no answer within 300 ms");
}

TEST_CASE("a broker that closes before its answer is whole is said to have closed") {
  CHECK(refusal({}, Then::closes) == BrokerConnection::closed);
  CHECK(refusal(head(100).data(), Then::closes) == BrokerConnection::closed);
}

TEST_CASE("a TLS alert on a plaintext connection names the cause") {
  CHECK(refusal(head(0x15030300).data()).find("expects TLS") != std::string::npos);
}

TEST_CASE("an answer of an impossible size is refused before any of it is awaited") {
  for (const std::int32_t size : {-1, 0, 3, (128 << 20) + 1, 0x7fffffff})
    CHECK(refusal(head(size).data()) ==
          "a response of " + std::to_string(size) + " bytes: not from a Kafka broker, or too large");
}

TEST_CASE("an answer to another request, and one that cannot be read, are refused") {
  CHECK(refusal(head(10, 2).integer(std::int16_t{0}).array(0).data()) ==
        "an answer to another request than ApiVersions");
  CHECK(refusal(head(10).integer(std::int16_t{0}).array(1).data()) == "an answer to ApiVersions that cannot be read");
}

TEST_CASE("a broker's error is told by its code") {
  CHECK(refusal(head(10).integer(std::int16_t{41}).array(0).data()) == "the broker answers with error 41");
}

}  // namespace proxy
