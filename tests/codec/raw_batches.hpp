#pragma once
#include <algorithm>

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "codec/record_reader.hpp"
#include "tests/support/hex.hpp"

namespace support {

// Puts any payload behind a header with the right length and CRC. The base offset is 100, the base timestamp 1000.
inline Bytes raw_batch(std::uint8_t attributes, std::int32_t count, std::span<const std::byte> payload) {
  codec::RecordBatchHeader header{};
  Bytes batch(sizeof header + payload.size());
  std::ranges::copy(payload, batch.begin() + sizeof header);
  header.base_offset = 100;
  header.batch_length = static_cast<std::int32_t>(batch.size() - codec::RecordsEntryHead::bytes_before_length_counts);
  header.magic = 2;
  header.attributes = attributes;
  header.base_timestamp = 1000;
  header.record_count = count;
  codec::store(batch, header);
  header.crc = codec::crc32c(std::span(batch).subspan(offsetof(codec::RecordBatchHeader, attributes)));
  codec::store(batch, header);
  return batch;
}

inline Bytes whole_content(codec::RecordReader& reader) {
  Bytes content;
  for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content())
    content.insert(content.end(), piece.begin(), piece.end());
  return content;
}

}  // namespace support
