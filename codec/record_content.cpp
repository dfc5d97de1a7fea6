#include "codec/record_content.hpp"

#include <algorithm>
#include <array>

#include "codec/byte_span.hpp"
#include "codec/varint.hpp"

namespace codec {
namespace {

// Takes the fields of a record's content from its front.
class ContentFields {
 public:
  explicit ContentFields(std::span<const std::byte> content) : rest_(content) {}

  // Most lengths take one byte, and that case is small enough to be inlined.
  std::int32_t number() {
    if (rest_.empty() || rest_.front() >= std::byte{0x80}) return long_number();
    const auto bits = std::to_integer<std::int32_t>(rest_.front());
    rest_ = rest_.subspan(1);
    return (bits >> 1) ^ -(bits & 1);
  }
  // A null is empty.
  std::span<const std::byte> sized() { return take(static_cast<std::size_t>(std::max(number(), 0))); }

  std::span<const std::byte> rest() const { return rest_; }
  bool is_good() const { return is_good_; }

 private:
  [[gnu::noinline]] std::int32_t long_number() {
    const auto value = decode_varint<std::int32_t>([this] {
      const auto byte = take(1);
      return byte.empty() ? std::byte{} : byte.front();
    });
    is_good_ = is_good_ && value;
    return value.value_or(0);
  }
  std::span<const std::byte> take(std::size_t size) {
    is_good_ = is_good_ && size <= rest_.size();
    return take_front(rest_, size);
  }

  std::span<const std::byte> rest_;
  bool is_good_ = true;
};

}  // namespace

std::optional<RecordContent> RecordContent::parse(std::span<const std::byte> content) {
  ContentFields fields(content);
  const auto key_bytes = fields.sized();
  const auto key = content.first(content.size() - fields.rest().size());
  const auto value_bytes = fields.sized();
  const auto key_and_value = content.first(content.size() - fields.rest().size());
  const auto header_count = fields.number();
  const auto headers = fields.rest();
  std::size_t last_header_size = 0;
  for (auto left = header_count; left > 0 && fields.is_good(); --left) {
    last_header_size = fields.rest().size();
    fields.sized();
    fields.sized();
  }
  if (!fields.is_good() || header_count < 0 || !fields.rest().empty()) return std::nullopt;
  return RecordContent{key_and_value, headers, header_count, last_header_size, key, key_bytes, value_bytes};
}

bool RecordContent::has_header(std::string_view name) const {
  for (ContentFields fields(headers); !fields.rest().empty(); fields.sized())
    if (std::ranges::equal(fields.sized(), std::as_bytes(std::span(name)))) return true;
  return false;
}

bool RecordContent::has_header_like(std::string_view prefix) const {
  for (ContentFields fields(headers); !fields.rest().empty(); fields.sized()) {
    auto name = fields.sized();
    if (std::ranges::equal(take_front(name, prefix.size()), std::as_bytes(std::span(prefix)))) return true;
  }
  return false;
}

std::vector<std::byte> encode_header(std::string_view name, std::string_view value) {
  std::vector<std::byte> header;
  for (const auto text : {name, value}) {
    std::array<std::byte, varint_size_max> length{};
    const auto size = write_varint(length.data(), std::ssize(text));
    std::ranges::copy(std::span(length).first(size), std::back_inserter(header));
    std::ranges::copy(std::as_bytes(std::span(text)), std::back_inserter(header));
  }
  return header;
}

void WholeContent::join_pieces(RecordReader& reader, std::size_t size) {
  static std::mutex large_records;
  if (size > 1 << 20) turn_ = std::unique_lock(large_records);
  copy_.reserve(size);
  for (auto piece = bytes_; !piece.empty(); piece = reader.read_content())
    copy_.insert(copy_.end(), piece.begin(), piece.end());
  bytes_ = copy_;
}

}  // namespace codec
