#include "tests/memory/batch.hpp"

#include <map>

#include "codec/compressor.hpp"
#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "codec/record_reader.hpp"
#include "codec/records.hpp"
#include "codec/varint.hpp"

namespace memory {
namespace {

std::uint32_t crc_of(std::span<const std::byte> batch) {
  return codec::crc32c(batch.subspan(offsetof(Header, attributes)));
}

// Stores the header, with the length and the CRC of the batch.
void finish(std::span<std::byte> batch, Header header) {
  header.batch_length =
      static_cast<std::int32_t>(std::ssize(batch) - codec::RecordsEntryHead::bytes_before_length_counts);
  codec::store(batch, header);
  header.crc = crc_of(batch);
  codec::store(batch, header);
}

// False if the field is cut off.
bool take_field(std::span<const std::byte>& rest, std::optional<std::string_view>& field) {
  std::size_t used = 0;
  const auto size = codec::decode_varint<std::int32_t>(
      [&] { return used < rest.size() ? std::to_integer<std::uint8_t>(rest[used++]) : std::uint8_t{0xff}; });
  rest = rest.subspan(used);
  if (!size || *size > std::ssize(rest)) return false;
  if (*size < 0) return true;
  field.emplace(reinterpret_cast<const char*>(rest.data()), static_cast<std::size_t>(*size));
  rest = rest.subspan(field->size());
  return true;
}

}  // namespace

bool visit_records(std::span<const std::byte> batch, const std::function<void(const RecordView&)>& visit) {
  codec::RecordReader reader(batch);
  Bytes joined;
  while (const auto head = reader.next()) {
    auto content = reader.read_content();
    if (content.size() < head->content_size) {
      joined.clear();
      for (; !content.empty(); content = reader.read_content())
        joined.insert(joined.end(), content.begin(), content.end());
      content = joined;
    }
    RecordView record{head->offset, head->timestamp, {}, {}, content};
    if (!take_field(content, record.key) || !take_field(content, record.value)) return false;
    visit(record);
  }
  return !reader.failed();
}

Bytes filter_batch(std::span<const std::byte> batch, codec::Compression compression,
                   const std::function<bool(const RecordView&)>& keeps) {
  auto header = codec::load<Header>(batch);
  codec::Compressor records(compression, sizeof header);
  std::int32_t count = 0;
  std::int64_t max_timestamp = -1;
  visit_records(batch, [&](const RecordView& record) {
    if (!keeps(record)) return;
    std::array<std::byte, 1 + 2 * codec::varint_size_max> head{};  // attributes, timestamp and offset
    auto head_size = 1 + codec::write_varint(&head[1], record.timestamp - header.base_timestamp);
    head_size += codec::write_varint(&head[head_size], record.offset - header.base_offset);
    std::array<std::byte, codec::varint_size_max> length{};
    const auto length_size =
        codec::write_varint(length.data(), static_cast<std::int64_t>(head_size + record.content.size()));
    records.append(std::span(length).first(length_size));
    records.append(std::span(head).first(head_size));
    records.append(record.content);
    max_timestamp = std::max(max_timestamp, record.timestamp);
    ++count;
  });
  auto result = count > 0 ? records.finish() : Bytes(sizeof header);
  header.attributes = static_cast<std::int16_t>((header.attributes & ~codec::compression_mask) |
                                                (count > 0 ? static_cast<int>(compression) : 0));
  header.record_count = count;
  if (count > 0)
    header.max_timestamp = max_timestamp;
  else
    header.base_timestamp = -1;
  finish(result, header);
  return result;
}

codec::Compression compression_of(const Header& header) {
  return static_cast<codec::Compression>(header.attributes & codec::compression_mask);
}

bool has_valid_crc(std::span<const std::byte> batch) {
  return codec::load<Header>(batch).crc == crc_of(batch);
}

std::array<std::byte, marker_size> encode_marker(const Marker& marker, std::int64_t timestamp) {
  // The lengths are zigzag varints.
  struct ControlRecord {
    std::uint8_t length = 32, attributes = 0, timestamp_delta = 0, offset_delta = 0, key_length = 8;
    boost::endian::big_int16_t key_version = 0, type = 0;
    std::uint8_t value_length = 12;
    boost::endian::big_int16_t value_version = 0;
    boost::endian::big_int32_t coordinator_epoch = 0;
    std::uint8_t headers = 0;
  } record;
  static_assert(sizeof(Header) + sizeof record == marker_size);
  record.type = static_cast<std::int16_t>(marker.commits);
  record.coordinator_epoch = marker.coordinator_epoch;
  Header header{};
  header.magic = 2;
  header.attributes = Header::transactional_bit | Header::control_bit;
  header.base_timestamp = header.max_timestamp = timestamp;
  header.producer_id = marker.producer_id;
  header.producer_epoch = marker.producer_epoch;
  header.base_sequence = -1;
  header.record_count = 1;
  std::array<std::byte, marker_size> batch{};
  codec::store(std::span(batch).subspan(sizeof header), record);
  finish(batch, header);
  return batch;
}

Bytes transactional_filler(std::int32_t count, std::int64_t producer_id, std::int64_t timestamp) {
  thread_local std::map<std::int32_t, Bytes> by_count;  // compressing takes longer than a simulated cutover
  auto& cached = by_count[count];
  if (cached.empty()) {
    const std::vector<codec::Record> records(static_cast<std::size_t>(count), {0, "aborted", ""});
    cached = codec::build_batch(records, {0, 0, 0, codec::Compression::gzip, true});
  }
  auto batch = cached;
  auto header = codec::load<Header>(batch);
  header.producer_id = producer_id;
  header.base_timestamp = header.max_timestamp = timestamp;
  finish(batch, header);
  return batch;
}

}  // namespace memory
