#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

namespace codec {

// Removes at most `size_max` bytes from the front of `bytes` and returns them.
inline std::span<const std::byte> take_front(std::span<const std::byte>& bytes, std::size_t size_max) {
  const auto front = bytes.first(std::min(bytes.size(), size_max));
  bytes = bytes.subspan(front.size());
  return front;
}

// Removes a little-endian number of `size` bytes, at most four. Missing bytes count as zero.
inline std::uint32_t take_little_endian(std::span<const std::byte>& bytes, std::size_t size) {
  const auto front = take_front(bytes, size);
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < front.size(); ++i) value |= std::to_integer<std::uint32_t>(front[i]) << (8 * i);
  return value;
}

}  // namespace codec
