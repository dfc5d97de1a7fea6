#include "proxy/kafka/net/stream.hpp"

#include <netinet/tcp.h>
#include <openssl/err.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>

#include "config/network.hpp"
#include "proxy/kafka/net/tls.hpp"

namespace proxy {
namespace {

FailureCause cause_of_last_error() {
  switch (ERR_GET_REASON(ERR_peek_last_error())) {
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA: return FailureCause::refused_client_certificate;
    default: return FailureCause::tls;
  }
}

FailureCause cause_of_verification(long result) {
  switch (result) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH: return FailureCause::wrong_certificate_name;
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID: return FailureCause::wrong_certificate_dates;
    default: return FailureCause::untrusted_certificate;
  }
}

std::string openssl_reason() {
  const auto code = ERR_peek_last_error();
  const char* reason = ERR_reason_error_string(code);
  ERR_clear_error();
  return reason ? reason : "TLS error";
}

// A socket of which nothing is known is closed.
tcp_info ask_kernel(const tcp::socket& socket) {
  tcp_info info{};
  info.tcpi_state = TCP_CLOSE;
  socklen_t size = sizeof info;
  getsockopt(const_cast<tcp::socket&>(socket).native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
  return info;
}

void expect_certificate_for(SSL& ssl, const std::string& name) {
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(&ssl), name.c_str()) != 1) SSL_set1_host(&ssl, name.c_str());
}

}  // namespace

Stream::Stream(tcp::socket socket) : socket_(std::move(socket)) {
  ErrorCode ignored;  // a connection that the peer has reset already tells so at its first read
  socket_.non_blocking(true, ignored);
  socket_.set_option(tcp::no_delay(true), ignored);
  socket_.set_option(asio::socket_base::keep_alive(true), ignored);
  // A peer that vanished without a word is noticed within two minutes, and not in two hours; where set_user_timeout()
  // says more, when that is over.
  const auto set = [&](int name, int value) {
    setsockopt(socket_.native_handle(), IPPROTO_TCP, name, &value, sizeof value);
  };
  set(TCP_KEEPIDLE, 60);
  set(TCP_KEEPINTVL, 15);
  set(TCP_KEEPCNT, 4);
}

asio::awaitable<ErrorCode> Stream::handshake(SSL_CTX& context, bool is_server, std::string host,
                                             std::string certificate_name) {
  ssl_.reset(SSL_new(&context));
  wire_ = std::make_unique<TlsWire>(socket_.native_handle());
  auto* bio = wire_->make_bio();
  SSL_set_bio(ssl_.get(), bio, bio);
  // A partly written buffer may be given again from another place: what would block is moved aside.
  SSL_set_mode(ssl_.get(),
               SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  // Else one read takes any number of records that hold no data, like key updates.
  SSL_clear_mode(ssl_.get(), SSL_MODE_AUTO_RETRY);
  if (is_server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
    // SNI cannot hold an address (RFC 6066). No other name replaces it, because that could lead to another broker.
    if (!config::parse_ip_address(host)) SSL_set_tlsext_host_name(ssl_.get(), host.c_str());
    expect_certificate_for(*ssl_, certificate_name.empty() ? host : certificate_name);
  }
  for (;;) {
    ERR_clear_error();
    const int result = SSL_do_handshake(ssl_.get());
    if (result == 1) co_return ErrorCode{};
    const int why = SSL_get_error(ssl_.get(), result);
    ErrorCode error;
    if (why == SSL_ERROR_WANT_READ) {
      std::tie(error) = co_await socket_.async_wait(tcp::socket::wait_read, no_throw);
    } else if (why == SSL_ERROR_WANT_WRITE) {
      std::tie(error) = co_await socket_.async_wait(tcp::socket::wait_write, no_throw);
    } else {
      if (ERR_peek_error() == 0 && why != SSL_ERROR_SSL)
        co_return asio::error::make_error_code(asio::error::misc_errors::eof);
      const auto verified = SSL_get_verify_result(ssl_.get());
      tls_cause_ = !is_server && verified != X509_V_OK ? cause_of_verification(verified) : cause_of_last_error();
      tls_error_ = !is_server && verified != X509_V_OK ? X509_verify_cert_error_string(verified) : openssl_reason();
      if (auto refused = is_server ? server_name_refusal(ssl_.get()) : std::nullopt)
        tls_error_ = std::move(refused->reason);
      error = asio::error::make_error_code(asio::error::connection_aborted);
    }
    if (error) co_return error;
  }
}

Stream::Transfer Stream::read(std::span<std::byte> bytes) {
  Transfer done;
  if (!ssl_) {
    done.size = socket_.read_some(asio::buffer(bytes.data(), bytes.size()), done.error);
    plain_bytes_read_ += done.size;
    return done;
  }
  done.error = tls_end_;
  ERR_clear_error();
  wire_->begin_reading(bytes.size());
  // A TLS record has 16 KiB at most; several in one go make one write to the other side.
  for (int records = 0; records < records_max && done.size < bytes.size() && !done.error; ++records) {
    std::size_t count = 0;
    const int result = SSL_read_ex(ssl_.get(), bytes.data() + done.size, bytes.size() - done.size, &count);
    if (result != 1) done.error = tls_failure(result);
    done.size += count;
  }
  wire_->end_reading();
  tls_read_needs_ = SSL_want_write(ssl_.get()) ? tcp::socket::wait_write : tcp::socket::wait_read;
  if (done.error != asio::error::would_block) tls_end_ = done.error;
  if (done.size > 0) done.error = {};
  return done;
}

Stream::Transfer Stream::peek(std::span<std::byte> bytes) {
  Transfer done;
  done.size = socket_.receive(asio::buffer(bytes.data(), bytes.size()), tcp::socket::message_peek, done.error);
  return done;
}

void Stream::set_user_timeout(std::chrono::milliseconds timeout) {
  const auto value = static_cast<unsigned int>(timeout.count());
  setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &value, sizeof value);
}

Stream::Transfer Stream::write(std::span<const std::byte> bytes) {
  Transfer done;
  if (!ssl_) {
    done.size = socket_.write_some(asio::buffer(bytes.data(), bytes.size()), done.error);
    return done;
  }
  wire_->flush();
  if (wire_->unsent() == 0) {
    const auto burst = bytes.subspan(encrypted_).first(std::min(bytes.size() - encrypted_, TlsWire::burst_max));
    const auto encrypted = encrypt(burst);
    encrypted_ += encrypted.size;
    done.error = encrypted.error;
  }
  // As many bytes count as not written as the socket has not taken, so the caller comes back for them.
  done.size = encrypted_ - std::min(encrypted_, wire_->unsent());
  encrypted_ -= done.size;
  if (!done.error) done.error = wire_->send_error();
  if (!done.error && wire_->unsent() > 0) done.error = asio::error::would_block;
  return done;
}

Stream::Transfer Stream::encrypt(std::span<const std::byte> bytes) {
  Transfer done;
  ERR_clear_error();
  wire_->begin_writing();
  while (done.size < bytes.size() && !done.error) {
    std::size_t count = 0;
    const int result = SSL_write_ex(ssl_.get(), bytes.data() + done.size, bytes.size() - done.size, &count);
    if (result != 1) done.error = tls_failure(result);
    done.size += count;
  }
  wire_->end_writing();
  return done;
}

ErrorCode Stream::tls_failure(int result) {
  switch (SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE: return asio::error::would_block;
    case SSL_ERROR_ZERO_RETURN: return asio::error::eof;
    case SSL_ERROR_SYSCALL:
      if (wire_->receive_error()) return wire_->receive_error();
      if (wire_->send_error()) return wire_->send_error();
      return asio::error::eof;
    default:
      tls_cause_ = cause_of_last_error();
      tls_error_ = openssl_reason();
      return asio::error::connection_aborted;
  }
}

void Stream::expect(std::uint64_t size) {
  if (!ssl_) return;
  const auto taken = wire_->unread() + SSL3_RT_MAX_PACKET_SIZE;  // from the socket already, at most
  auto watermark = static_cast<int>(
      std::clamp<std::uint64_t>(size - std::min<std::uint64_t>(size, taken), 1, TlsWire::receive_max / 2));
  if (watermark == low_watermark_) return;
  ErrorCode ignored;
  if (watermark > 1) {
    // The peer must have room to send that much. A slow link has a small buffer, and so is read often.
    asio::socket_base::receive_buffer_size buffer;
    socket_.get_option(buffer, ignored);
    watermark = std::clamp(buffer.value() / 2, 1, watermark);
  }
  if (std::exchange(low_watermark_, watermark) != watermark)
    socket_.set_option(asio::socket_base::receive_low_watermark(watermark), ignored);
}

asio::awaitable<ErrorCode> Stream::wait_readable() {
  const auto [error] = co_await asio::async_initiate<decltype(no_throw), void(ErrorCode)>(
      [this](auto handler) { on_readable(std::move(handler)); }, no_throw);
  co_return error;
}

asio::awaitable<ErrorCode> Stream::wait_writable() {
  const auto [error] = co_await socket_.async_wait(tcp::socket::wait_write, no_throw);
  co_return error;
}

std::uint64_t Stream::position() const {
  if (!ssl_) return plain_bytes_read_;
  return BIO_number_read(SSL_get_rbio(ssl_.get())) - static_cast<std::uint64_t>(SSL_pending(ssl_.get()));
}

std::size_t Stream::available() const {
  ErrorCode error;
  const auto count = socket_.available(error);
  return (error ? 0 : count) + (ssl_ ? wire_->unread() + static_cast<std::size_t>(SSL_pending(ssl_.get())) : 0);
}

bool Stream::is_reset() const {
  return ask_kernel(socket_).tcpi_state == TCP_CLOSE;
}

bool Stream::awaits_acknowledgement() const {
  const auto info = ask_kernel(socket_);
  return info.tcpi_state != TCP_CLOSE && info.tcpi_unacked > 0;
}

std::string Stream::peer_subject() const {
  const auto* certificate = ssl_ ? SSL_get0_peer_certificate(ssl_.get()) : nullptr;
  return certificate != nullptr && SSL_get_verify_result(ssl_.get()) == X509_V_OK ? subject_of(*certificate) : "";
}

bool Stream::has_peer_ended() const {
  const auto info = ask_kernel(socket_);
  constexpr std::uint32_t silence_max = 300'000;  // ms; who lives is asked at least every two minutes, and answers
  // Not where the end that was sent is our own (FIN_WAIT): then answers may still come.
  constexpr std::uint8_t ended[] = {TCP_CLOSE, TCP_CLOSE_WAIT, TCP_LAST_ACK, TCP_CLOSING, TCP_TIME_WAIT};
  return std::ranges::find(ended, info.tcpi_state) != std::end(ended) || info.tcpi_last_ack_recv > silence_max;
}

void Stream::interrupt() {
  ErrorCode ignored;
  socket_.cancel(ignored);
}

void Stream::shutdown_send() {
  if (ssl_) {
    ERR_clear_error();
    SSL_shutdown(ssl_.get());
    ERR_clear_error();
  }
  ErrorCode ignored;
  socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

void Stream::reset_on_close() {
  ErrorCode ignored;
  socket_.set_option(asio::socket_base::linger(true, 0), ignored);
}

void Stream::close() {
  ssl_.reset();
  wire_.reset();  // it knows the socket by its number, which may be another one's at once
  ErrorCode ignored;
  socket_.close(ignored);
}

}  // namespace proxy
