#include "codec/records.hpp"

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "tests/support/batches.hpp"
#include "tests/support/catch.hpp"

namespace codec {

using support::some_records;

TEST_CASE("a built batch has its checksum, its length and what it was told") {
  const auto records = some_records(5);
  const auto compression =
      GENERATE(Compression::none, Compression::gzip, Compression::snappy, Compression::lz4, Compression::zstd);
  const auto batch = build_batch(records, {.producer_id = 0x123456789a,
                                           .producer_epoch = 7,
                                           .base_sequence = 42,
                                           .compression = compression,
                                           .is_transactional = true});
  const auto header = load<RecordBatchHeader>(batch);
  CHECK(header.size() == static_cast<std::int64_t>(batch.size()));
  CHECK(header.crc == crc32c(std::span(batch).subspan(21)));
  CHECK(header.base_offset == 0);
  CHECK(header.magic == 2);
  CHECK(header.attributes == (static_cast<int>(compression) | 0x10));
  CHECK(header.last_offset_delta == 4);
  CHECK(header.record_count == 5);
  CHECK(header.base_timestamp == records[0].timestamp);
  CHECK(header.max_timestamp == records[0].timestamp);
  CHECK(header.producer_id == 0x123456789a);
  CHECK(header.producer_epoch == 7);
  CHECK(header.base_sequence == 42);
}

TEST_CASE("the records of a batch are read as they were written") {
  const auto compression =
      GENERATE(Compression::none, Compression::gzip, Compression::snappy, Compression::lz4, Compression::zstd);
  const auto count = GENERATE(1, 2, 300);
  // The longest value is more than a block of lz4.
  const auto text = GENERATE(std::string(), std::string("value"), std::string(70'000, 'x'));
  if (text.size() * static_cast<std::size_t>(count) > 1'000'000) return;
  const auto records = some_records(count, text);
  const auto read = read_batch(build_batch(records, {.compression = compression}));
  REQUIRE(read.has_value());
  CHECK(*read == records);
}

TEST_CASE("a batch with a flipped bit is not read") {
  auto batch = build_batch(some_records(3), {.compression = GENERATE(Compression::none, Compression::zstd)});
  batch.back() ^= std::byte{1};
  CHECK(read_batch(batch).error() == Error::bad_records);
}

TEST_CASE("a batch that the broker's clock stamped has one time for all its records") {
  auto batch = build_batch(some_records(3), {});
  const auto before = load<RecordBatchHeader>(batch);
  auto header = before;
  header.attributes = RecordBatchHeader::append_time_bit;
  header.max_timestamp = 77;
  replace_header(before, header);
  store(batch, header);
  const auto stored = read_batch(batch);
  REQUIRE(stored.has_value());
  for (const auto& record : *stored) CHECK(record.timestamp == 77);
}

TEST_CASE("a header is replaced with the checksum repaired, and one that was wrong stays wrong") {
  auto batch = build_batch(some_records(3), {.producer_id = 5});
  const auto before = load<RecordBatchHeader>(batch);
  auto after = before;
  after.attributes = 0;
  after.producer_id = std::int64_t{1} << 61;
  after.producer_epoch = 3;
  after.base_sequence = 99;
  replace_header(before, after);
  store(batch, after);
  CHECK(after.crc == crc32c(std::span(batch).subspan(21)));
  batch.back() ^= std::byte{1};
  CHECK(after.crc != crc32c(std::span(batch).subspan(21)));
}

TEST_CASE("read_batch refuses a compressed payload that is cut short or empty") {
  const auto compression = GENERATE(Compression::gzip, Compression::snappy, Compression::lz4, Compression::zstd);
  auto batch = build_batch(some_records(300), {.compression = compression});
  auto header = load<RecordBatchHeader>(batch);
  const auto removed = (batch.size() - sizeof(header)) / GENERATE(1U, 2U);
  batch.resize(batch.size() - removed);
  header.batch_length -= static_cast<std::int32_t>(removed);
  header.crc = crc32c(std::span(batch).subspan(21));
  store(batch, header);
  CHECK(read_batch(batch).error() == Error::bad_records);
}

TEST_CASE("read_batch refuses a batch that decompresses beyond its limit") {
  const std::vector<Record> records{{1, std::nullopt, std::string(decompressed_max, 'x')}};
  CHECK(read_batch(build_batch(records, {.compression = Compression::zstd})).error() == Error::bad_records);
}

}  // namespace codec
