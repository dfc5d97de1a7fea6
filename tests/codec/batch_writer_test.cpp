#include "codec/batch_writer.hpp"

#include <malloc.h>
#include <zstd.h>

#include <limits>
#include <random>

#include "tests/codec/raw_batches.hpp"
#include "tests/support/catch.hpp"

namespace codec {
namespace {

using support::Bytes;

// Sanitizers replace the allocator, so only builds without them measure anything.
std::size_t heap_size() {
  const auto info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

}  // namespace

TEST_CASE("BatchWriter keeps incompressible content and extreme timestamps, and is reusable") {
  const auto compression = static_cast<Compression>(GENERATE(range(0, 5)));
  const auto timestamps = {std::numeric_limits<std::int64_t>::max(), std::int64_t{-2}};
  std::mt19937 random(1);
  BatchWriter writer(compression);
  for (const auto size : {0U, 1U, 65'530U, 65'536U, 65'537U, 300'000U}) {
    CAPTURE(compression, size);
    Bytes content(size);
    std::ranges::generate(content, [&] { return static_cast<std::byte>(random()); });
    for (const auto timestamp : timestamps) {
      writer.begin_record(timestamp, size);
      auto moved = std::move(writer);
      moved.append_content(content);
      writer = std::move(moved);
    }
    CHECK(writer.count() == 2);
    CHECK(writer.size() > 2 * content.size());
    const auto batch = writer.finish({.compression = Compression::gzip});
    CHECK(load<RecordBatchHeader>(batch).attributes == static_cast<int>(compression));
    CHECK(writer.size() == 0);

    RecordReader reader(batch);
    for (const auto timestamp : timestamps) {
      CHECK(reader.next().value().timestamp == timestamp);
      if (size <= RecordReader::whole_content_max) {
        CHECK(std::ranges::equal(reader.read_content(), content));
      } else {
        CHECK(std::ranges::equal(support::whole_content(reader), content));
      }
    }
    CHECK_FALSE(reader.next());
    CHECK_FALSE(reader.failed());
  }
}

TEST_CASE("BatchWriter writes one zstd frame that declares its content size") {
  const Bytes content(GENERATE(10U, 3'000'000U));
  BatchWriter writer(Compression::zstd);
  writer.begin_record(0, content.size());
  writer.append_content(content);
  const auto size = writer.size();
  const auto batch = writer.finish();
  const auto frame = std::span(batch).subspan(sizeof(RecordBatchHeader));
  CHECK(ZSTD_getFrameContentSize(frame.data(), frame.size()) == size);
  CHECK(ZSTD_findFrameCompressedSize(frame.data(), frame.size()) == frame.size());
}

TEST_CASE("70 MB in one record or in many are written and read in bounded memory") {
  const auto compression = static_cast<Compression>(GENERATE(range(1, 5)));
  constexpr std::size_t total = 70'000'000;
  const Bytes zeros(50'000);
  const std::size_t record_size = GENERATE(50'000U, 70'000'000U);
  CAPTURE(compression, record_size);
  const auto heap_before = heap_size();

  BatchWriter writer(compression);
  for (std::size_t at = 0; at < total; at += zeros.size()) {
    if (at % record_size == 0) writer.begin_record(0, record_size);
    writer.append_content(zeros);
  }
  auto heap_peak = heap_size();
  const auto batch = writer.finish();

  RecordReader reader(batch);
  std::size_t size = 0;
  while (reader.next()) {
    for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content()) size += piece.size();
    heap_peak = std::max(heap_peak, heap_size());
  }
  CHECK_FALSE(reader.failed());
  CHECK(size == total);
  CHECK(heap_peak < heap_before + (10 << 20));
}

}  // namespace codec
