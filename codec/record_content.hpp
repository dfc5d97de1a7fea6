#pragma once
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "codec/record_reader.hpp"

namespace codec {

// The parts of a record's content, as they are encoded. On the wire, `header_count` is a varint between `key_and_value`
// and `headers`.
struct RecordContent {
  std::span<const std::byte> key_and_value;
  std::span<const std::byte> headers;
  std::int32_t header_count = 0;
  std::size_t last_header_size = 0;
  std::span<const std::byte> key = {};                          // as encoded, with its length
  std::span<const std::byte> key_bytes = {}, value_bytes = {};  // without their lengths

  // Nothing: the content is malformed.
  static std::optional<RecordContent> parse(std::span<const std::byte> content);

  // A null is the length -1, which takes one byte.
  bool has_null_key() const { return key.size() == 1 && key.front() == std::byte{1}; }
  bool has_null_value() const { return key_and_value.size() == key.size() + 1 && key_and_value.back() == std::byte{1}; }
  bool has_header(std::string_view name) const;
  bool has_header_like(std::string_view prefix) const;
};

std::vector<std::byte> encode_header(std::string_view name, std::string_view value);

// The reader's current record in one piece. The size of a compressed batch does not tell how much memory that takes, so
// only one thread at a time holds a copy of a large record. A thread must not have two of these objects.
class WholeContent {
 public:
  // `size` is that of the record's head.
  WholeContent(RecordReader& reader, std::size_t size) : bytes_(reader.read_content()) {
    if (bytes_.size() < size) join_pieces(reader, size);
  }

  // Shorter if the reader has failed.
  std::span<const std::byte> bytes() const { return bytes_; }

 private:
  void join_pieces(RecordReader& reader, std::size_t size);

  std::unique_lock<std::mutex> turn_;
  std::vector<std::byte> copy_;
  std::span<const std::byte> bytes_;
};

}  // namespace codec
