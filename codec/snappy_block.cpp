#include "codec/snappy_block.hpp"

#include <snappy.h>

#include <algorithm>
#include <utility>

#include "codec/byte_span.hpp"

namespace codec {
namespace {

using View = std::span<const std::byte>;

constexpr std::size_t snappy_piece_size = 1 << 20;  // blocks up to this size are left to libsnappy, which is faster

// Either literal bytes, or a copy of `size` bytes that begin `distance` bytes before the end of the output.
struct Element {
  View literal{};
  std::size_t size = 0;
  std::size_t distance = 0;
};

Element take_element(View& input) {
  const std::size_t tag = take_little_endian(input, 1);
  const auto upper = tag >> 2;
  switch (tag & 3) {
    case 0: {
      const auto size = (upper < 60 ? upper : take_little_endian(input, upper - 59)) + 1;
      return {.literal = take_front(input, size)};
    }
    case 1: return {.size = (upper & 7) + 4, .distance = ((tag >> 5) << 8) | take_little_endian(input, 1)};
    case 2: return {.size = upper + 1, .distance = take_little_endian(input, 2)};
    default: return {.size = upper + 1, .distance = take_little_endian(input, 4)};
  }
}

}  // namespace

bool SnappyBlockReader::open(View block) {
  const auto* data = reinterpret_cast<const char*>(block.data());
  std::size_t size = 0;
  if (!snappy::GetUncompressedLength(data, block.size(), &size)) return false;
  delivered_ = window_size_ = 0;
  if (size <= snappy_piece_size) {
    output_.resize(size);
    return snappy::RawUncompress(data, block.size(), reinterpret_cast<char*>(output_.data()));
  }

  output_.clear();
  for (bool is_in_length = true; is_in_length;) is_in_length = take_little_endian(block, 1) >= 0x80;
  // This pass validates every copy, so read() needs no checks.
  std::size_t position = 0;
  for (auto rest = block; !rest.empty();) {
    const auto element = take_element(rest);
    if (element.size > 0 && (element.distance == 0 || element.distance > position)) return false;
    window_size_ = std::max(window_size_, element.distance);
    position += element.literal.size() + element.size;
  }
  elements_ = block;
  return position == size;
}

View SnappyBlockReader::read() {
  // History is dropped only when it has doubled, which keeps the cost of moving it linear.
  if (!elements_.empty() && delivered_ > 2 * window_size_) {
    output_.erase(output_.begin(), output_.end() - static_cast<std::ptrdiff_t>(window_size_));
    delivered_ = window_size_;
  }
  while (!elements_.empty() && output_.size() - delivered_ < snappy_piece_size) {
    const auto [literal, size, distance] = take_element(elements_);
    output_.insert(output_.end(), literal.begin(), literal.end());
    output_.resize(output_.size() + size);
    // A copy may overlap its own output, so it goes byte by byte.
    auto* const end = output_.data() + output_.size();
    for (auto* to = end - size; to != end; ++to) *to = *(to - distance);
  }
  return View(output_).subspan(std::exchange(delivered_, output_.size()));
}

}  // namespace codec
