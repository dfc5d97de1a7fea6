#include "codec/batch_writer.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "codec/varint.hpp"

namespace codec {

BatchWriter::BatchWriter(Compression compression, std::optional<std::int64_t> base_timestamp, Effort effort)
    : records_(compression, sizeof(RecordBatchHeader), effort), fixed_base_timestamp_(base_timestamp) {}

void BatchWriter::begin_record(std::int64_t timestamp, std::size_t content_size) {
  // The size comes from a record's length field, which in a corrupt batch can claim 2 GiB that never follow.
  constexpr std::size_t expected_size_max = 128 << 20;
  if (content_size > 1 << 20) records_.expect(std::min(content_size, expected_size_max));
  if (count_ == 0) {
    base_timestamp_ = fixed_base_timestamp_.value_or(timestamp);
    max_timestamp_ = timestamp;
  }
  max_timestamp_ = std::max(max_timestamp_, timestamp);
  // The delta between extreme timestamps wraps around, as it does in Java.
  const auto delta = static_cast<std::uint64_t>(timestamp) - static_cast<std::uint64_t>(base_timestamp_);
  std::array<std::byte, 1 + 2 * varint_size_max> head{};
  std::size_t head_size = 1;  // attributes
  head_size += write_varint(&head[head_size], static_cast<std::int64_t>(delta));
  head_size += write_varint(&head[head_size], count_++);
  std::array<std::byte, varint_size_max> length{};
  records_.append({length.data(), write_varint(length.data(), static_cast<std::int64_t>(head_size + content_size))});
  records_.append({head.data(), head_size});
}

std::vector<std::byte> BatchWriter::finish(const BatchOptions& options) {
  auto batch = records_.finish();
  RecordBatchHeader header{};
  header.magic = 2;
  header.partition_leader_epoch = -1;
  header.attributes = static_cast<std::int16_t>(static_cast<int>(records_.compression()) |
                                                (options.is_transactional ? RecordBatchHeader::transactional_bit : 0) |
                                                (options.is_control ? RecordBatchHeader::control_bit : 0));
  header.last_offset_delta = count_ - 1;
  header.base_timestamp = base_timestamp_;
  header.max_timestamp = max_timestamp_;
  header.producer_id = options.producer_id;
  header.producer_epoch = options.producer_epoch;
  header.base_sequence = options.base_sequence;
  header.record_count = std::exchange(count_, 0);
  header.batch_length = static_cast<std::int32_t>(batch.size() - RecordsEntryHead::bytes_before_length_counts);

  store(batch, header);
  header.crc = crc32c(std::span(batch).subspan(offsetof(RecordBatchHeader, attributes)));
  store(batch, header);
  return batch;
}

}  // namespace codec
