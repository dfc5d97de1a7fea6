#pragma once
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "codec/compression.hpp"
#include "codec/record_batch.hpp"

// What a broker does to the bytes of a record batch.
namespace memory {

using Bytes = std::vector<std::byte>;
using Header = codec::RecordBatchHeader;

inline constexpr std::int64_t marker_size = 78;

struct Stored {
  std::int64_t offset;
  std::int64_t timestamp;
  std::optional<std::string> key;
  std::optional<std::string> value;

  bool operator==(const Stored&) const = default;
};

// A record inside a batch. The views last until the visitor returns.
struct RecordView {
  std::int64_t offset;
  std::int64_t timestamp;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::span<const std::byte> content;  // key, value and headers as encoded

  Stored copy() const {
    return {offset, timestamp, std::optional<std::string>(key), std::optional<std::string>(value)};
  }
};

struct Marker {
  std::int64_t producer_id;
  std::int16_t producer_epoch;
  std::int32_t coordinator_epoch;
  bool commits;
};

// False if the batch is corrupt.
bool visit_records(std::span<const std::byte> batch, const std::function<void(const RecordView&)>& visit);

// The batch with only some of its records, at their offsets. Without any, only its header is left.
Bytes filter_batch(std::span<const std::byte> batch, codec::Compression compression,
                   const std::function<bool(const RecordView&)>& keeps);

codec::Compression compression_of(const Header& header);
bool has_valid_crc(std::span<const std::byte> batch);
std::array<std::byte, marker_size> encode_marker(const Marker& marker, std::int64_t timestamp);
// One compressed transactional batch of `count` records with equal keys.
Bytes transactional_filler(std::int32_t count, std::int64_t producer_id, std::int64_t timestamp);

}  // namespace memory
