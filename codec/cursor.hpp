#pragma once
#include <boost/endian/conversion.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

namespace codec {

// Reads Kafka's primitives from a window of bytes.
//
// Errors stick: once a read runs out of bytes or meets nonsense, it and every later read return zero, so a decoder
// checks once a step instead of after every field. Nothing is allocated by a length that the bytes declare.
class Cursor {
 public:
  enum class Status { good, truncated, malformed };

  explicit Cursor(std::span<std::byte> window)
      : begin_(window.data()), next_(begin_), size_(window.size()), readable_(size_) {}

  Status status() const { return status_; }
  bool good() const { return status_ == Status::good; }
  std::size_t position() const { return static_cast<std::size_t>(next_ - begin_); }
  std::size_t remaining() const { return size_ - position(); }

  template <std::integral T>
  T integer() {
    const auto bytes = take(sizeof(T));
    if (bytes.empty()) return 0;
    return boost::endian::endian_load<T, sizeof(T), boost::endian::order::big>(
        reinterpret_cast<const unsigned char*>(bytes.data()));
  }

  // At most five bytes; bits past the 32nd are dropped, as Kafka's own reader does.
  std::uint32_t unsigned_varint() {
    if (readable_ > 0 && *next_ < std::byte{0x80}) return integer<std::uint8_t>();
    std::uint32_t value = 0;
    for (int shift = 0; shift < 35; shift += 7) {
      const auto byte = integer<std::uint8_t>();
      value |= static_cast<std::uint32_t>(byte & 0x7f) << shift;
      if ((byte & 0x80) == 0) return good() ? value : 0;
    }
    fail(Status::malformed);
    return 0;
  }

  // The next `size` bytes, still in the window, so that the caller may patch them in place.
  std::span<std::byte> take(std::size_t size) {
    if (readable_ < size) [[unlikely]] {
      fail(Status::truncated);
      return {};
    }
    readable_ -= size;
    return {std::exchange(next_, next_ + size), size};
  }

  // What has been read since `position`.
  std::span<std::byte> since(std::size_t position) const { return std::span(begin_, next_).subspan(position); }

  // Back to where it was good, as if nothing had been read since.
  void go_back(std::size_t position) {
    next_ = since(position).data();
    readable_ = remaining();
    status_ = Status::good;
  }

  void fail(Status status) {
    if (good()) status_ = status;
    readable_ = 0;
  }

 private:
  std::byte *begin_, *next_;
  std::size_t size_;
  std::size_t readable_;  // 0 after an error, so that a read needs only one comparison
  Status status_ = Status::good;
};

}  // namespace codec
