#include "codec/compressor.hpp"

#include <lz4.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <boost/endian/arithmetic.hpp>
#include <new>
#include <stdexcept>
#include <utility>

#include "codec/byte_span.hpp"
#include "codec/compression_formats.hpp"
#include "codec/context_pool.hpp"
#include "codec/frame.hpp"

namespace codec {
namespace {

using Output = std::vector<std::byte>;
using View = std::span<const std::byte>;

constexpr std::size_t block_size = 64 << 10;  // the lz4 header announces this size
constexpr std::size_t output_step = 4 << 10;

std::span<std::byte> extend(Output& out, std::size_t size) {
  out.resize(out.size() + size);
  return std::span(out).last(size);
}

class GzipEncoder final : public Compressor::Encoder {
 public:
  explicit GzipEncoder(int level) {
    constexpr int gzip_window = MAX_WBITS + 16;  // selects the gzip header instead of zlib's
    if (deflateInit2(&stream_, level, Z_DEFLATED, gzip_window, 8, Z_DEFAULT_STRATEGY) != Z_OK) throw std::bad_alloc();
  }
  GzipEncoder(const GzipEncoder&) = delete;
  GzipEncoder& operator=(const GzipEncoder&) = delete;
  ~GzipEncoder() override { deflateEnd(&stream_); }

  void encode(View block, bool is_last, Output& out) override {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<std::byte*>(block.data()));
    stream_.avail_in = static_cast<uInt>(block.size());
    do {
      const auto room = extend(out, std::min(output_step, deflateBound(&stream_, block.size())));
      stream_.next_out = reinterpret_cast<Bytef*>(room.data());
      stream_.avail_out = static_cast<uInt>(room.size());
      deflate(&stream_, is_last ? Z_FINISH : Z_NO_FLUSH);
      out.resize(out.size() - stream_.avail_out);
    } while (stream_.avail_out == 0);
  }

 private:
  z_stream stream_{};
};

class SnappyEncoder final : public Compressor::Encoder {
 public:
  explicit SnappyEncoder(Output& out) { store(extend(out, snappy_header.size()), snappy_header); }

  void encode(View block, bool /*is_last*/, Output& out) override {
    constexpr std::size_t chunk_size = 32 << 10;  // as in snappy-java
    while (!block.empty()) {
      const auto chunk = take_front(block, chunk_size);
      const auto bound = snappy::MaxCompressedLength(chunk.size());
      const auto room = extend(out, 4 + bound);
      std::size_t size = 0;
      snappy::RawCompress(reinterpret_cast<const char*>(chunk.data()), chunk.size(), reinterpret_cast<char*>(&room[4]),
                          &size);
      store(room, boost::endian::big_uint32_t(static_cast<std::uint32_t>(size)));
      out.resize(out.size() - bound + size);
    }
  }
};

class Lz4Encoder final : public Compressor::Encoder {
 public:
  explicit Lz4Encoder(Output& out) {
    // The descriptor: version 1 with independent blocks (Kafka reads no others), blocks of 64 KiB, its own checksum.
    constexpr std::array<unsigned char, 3> descriptor{0x60, 0x40, 0x82};
    store(extend(out, 4), boost::endian::little_uint32_t(lz4_magic));
    store(extend(out, descriptor.size()), descriptor);
  }

  void encode(View block, bool is_last, Output& out) override {
    if (!block.empty()) {
      const auto room = extend(out, 4 + block.size());
      const auto plain_size = static_cast<int>(block.size());
      auto size = static_cast<std::uint32_t>(LZ4_compress_default(
          reinterpret_cast<const char*>(block.data()), reinterpret_cast<char*>(&room[4]), plain_size, plain_size - 1));
      if (size == 0) {  // the block does not shrink
        std::ranges::copy(block, &room[4]);
        size = static_cast<std::uint32_t>(block.size()) | lz4_stored_bit;
      }
      store(room, boost::endian::little_uint32_t(size));
      out.resize(out.size() - block.size() + (size & ~lz4_stored_bit));
    }
    if (is_last) extend(out, 4);  // the end mark
  }
};

class ZstdEncoder final : public Compressor::Encoder {
 public:
  ZstdEncoder(const Output& out, int level) : frame_begin_(out.size()) {
    if (!context_->state) throw std::bad_alloc();
    ZSTD_CCtx_setParameter(context_->state.get(), ZSTD_c_compressionLevel, level);
  }

  void encode(View block, bool is_last, Output& out) override {
    content_size_ += block.size();
    ZSTD_inBuffer input{block.data(), block.size(), 0};
    std::size_t unflushed = 0;
    do {
      auto& buffer = context_->buffer;
      ZSTD_outBuffer output{buffer.data(), buffer.size(), 0};
      unflushed = ZSTD_compressStream2(context_->state.get(), &output, &input, is_last ? ZSTD_e_end : ZSTD_e_continue);
      if (ZSTD_isError(unflushed) != 0) throw std::runtime_error(ZSTD_getErrorName(unflushed));
      out.insert(out.end(), buffer.data(), buffer.data() + output.pos);
    } while (input.pos < input.size || (is_last && unflushed > 0));
    if (!is_last) return;
    declare_content_size(out);
    ContextPool<Context>::keep(std::move(context_));
  }

 private:
  struct Context {
    std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> state{ZSTD_createCCtx(), &ZSTD_freeCCtx};
    // With room for the worst case, libzstd compresses a frame of one block without copying it.
    std::array<std::byte, ZSTD_COMPRESSBOUND(block_size)> buffer{};
  };

  // A streamed frame lacks the content size, without which kafka-python reads at most 1 MiB. The field follows the
  // magic number, the frame header descriptor and the window descriptor.
  void declare_content_size(Output& out) const {
    if (ZSTD_getFrameContentSize(&out[frame_begin_], out.size() - frame_begin_) != ZSTD_CONTENTSIZE_UNKNOWN) return;
    constexpr std::byte has_eight_byte_size{0xc0};
    out[frame_begin_ + 4] |= has_eight_byte_size;
    const auto field = out.insert(out.begin() + static_cast<std::ptrdiff_t>(frame_begin_ + 6), 8, std::byte{});
    store({field, 8}, boost::endian::little_uint64_t(content_size_));
  }

  std::unique_ptr<Context> context_ = ContextPool<Context>::take();
  std::size_t frame_begin_;
  std::uint64_t content_size_ = 0;
};

std::unique_ptr<Compressor::Encoder> begin_frame(Compression compression, Effort effort, Output& out) {
  const bool is_fast = effort == Effort::fast;
  switch (compression) {
    case Compression::none: break;
    case Compression::gzip: return std::make_unique<GzipEncoder>(is_fast ? 5 : Z_DEFAULT_COMPRESSION);
    case Compression::snappy: return std::make_unique<SnappyEncoder>(out);
    case Compression::lz4: return std::make_unique<Lz4Encoder>(out);
    case Compression::zstd: return std::make_unique<ZstdEncoder>(out, is_fast ? 2 : ZSTD_CLEVEL_DEFAULT);
  }
  throw std::invalid_argument("unknown compression type");
}

}  // namespace

void Compressor::expect(std::size_t size) {
  // The margin is for the blocks' headers and for the block that is being compressed.
  expected_ = std::max(output_.size(), size) + output_.size() + size / 64 + 4 * block_size;
  if (compression_ != Compression::none) return;
  close_room();
  if (output().size() + size > output_.capacity()) output_.reserve(expected_);
}

void Compressor::reserve(std::size_t size) {
  if (compression_ == Compression::none && size_ == 0) output().reserve(prefix_size_ + size);
}

// Without compression the room is the output's own end. It grows in steps that stay in the processor's cache.
void Compressor::append_plain(View bytes) {
  constexpr std::size_t step = 8 << 10;
  close_room();
  auto& out = output();
  out.insert(out.end(), bytes.begin(), bytes.end());
  room_ = extend(out, std::min(step, out.capacity() - out.size()));
}

void Compressor::close_room() {
  output_.resize(output_.size() - std::exchange(room_, {}).size());
}

void Compressor::append_blocks(View bytes) {
  if (compression_ == Compression::none) return append_plain(bytes);
  if (!block_) {
    block_ = std::make_unique_for_overwrite<std::byte[]>(block_size);
    room_ = {block_.get(), block_size};
  }
  while (!bytes.empty()) {
    if (room_.empty()) encode_block(false);
    fill(take_front(bytes, room_.size()));
  }
}

// Besides the open block, libzstd holds back input up to its own block size, and zlib less than that.
std::size_t Compressor::output_size_max() const {
  if (compression_ == Compression::none) return size_;
  const bool holds_back = compression_ == Compression::zstd || compression_ == Compression::gzip;
  return output_.size() + (block_ ? block_size - room_.size() : 0) + (holds_back ? ZSTD_BLOCKSIZE_MAX : 0);
}

Output Compressor::finish() {
  if (compression_ == Compression::none)
    close_room();
  else
    encode_block(true);
  encoder_.reset();
  size_ = expected_ = 0;
  // The output can wait long for its request, and is accounted for by its size.
  if (output_.capacity() > output_.size() + output_.size() / 4) output_.shrink_to_fit();
  return std::exchange(output(), {});
}

Output& Compressor::output() {
  if (output_.empty()) output_.resize(prefix_size_);
  return output_;
}

void Compressor::encode_block(bool is_last) {
  if (!encoder_) encoder_ = begin_frame(compression_, effort_, output());
  // Not at once, because the input may shrink to next to nothing.
  if (output_.size() > expected_ / 8 && output_.size() + 4 * block_size > output_.capacity())
    output_.reserve(expected_);
  const std::span block(block_.get(), block_ ? block_size : 0);
  encoder_->encode(block.first(block.size() - room_.size()), is_last, output_);
  room_ = block;
}

}  // namespace codec
