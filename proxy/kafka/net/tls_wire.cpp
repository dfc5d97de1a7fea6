#include "proxy/kafka/net/tls_wire.hpp"

#include <openssl/ssl3.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <new>
#include <utility>

namespace proxy {
namespace {

constexpr std::size_t tls_record_size_max = SSL3_RT_MAX_PACKET_SIZE;

// With room for the headers and tags of a burst's records. Only threads that use TLS have one.
std::span<std::byte> thread_tls_buffer() {
  thread_local std::vector<std::byte> buffer(TlsWire::burst_max + 2 * tls_record_size_max);
  return buffer;
}

std::size_t size_or_note_error(ssize_t result, boost::system::error_code& error) {
  if (result >= 0) return static_cast<std::size_t>(result);
  if (errno != EAGAIN && errno != EINTR && !error) error.assign(errno, boost::system::system_category());
  return 0;
}

TlsWire& wire_of(BIO* bio) {
  return *static_cast<TlsWire*>(BIO_get_data(bio));
}

}  // namespace

BIO* TlsWire::make_bio() {
  static const BIO_METHOD* const method = [] {
    auto* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "mirrorpid");
    if (made == nullptr) throw std::bad_alloc();
    BIO_meth_set_read(made, [](BIO* bio, char* data, int size) {
      auto& wire = wire_of(bio);
      BIO_clear_retry_flags(bio);
      const auto count = wire.give(std::as_writable_bytes(std::span(data, static_cast<std::size_t>(size))));
      if (count > 0 || wire.has_ended_) return static_cast<int>(count);
      if (!wire.receive_error_) BIO_set_retry_read(bio);
      return -1;
    });
    BIO_meth_set_write(made, [](BIO* bio, const char* data, int size) {
      auto& wire = wire_of(bio);
      BIO_clear_retry_flags(bio);
      const auto count = wire.take(std::as_bytes(std::span(data, static_cast<std::size_t>(size))));
      if (count > 0) return static_cast<int>(count);
      if (!wire.send_error_) BIO_set_retry_write(bio);
      return -1;
    });
    BIO_meth_set_ctrl(made, [](BIO* bio, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH || (command == BIO_CTRL_EOF && wire_of(bio).has_ended_) ? 1 : 0;
    });
    return made;
  }();
  auto* bio = BIO_new(method);
  if (bio == nullptr) throw std::bad_alloc();
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

void TlsWire::begin_reading(std::size_t size) {
  mode_ = Mode::reading;
  receive_size_ = std::clamp(size, tls_record_size_max, receive_max);
}

void TlsWire::end_reading() {
  mode_ = Mode::direct;
  if (!buffered_.empty()) unread_.assign(buffered_.begin(), buffered_.end());
  buffered_ = {};
}

std::size_t TlsWire::give(std::span<std::byte> bytes) {
  if (!unread_.empty()) {
    const auto size = std::min(bytes.size(), unread());
    std::copy_n(&unread_[unread_from_], size, bytes.data());
    unread_from_ += size;
    if (unread() > 0) return size;
    unread_ = std::vector<std::byte>();
    unread_from_ = 0;
    return size;
  }
  if (mode_ == Mode::direct) return receive(bytes);
  if (mode_ == Mode::writing) return 0;
  if (std::exchange(mode_, Mode::drained) == Mode::reading) {
    const auto buffer = thread_tls_buffer();
    buffered_ = buffer.first(receive(buffer.first(receive_size_)));
  }
  const auto size = std::min(bytes.size(), buffered_.size());
  std::copy_n(buffered_.data(), size, bytes.data());
  buffered_ = buffered_.subspan(size);
  return size;
}

void TlsWire::begin_writing() {
  mode_ = Mode::writing;
  buffered_ = thread_tls_buffer().first(0);
}

void TlsWire::end_writing() {
  mode_ = Mode::direct;
  const auto rest = buffered_.subspan(buffered_.empty() ? 0 : send(buffered_));
  unsent_.assign(rest.begin(), rest.end());
  buffered_ = {};
}

std::size_t TlsWire::take(std::span<const std::byte> bytes) {
  if (mode_ != Mode::writing) {
    flush();
    return unsent_.empty() ? send(bytes) : 0;
  }
  const auto buffer = thread_tls_buffer();
  const auto size = std::min(bytes.size(), buffer.size() - buffered_.size());
  std::copy_n(bytes.data(), size, buffer.data() + buffered_.size());
  buffered_ = buffer.first(buffered_.size() + size);
  return size;
}

void TlsWire::flush() {
  if (unsent_.empty()) return;
  unsent_from_ += send(std::span(unsent_).subspan(unsent_from_));
  if (unsent() > 0) return;
  unsent_ = std::vector<std::byte>();
  unsent_from_ = 0;
}

std::size_t TlsWire::receive(std::span<std::byte> bytes) {
  const auto result = ::recv(socket_, bytes.data(), bytes.size(), 0);
  has_ended_ = result == 0;
  return size_or_note_error(result, receive_error_);
}

std::size_t TlsWire::send(std::span<const std::byte> bytes) {
  return size_or_note_error(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL), send_error_);
}

}  // namespace proxy
