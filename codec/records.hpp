#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "codec/batch_writer.hpp"
#include "codec/compression.hpp"
#include "codec/error.hpp"
#include "codec/record_batch.hpp"

namespace codec {

// What a producer puts into a batch; the batch itself, as it is sent and stored, is in record_batch.hpp.
struct Record {
  std::int64_t timestamp;  // milliseconds since 1970
  std::optional<std::string> key;
  std::string value;

  bool operator==(const Record&) const = default;
};

// Key, value and headers of a record, as they are encoded in every batch that it ever stands in.
using RecordContent = std::span<const std::byte>;
bool has_value(RecordContent content);  // else it is a tombstone
// As encoded, with its length: equal for equal keys.
std::span<const std::byte> key_of(RecordContent content);

// A record in a log.
struct StoredRecord {
  std::int64_t offset;
  std::int64_t timestamp;  // milliseconds since 1970: the producer's, or the broker's (LogAppendTime)
  RecordContent content;
};

// The records of a whole batch, whose checksum must be right. A view into the batch, or into what it was decompressed
// to.
struct StoredRecords {
  std::vector<std::byte> decompressed;
  std::vector<StoredRecord> records;
};
Result<StoredRecords> read_stored(std::span<const std::byte> batch);

// Makes one batch of records, whose offsets follow each other.
class BatchBuilder {
 public:
  void add(std::int64_t timestamp, RecordContent content);

  // So many bytes of records will come.
  void reserve(std::size_t size) { writer_.reserve(size); }

  std::int32_t count() const { return writer_.count(); }
  std::size_t size() const { return writer_.size(); }  // bytes of records, before compression

  // A batch of magic 2 as a producer makes it, complete with its checksum. At least one record. The builder is empty
  // again.
  std::vector<std::byte> finish(const BatchOptions& options);

 private:
  BatchWriter writer_{Compression::none};  // the compression is known only in finish()
};

// The same of records as people write them. At least one record.
std::vector<std::byte> build_batch(std::span<const Record> records, const BatchOptions& options);

// The records of a whole batch, their headers left out.
Result<std::vector<Record>> read_batch(std::span<const std::byte> batch);

}  // namespace codec
