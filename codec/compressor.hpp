#pragma once
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "codec/compression.hpp"

namespace codec {

// Compresses a stream block by block into a single frame, in the variant that Kafka's Java producer writes.
class Compressor {
 public:
  // The part that differs between codecs. One encoder writes one frame.
  class Encoder {
   public:
    virtual ~Encoder() = default;
    virtual void encode(std::span<const std::byte> block, bool is_last, std::vector<std::byte>& out) = 0;
  };

  // The output begins with `prefix_size` zeros, so that the caller can add a header without copying.
  explicit Compressor(Compression compression, std::size_t prefix_size = 0)
      : compression_(compression), prefix_size_(prefix_size) {}

  void append(std::span<const std::byte> bytes);

  // Returns the output and leaves the compressor empty.
  std::vector<std::byte> finish();

  Compression compression() const { return compression_; }
  std::size_t size() const { return size_; }  // bytes appended

 private:
  std::vector<std::byte>& output();
  void encode_block(bool is_last);

  Compression compression_;
  std::size_t prefix_size_;
  std::size_t size_ = 0;
  std::unique_ptr<Encoder> encoder_;  // created for the first block
  std::vector<std::byte> block_;      // input that is not yet compressed
  std::vector<std::byte> output_;
};

}  // namespace codec
