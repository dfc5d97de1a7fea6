#include "codec/record_reader.hpp"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "codec/snappy_block.hpp"
#include "tests/codec/raw_batches.hpp"
#include "tests/support/batches.hpp"
#include "tests/support/catch.hpp"

namespace codec {

using support::from_hex;

TEST_CASE("RecordReader reads every framing that brokers accept") {
  int accepted = 0;
  for (const auto& entry : std::filesystem::directory_iterator(FUZZ_CORPUS "/record_reader")) {
    const auto name = entry.path().filename().string();
    INFO(name);
    std::ifstream file(entry.path(), std::ios::binary);
    const std::vector<std::uint8_t> seed{std::istreambuf_iterator<char>(file), {}};
    const auto batch = support::raw_batch(seed.at(0), seed.at(1), std::as_bytes(std::span(seed)).subspan(2));
    RecordReader reader(batch);
    std::string records;
    while (const auto head = reader.next())
      records += std::to_string(head->offset) + " " + std::to_string(head->timestamp) + " " +
                 support::to_hex(reader.read_content()) + ";";
    CHECK(reader.failed() == (name.contains("rejected")));
    if (reader.failed()) continue;
    CHECK(records == "100 1000 026b0a76616c756500;101 1001 026b0a76616c756500;");
    ++accepted;
  }
  CHECK(accepted >= 19);
}

TEST_CASE("RecordReader returns no record of a batch with a bad header") {
  auto batch = build_batch(support::some_records(2), {});
  SECTION("CRC") {
    batch.back() ^= std::byte{1};
  }
  SECTION("length") {
    batch.pop_back();
  }
  SECTION("incomplete") {
    batch.resize(20);
  }
  SECTION("magic") {
    batch[offsetof(RecordBatchHeader, magic)] = std::byte{1};
  }
  SECTION("count") {
    batch = support::raw_batch(0, -1, {});
  }
  RecordReader reader(batch);
  CHECK(reader.failed());
  CHECK_FALSE(reader.next());
  CHECK(reader.read_content().empty());
}

TEST_CASE("RecordReader accepts an empty batch without a payload") {
  const auto batch = support::raw_batch(static_cast<std::uint8_t>(GENERATE(range(0, 5))), 0, {});
  RecordReader reader(batch);
  CHECK_FALSE(reader.next());
  CHECK_FALSE(reader.failed());
}

TEST_CASE("RecordReader reads uncompressed content in place") {
  const auto batch = build_batch(support::some_records(1, std::string(200'000, 'x')), {});
  RecordReader reader(batch);
  REQUIRE(reader.next());
  const auto content = reader.read_content();
  CHECK(content.data() + content.size() == batch.data() + batch.size());
}

TEST_CASE("RecordReader skips partly read content after a move") {
  const auto compression = static_cast<Compression>(GENERATE(range(0, 5)));
  const auto batch = build_batch(support::some_records(2, std::string(200'000, 'x')), {.compression = compression});
  RecordReader first(batch);
  REQUIRE(first.next());
  REQUIRE_FALSE(first.read_content().empty());
  auto reader = std::move(first);
  CHECK(reader.next().value().offset == 1);
  CHECK_FALSE(reader.next());
  CHECK_FALSE(reader.failed());
}

TEST_CASE("a large raw snappy block is read in pieces") {
  // 4 MiB: a literal of 256 bytes, then copies of all three kinds that repeat it.
  auto block = from_hex("80808002f0ff");
  for (int i = 0; i < 256; ++i) block.push_back(static_cast<std::byte>(i));
  const auto near = from_hex("3100de0001");  // 8 and 56 bytes from 256 back
  const auto far = from_hex("ff00000200");   // 64 bytes from 128 KiB back
  constexpr std::size_t size = 4 << 20;
  for (std::size_t at = 256; at < size; at += 64)
    std::ranges::copy(at < size / 2 ? near : far, std::back_inserter(block));

  SnappyBlockReader reader;
  SECTION("intact") {
    REQUIRE(reader.open(block));
    std::size_t at = 0;
    for (auto piece = reader.read(); !piece.empty(); piece = reader.read()) {
      CHECK(piece.size() < size / 2);
      REQUIRE(std::ranges::all_of(piece, [&](std::byte byte) { return byte == static_cast<std::byte>(at++); }));
    }
    CHECK(at == size);
  }
  SECTION("a copy from before the start") {
    block.back() = std::byte{1};
    CHECK_FALSE(reader.open(block));
  }
  SECTION("truncated") {
    CHECK_FALSE(reader.open(std::span(block).first(block.size() / 2)));
  }
}

}  // namespace codec
