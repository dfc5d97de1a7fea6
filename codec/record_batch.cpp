#include "codec/record_batch.hpp"

#include <algorithm>
#include <span>

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"

namespace codec {

bool RecordsEntryHead::is_well_formed() const {
  constexpr std::int32_t legacy_length_min = 14;  // checksum, magic, attributes, and the lengths of key and value
  constexpr auto batch_length_min = static_cast<std::int32_t>(sizeof(RecordBatchHeader)) - bytes_before_length_counts;
  switch (magic) {
    case 0:
    case 1: return length >= legacy_length_min;
    case 2: return length >= batch_length_min;
    default: return false;
  }
}

std::span<std::byte> take_batch(std::span<std::byte>& records) {
  if (records.size() < sizeof(RecordsEntryHead)) return {};
  const auto head = load<RecordsEntryHead>(records);
  if (!head.is_well_formed() || head.size() > static_cast<std::int64_t>(records.size())) return {};
  const auto entry = records.first(static_cast<std::size_t>(head.size()));
  records = records.subspan(entry.size());
  // Each length decides where the next one is, so a walk over small batches would wait for memory at every step.
  if (const auto ahead = 8 * entry.size(); ahead < records.size()) __builtin_prefetch(&records[ahead]);
  return entry;
}

[[gnu::flatten]] void rewrite_producer_id(RecordBatchHeader& batch, std::int64_t producer_id) {
  constexpr auto end_of_producer_id = offsetof(RecordBatchHeader, producer_epoch);
  const auto before = batch.producer_id;
  batch.producer_id = producer_id;
  batch.crc = crc32c_patch(batch.crc, std::as_bytes(std::span<const boost::endian::big_int64_t, 1>(&before, 1)),
                           std::as_bytes(std::span<const boost::endian::big_int64_t, 1>(&batch.producer_id, 1)),
                           static_cast<std::uint64_t>(batch.size()) - end_of_producer_id);
}

void replace_header(const RecordBatchHeader& before, RecordBatchHeader& after) {
  constexpr std::size_t begin = offsetof(RecordBatchHeader, attributes), step = 8;
  static_assert((sizeof before - begin) % step == 0);
  const auto old_bytes = std::as_bytes(std::span(&before, 1)), new_bytes = std::as_bytes(std::span(&after, 1));
  std::uint32_t crc = before.crc;
  for (std::size_t at = begin; at < sizeof before; at += step) {
    const auto from = old_bytes.subspan(at).first<step>(), to = new_bytes.subspan(at).first<step>();
    if (!std::ranges::equal(from, to))
      crc = crc32c_patch(crc, from, to, static_cast<std::uint64_t>(before.size()) - at - step);
  }
  after.crc = crc;
}

void clear_attributes(RecordBatchHeader& batch, std::int16_t bits) {
  const auto before = batch;
  batch.attributes = static_cast<std::int16_t>(batch.attributes & ~bits);
  replace_header(before, batch);
}

void make_refusable(RecordBatchHeader& batch) {
  batch.base_offset = 1;
  // A second call must not restore the checksum, as it would if this inverted bits.
  batch.crc = batch.crc == 0 ? 1 : 0;
}

}  // namespace codec
