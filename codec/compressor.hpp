#pragma once
#include <cstddef>
#include <cstring>
#include <memory>
#include <span>
#include <vector>

#include "codec/compression.hpp"

namespace codec {

// `usual` is the default level of gzip and zstd. `fast` is the next lower one, whose output is up to 5 % larger.
enum class Effort { usual, fast };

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
  explicit Compressor(Compression compression, std::size_t prefix_size = 0, Effort effort = Effort::usual)
      : compression_(compression), effort_(effort), prefix_size_(prefix_size) {}

  // Inline, because a record is appended in several small pieces.
  void append(std::span<const std::byte> bytes) {
    size_ += bytes.size();
    if (bytes.size() > room_.size()) return append_blocks(bytes);
    fill(bytes);
  }
  // Announces so many more bytes, so that a large output is not copied while it grows.
  void expect(std::size_t size);
  // Before the first byte: about so many will follow. That spares an uncompressed output its reallocations.
  void reserve(std::size_t size);

  // Returns the output and leaves the compressor empty.
  std::vector<std::byte> finish();

  Compression compression() const { return compression_; }
  std::size_t size() const { return size_; }  // bytes appended
  std::size_t output_size() const { return output_.size(); }
  // What finish() would return at most, apart from a few bytes for each block.
  std::size_t output_size_max() const;

 private:
  void fill(std::span<const std::byte> bytes) {
    if (!bytes.empty()) std::memcpy(room_.data(), bytes.data(), bytes.size());
    room_ = room_.subspan(bytes.size());
  }
  void append_blocks(std::span<const std::byte> bytes);
  void append_plain(std::span<const std::byte> bytes);
  void close_room();
  std::vector<std::byte>& output();
  void encode_block(bool is_last);

  Compression compression_;
  Effort effort_;
  std::size_t prefix_size_;
  std::size_t size_ = 0;
  std::size_t expected_ = 0;            // the output's size at most, after expect()
  std::unique_ptr<Encoder> encoder_;    // created for the first block
  std::unique_ptr<std::byte[]> block_;  // input that is not yet compressed
  std::span<std::byte> room_;           // the unused end of the block, or without compression of the output
  std::vector<std::byte> output_;
};

}  // namespace codec
