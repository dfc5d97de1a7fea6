#include "proxy/merge/model/hashed_records.hpp"

#include <array>
#include <string_view>

#include "codec/byte_span.hpp"
#include "codec/record_content.hpp"

namespace proxy {
namespace {

std::uint64_t hash_bytes(std::span<const std::byte> bytes) {
  return std::hash<std::string_view>()({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

// The reader's pieces depend on the compression, so the content is hashed in blocks of a fixed size.
std::uint64_t hash_in_blocks(codec::RecordReader& reader, std::vector<std::byte>& block) {
  constexpr std::size_t block_size = 16 << 10;
  std::uint64_t hash = 0;
  block.clear();
  for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content()) {
    while (!piece.empty()) {
      const auto part = codec::take_front(piece, block_size - block.size());
      block.insert(block.end(), part.begin(), part.end());
      if (block.size() < block_size) continue;
      hash = hash_pair(hash, hash_bytes(block));
      block.clear();
    }
  }
  return hash_pair(hash, hash_bytes(block));
}

// `holes` ascend. Each is empty, or lies within `bytes`.
std::uint64_t hash_around(std::span<const std::byte> bytes, std::initializer_list<std::span<const std::byte>> holes) {
  std::optional<std::uint64_t> before;
  for (const auto hole : holes) {
    if (hole.empty()) continue;
    before = hash_pair(before.value_or(0), hash_bytes({bytes.data(), hole.data()}));
    bytes = {hole.data() + hole.size(), bytes.data() + bytes.size()};
  }
  return before ? hash_pair(*before, hash_bytes(bytes)) : hash_bytes(bytes);
}

HashedRecord hash_record(codec::RecordReader& reader, const codec::RecordHead& head, schemas::Parts translated,
                         std::vector<std::byte>& buffer) {
  constexpr std::size_t added_size_max = 1 << 10;
  if (head.content_size > headed_record_size_max + added_size_max)
    return {head.offset, head.timestamp, hash_in_blocks(reader, buffer), std::nullopt};
  const codec::WholeContent whole(reader, head.content_size);
  const auto content = whole.bytes();
  const auto parts = codec::RecordContent::parse(content).value_or(codec::RecordContent{content, {}});
  schemas::ByPart<std::span<const std::byte>> ids{};
  if (translated.key) ids.key = schemas::id_bytes(parts, schemas::Part::key);
  if (translated.value) ids.value = schemas::id_bytes(parts, schemas::Part::value);
  const auto start = hash_around(parts.key_and_value, {ids.key, ids.value});
  const auto with = [&](std::size_t size) {
    return size == 0 ? start : hash_pair(start, hash_bytes(parts.headers.first(size)));
  };
  HashedRecord record{head.offset, head.timestamp, with(parts.headers.size()), std::nullopt};
  if (parts.header_count > 0) record.bare = with(parts.headers.size() - parts.last_header_size);
  if (!parts.has_null_key()) record.key = hash_around(parts.key, {ids.key});
  if (!ids.key.empty()) record.schema_ids.key = schemas::decode_id(ids.key);
  if (!ids.value.empty()) record.schema_ids.value = schemas::decode_id(ids.value);
  record.is_tombstone = parts.has_null_value();
  return record;
}

}  // namespace

std::uint64_t hash_pair(std::uint64_t first, std::uint64_t second) {
  const std::array parts{first, second};
  return hash_bytes(std::as_bytes(std::span(parts)));
}

bool hash_records(std::span<const std::byte> batch, schemas::Parts translated, std::vector<HashedRecord>& records) {
  records.clear();
  codec::RecordReader reader(batch);
  std::vector<std::byte> buffer;
  for (auto head = reader.next(); head; head = reader.next())
    records.push_back(hash_record(reader, *head, translated, buffer));
  if (reader.failed()) records.clear();
  return !reader.failed();
}

std::vector<HashedRecord> hash_records(std::span<const std::byte> batch, schemas::Parts translated) {
  std::vector<HashedRecord> records;
  hash_records(batch, translated, records);
  return records;
}

}  // namespace proxy
