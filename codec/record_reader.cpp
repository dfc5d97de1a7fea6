#include "codec/record_reader.hpp"

#include <utility>

#include "codec/byte_span.hpp"
#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "codec/varint.hpp"

namespace codec {
namespace {

// Producers choose base and delta freely, and the sum wraps around in Java.
std::int64_t wrapping_add(std::int64_t base, std::int64_t delta) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(base) + static_cast<std::uint64_t>(delta));
}

bool is_intact(std::span<const std::byte> batch) {
  if (batch.size() < sizeof(RecordBatchHeader)) return false;
  const auto header = load<RecordBatchHeader>(batch);
  return header.magic == 2 && std::cmp_equal(header.size(), batch.size()) && header.record_count >= 0 &&
         crc32c(batch.subspan(offsetof(RecordBatchHeader, attributes))) == header.crc;
}

}  // namespace

RecordReader::RecordReader(std::span<const std::byte> batch) : failed_(!is_intact(batch)) {
  if (failed_) return;
  header_ = load<RecordBatchHeader>(batch);
  records_left_ = header_.record_count;
  if (records_left_ == 0) return;  // Kafka does not look at the payload of an empty batch
  const auto payload = batch.subspan(sizeof header_);
  const auto compression = header_.compression();
  if (compression == Compression::none) {
    input_ = payload;
  } else {
    decompressor_ = make_decompressor(payload, compression);
    if (!decompressor_) fail();
  }
}

template <typename Integer>
Integer RecordReader::take_varint() {
  const auto value = decode_varint<Integer>([this] { return take_head_byte(); });
  if (!value) fail();
  return value.value_or(0);
}

std::optional<RecordHead> RecordReader::next() {
  while (content_left_ > 0) take_content();
  if (records_left_ == 0) {
    // Surplus uncompressed bytes mean a wrong record count. Trailing bytes that do not decompress hide no record, and
    // brokers accept many kinds of them.
    if (has_input()) fail();
    decompressor_.reset();
    return std::nullopt;
  }
  --records_left_;
  const auto size = take_varint<std::int32_t>();
  head_size_ = 0;
  take_head_byte();  // attributes, which Kafka does not use
  const auto timestamp = wrapping_add(header_.base_timestamp, take_varint<std::int64_t>());
  const auto offset = wrapping_add(header_.base_offset, take_varint<std::int32_t>());
  if (std::cmp_less(size, head_size_)) fail();
  if (failed_) return std::nullopt;
  content_left_ = static_cast<std::size_t>(size) - head_size_;
  return RecordHead{offset, header_.has_append_time() ? header_.max_timestamp.value() : timestamp, content_left_};
}

std::span<const std::byte> RecordReader::read_content() {
  if (content_left_ == 0) return {};
  const bool must_be_whole = content_left_ <= whole_content_max;
  auto piece = take_content();
  if (content_left_ == 0 || !must_be_whole) return piece;
  joined_.assign(piece.begin(), piece.end());
  while (content_left_ > 0) {
    piece = take_content();
    joined_.insert(joined_.end(), piece.begin(), piece.end());
  }
  if (failed_) return {};
  return joined_;
}

bool RecordReader::has_input() {
  if (input_.empty() && decompressor_) input_ = decompressor_->read();
  return !input_.empty();
}

std::span<const std::byte> RecordReader::take(std::size_t size_max) {
  if (!has_input()) fail();
  return take_front(input_, size_max);
}

std::span<const std::byte> RecordReader::take_content() {
  const auto piece = take(content_left_);
  content_left_ -= piece.size();
  return piece;
}

inline std::byte RecordReader::take_head_byte() {
  ++head_size_;
  const auto byte = input_.empty() ? take(1) : take_front(input_, 1);
  return byte.empty() ? std::byte{} : byte.front();
}

void RecordReader::fail() {
  failed_ = true;
  records_left_ = 0;
  content_left_ = 0;
  input_ = {};
  decompressor_.reset();
}

}  // namespace codec
