#include "codec/records.hpp"

#include <algorithm>
#include <utility>

#include "codec/cursor.hpp"
#include "codec/record_batch.hpp"
#include "codec/record_reader.hpp"
#include "codec/varint.hpp"

namespace codec {
namespace {

using Bytes = std::vector<std::byte>;

constexpr std::size_t record_head_min = 4;  // bytes: length, attributes, timestamp delta, offset delta

void append_varint(Bytes& out, std::int64_t value) {
  std::byte bytes[varint_size_max];
  out.insert(out.end(), bytes, bytes + write_varint(bytes, value));
}

void append_text(Bytes& out, const std::string& text) {
  append_varint(out, static_cast<std::int64_t>(text.size()));
  const auto bytes = std::as_bytes(std::span(text));
  out.insert(out.end(), bytes.begin(), bytes.end());
}

// Null is nothing.
std::optional<std::string> read_text(Cursor& in) {
  const auto size = read_varint(in);
  if (size < 0) return std::nullopt;
  const auto bytes = in.take(static_cast<std::size_t>(size));
  return std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size());
}

void append_content(Bytes& out, RecordReader& reader) {
  for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content())
    out.insert(out.end(), piece.begin(), piece.end());
}

}  // namespace

std::vector<std::byte> build_batch(std::span<const Record> records, const BatchOptions& options) {
  BatchWriter writer(options.compression);
  for (const auto& record : records) {
    Bytes content;
    if (record.key) {
      append_text(content, *record.key);
    } else {
      append_varint(content, -1);
    }
    append_text(content, record.value);
    append_varint(content, 0);  // headers
    writer.begin_record(record.timestamp, content.size());
    writer.append_content(content);
  }
  return writer.finish(options);
}

Result<std::vector<Record>> read_batch(std::span<const std::byte> batch) {
  std::vector<Record> records;
  std::size_t size = 0;
  RecordReader reader(batch);
  while (const auto head = reader.next()) {
    size += record_head_min + head->content_size;
    if (size > std::max(decompressed_max, batch.size())) return Error::bad_records;
    Bytes content;
    append_content(content, reader);
    Cursor in(content);
    Record record{head->timestamp, read_text(in), {}};
    record.value = read_text(in).value_or("");
    for (auto headers = read_varint(in); headers > 0 && in.good(); --headers) {
      read_text(in);
      read_text(in);
    }
    if (!in.good() || in.remaining() > 0) return Error::bad_records;
    records.push_back(std::move(record));
  }
  if (reader.failed()) return Error::bad_records;
  return records;
}

}  // namespace codec
