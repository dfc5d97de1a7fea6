#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "codec/compression.hpp"
#include "codec/compressor.hpp"

namespace codec {

struct BatchOptions {
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t base_sequence = -1;
  Compression compression = Compression::none;
  bool is_transactional = false;
  bool is_control = false;
};

// Writes a batch of records with consecutive offsets. It compresses as it goes, so it holds only the compressed batch.
class BatchWriter {
 public:
  // Timestamps are stored as differences from `base_timestamp`, by default the first record's.
  explicit BatchWriter(Compression compression, std::optional<std::int64_t> base_timestamp = {},
                       Effort effort = Effort::usual);

  // Before the first record: all records will take about so many bytes.
  void reserve(std::size_t size) { records_.reserve(size); }
  // Exactly `content_size` bytes must be appended before the next record or finish().
  void begin_record(std::int64_t timestamp, std::size_t content_size);
  void append_content(std::span<const std::byte> piece) { records_.append(piece); }

  std::int32_t count() const { return count_; }
  std::size_t size() const { return records_.size(); }  // bytes of records before compression
  std::size_t compressed_size() const { return records_.output_size(); }
  std::size_t compressed_size_max() const { return records_.output_size_max(); }  // once it is finished

  // Returns a batch of magic 2 as a producer sends it, and leaves the writer empty. Brokers require at least one
  // record. The constructor's compression applies, not that of `options`.
  std::vector<std::byte> finish(const BatchOptions& options = {});

 private:
  Compressor records_;
  std::optional<std::int64_t> fixed_base_timestamp_;
  std::int32_t count_ = 0;
  std::int64_t base_timestamp_ = 0;
  std::int64_t max_timestamp_ = 0;
};

}  // namespace codec
