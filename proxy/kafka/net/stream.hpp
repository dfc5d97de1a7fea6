#pragma once
#include <openssl/ssl.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "proxy/base/failure_cause.hpp"
#include "proxy/kafka/net/task.hpp"
#include "proxy/kafka/net/tls_wire.hpp"

namespace proxy {

// Precedes Stream::tls_error() in the reason of a Failure.
inline constexpr std::string_view tls_prefix = "TLS: ";

namespace asio = boost::asio;
using tcp = asio::ip::tcp;
using ErrorCode = boost::system::error_code;

// Operations return their error instead of throwing it.
inline constexpr auto no_throw = asio::as_tuple(asio::use_awaitable);

// One TCP connection, plain or TLS, that never blocks: wait until it is ready, then read or write what goes at once.
// That costs one call a turn and no buffer of its own. A Stream stays on the thread of its socket.
class Stream {
 public:
  struct Transfer {
    std::size_t size = 0;
    ErrorCode error = {};  // would_block: nothing could be done now; eof: the peer has ended its side
  };

  explicit Stream(tcp::socket socket);

  // Afterwards all bytes travel encrypted. The context must outlive the stream. The connecting side sends `host` by
  // SNI, and the peer's certificate must have `certificate_name`, or else `host`. Both are empty on the accepting side.
  asio::awaitable<ErrorCode> handshake(SSL_CTX& context, bool is_server, std::string host,
                                       std::string certificate_name = {});

  // Of TLS at most `records_max` records: some peers fill them with a few bytes, and others have their turn, too.
  static constexpr int records_max = 64;
  Transfer read(std::span<std::byte> bytes);
  // What read() would give, without taking it; before handshake() only.
  Transfer peek(std::span<std::byte> bytes);
  // What it has not written must be given again, at the beginning of the next call. An error can come with a size.
  Transfer write(std::span<const std::byte> bytes);

  // At least so many bytes are still to be read. With TLS a wait for them then lasts until a good part has arrived, and
  // not one record. Call it before each wait, also with 0.
  void expect(std::uint64_t size);

  // operation_aborted: the wait was interrupted, see interrupt() and close().
  asio::awaitable<ErrorCode> wait_readable();
  asio::awaitable<ErrorCode> wait_writable();
  // The same for a Task.
  auto readable() {
    return Operation([this](auto done) { on_readable(std::move(done)); });
  }
  auto writable() {
    return Operation([this](auto done) { socket_.async_wait(tcp::socket::wait_write, std::move(done)); });
  }

  // The peer has ended its side, or is gone, as the kernel knows it: also while bytes from before are still unread.
  bool has_peer_ended() const;
  // Nothing can be sent any more: the peer has reset the connection, or it timed out.
  bool is_reset() const;
  // The peer's kernel has neither acknowledged all that has left, nor reset the connection.
  bool awaits_acknowledgement() const;

  // How far read() has come in what the peer has sent, and what lies there unread, as the kernel counts (of TLS:
  // encrypted) bytes.
  std::uint64_t position() const;
  std::size_t available() const;

  // So long a peer may leave what is sent to it unacknowledged, or keep its window closed: TCP_USER_TIMEOUT. Then
  // read() and write() say timed_out.
  void set_user_timeout(std::chrono::milliseconds timeout);

  // Ends all waits, so that those who wait look again at what they wait for.
  void interrupt();
  void shutdown_send();
  void close();
  // close() will tell the peer by a reset: only where it has nothing left to read.
  void reset_on_close();
  bool is_open() const { return socket_.is_open(); }

  tcp::socket& socket() { return socket_; }

  // Of the certificate that the handshake has verified; empty without one.
  std::string peer_subject() const;

  // Why the last TLS operation failed, in OpenSSL's words; empty when it did not.
  const std::string& tls_error() const { return tls_error_; }
  FailureCause tls_cause() const { return tls_cause_; }

 private:
  struct FreeSsl {
    void operator()(SSL* ssl) const { SSL_free(ssl); }
  };

  template <typename Handler>
  void on_readable(Handler handler) {
    // No socket tells of what was taken from it already. The others have their turn first.
    if (ssl_ &&
        (SSL_pending(ssl_.get()) > 0 || tls_end_ || (wire_->unread() > 0 && tls_read_needs_ == tcp::socket::wait_read)))
      asio::post(socket_.get_executor(), [handler = std::move(handler)]() mutable { handler(ErrorCode{}); });
    else
      socket_.async_wait(tls_read_needs_, std::move(handler));
  }
  Transfer encrypt(std::span<const std::byte> bytes);
  ErrorCode tls_failure(int result);

  tcp::socket socket_;
  std::uint64_t plain_bytes_read_ = 0;
  std::unique_ptr<TlsWire> wire_;  // with `ssl_`
  std::unique_ptr<SSL, FreeSsl> ssl_;
  std::size_t encrypted_ = 0;  // of the bytes that write() has not reported as written
  ErrorCode tls_end_;          // met by a read that had bytes to give before it
  tcp::socket::wait_type tls_read_needs_ = tcp::socket::wait_read;
  int low_watermark_ = 1;  // SO_RCVLOWAT
  FailureCause tls_cause_ = FailureCause::tls;
  std::string tls_error_;
};

}  // namespace proxy
