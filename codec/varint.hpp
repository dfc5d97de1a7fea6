#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>

#include "codec/cursor.hpp"

// The zigzag varints that hold lengths and deltas inside records.
namespace codec {

inline constexpr std::size_t varint_size_max = 10;

// Returns the number of bytes written.
inline std::size_t write_varint(std::byte* at, std::int64_t value) {
  auto bits = (static_cast<std::uint64_t>(value) << 1) ^ static_cast<std::uint64_t>(value >> 63);
  std::size_t size = 0;
  for (; bits >= 0x80; bits >>= 7) at[size++] = static_cast<std::byte>(bits | 0x80);
  at[size++] = static_cast<std::byte>(bits);
  return size;
}

// Returns nullopt if the varint has too many bytes for `Integer`. Excess bits of the last byte are dropped, as in
// Kafka.
template <typename Integer, typename NextByte>
std::optional<Integer> decode_varint(NextByte next_byte) {
  using Bits = std::make_unsigned_t<Integer>;
  Bits bits = 0;
  for (std::size_t shift = 0; shift < 8 * sizeof bits; shift += 7) {
    const auto byte = static_cast<Bits>(next_byte());
    bits |= (byte & 0x7f) << shift;
    if (byte < 0x80) return static_cast<Integer>(bits >> 1) ^ -static_cast<Integer>(bits & 1);
  }
  return std::nullopt;
}

inline std::int32_t read_varint(Cursor& in) {
  const auto value = decode_varint<std::int32_t>([&] { return in.integer<std::uint8_t>(); });
  if (!value) in.fail(Cursor::Status::malformed);
  return value.value_or(0);
}

}  // namespace codec
