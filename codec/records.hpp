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

// A batch of magic 2 as a producer makes it, complete with its checksum. At least one record.
std::vector<std::byte> build_batch(std::span<const Record> records, const BatchOptions& options);

// The records of a whole batch, their headers left out.
Result<std::vector<Record>> read_batch(std::span<const std::byte> batch);

}  // namespace codec
