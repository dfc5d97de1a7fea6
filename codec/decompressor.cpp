#include "codec/decompressor.hpp"

#include <lz4.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <boost/endian/arithmetic.hpp>
#include <cstring>
#include <new>
#include <utility>

#include "codec/byte_span.hpp"
#include "codec/compression_formats.hpp"
#include "codec/context_pool.hpp"
#include "codec/frame.hpp"
#include "codec/snappy_block.hpp"

namespace codec {
namespace {

using View = std::span<const std::byte>;

// Output buffers stay uninitialized: clearing one would take longer than reading a small batch.
using Buffer = std::unique_ptr<std::byte[]>;
Buffer make_buffer(std::size_t size) {
  return std::make_unique_for_overwrite<std::byte[]>(size);
}

constexpr std::size_t piece_size = 64 << 10;

// Parses member headers itself, because zlib rejects reserved flags that Java's GZIPInputStream ignores.
class GzipDecompressor final : public Decompressor {
 public:
  explicit GzipDecompressor(View input) : input_(input) {
    if (inflateInit2(&stream_, -MAX_WBITS) != Z_OK) throw std::bad_alloc();
  }
  ~GzipDecompressor() override { inflateEnd(&stream_); }
  std::size_t memory() const override { return 2 * piece_size; }

 private:
  State advance(View& piece) override {
    if (!std::exchange(has_begun_, true) && !begin_member()) return State::failed;
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<std::byte*>(input_.data()));
    stream_.avail_in = static_cast<uInt>(input_.size());
    stream_.next_out = reinterpret_cast<Bytef*>(buffer_.get());
    stream_.avail_out = piece_size;
    const int result = inflate(&stream_, Z_NO_FLUSH);
    input_ = input_.last(stream_.avail_in);
    piece = {buffer_.get(), piece_size - stream_.avail_out};
    if (result == Z_OK) return State::reading;
    constexpr std::size_t trailer_size = 8;
    if (result != Z_STREAM_END || take_front(input_, trailer_size).size() < trailer_size) return State::failed;
    return begin_member() ? State::reading : State::ended;
  }

  bool begin_member() {
    constexpr std::uint32_t magic_and_method = 0x088b1f;
    constexpr std::uint32_t has_checksum = 2, has_extra = 4, has_name = 8, has_comment = 16;
    const auto header = input_;
    if (take_little_endian(input_, 3) != magic_and_method) return false;
    const auto flags = take_little_endian(input_, 1);
    take_front(input_, 6);  // time, level, operating system
    if ((flags & has_extra) != 0) take_front(input_, take_little_endian(input_, 2));
    if ((flags & has_name) != 0) skip_string();
    if ((flags & has_comment) != 0) skip_string();
    if ((flags & has_checksum) != 0) {  // Java takes a later member with a wrong header checksum for trailing bytes
      const auto crc = crc32_z(0, reinterpret_cast<const Bytef*>(header.data()), header.size() - input_.size());
      if (take_little_endian(input_, 2) != (crc & 0xffff)) return false;
    }
    return !input_.empty() && inflateReset(&stream_) == Z_OK;
  }

  void skip_string() {
    take_front(input_, static_cast<std::size_t>(std::ranges::find(input_, std::byte{}) - input_.begin()) + 1);
  }

  View input_;
  Buffer buffer_ = make_buffer(piece_size);
  z_stream stream_{};
  bool has_begun_ = false;
};

// Reads concatenated snappy-java streams, or one raw block.
class SnappyDecompressor final : public Decompressor {
 public:
  explicit SnappyDecompressor(View input) : input_(input), is_raw_(!is_at_header()) {}
  std::size_t memory() const override { return block_.memory(); }

 private:
  State advance(View& piece) override {
    piece = block_.read();
    if (!piece.empty()) return State::reading;
    if (std::exchange(is_raw_, false)) return open_block(input_.size());
    while (is_at_header()) take_front(input_, snappy_header.size());
    if (input_.size() < 4) return State::ended;
    return open_block(load<boost::endian::big_uint32_t>(take_front(input_, 4)));
  }

  State open_block(std::size_t size) {
    return size <= input_.size() && block_.open(take_front(input_, size)) ? State::reading : State::failed;
  }

  bool is_at_header() const {
    return input_.size() >= snappy_header.size() &&
           std::memcmp(input_.data(), snappy_header.data(), snappy_magic_size) == 0;
  }

  View input_;
  bool is_raw_;
  SnappyBlockReader block_;
};

// Parses the frame itself, because liblz4 verifies the content size and the content checksum, which Kafka ignores.
class Lz4Decompressor final : public Decompressor {
 public:
  explicit Lz4Decompressor(View input) : input_(input) {}
  std::size_t memory() const override { return buffer_size_; }

 private:
  State advance(View& piece) override {
    if ((!buffer_ && !read_header()) || input_.size() < 4) return State::failed;
    const auto field = take_little_endian(input_, 4);
    const auto size = field & ~lz4_stored_bit;
    if (size == 0) return State::ended;  // Kafka ignores whatever follows the end mark, even another frame
    if (size > input_.size()) return State::failed;
    const auto block = take_front(input_, size);
    if (has_block_checksums_) take_front(input_, 4);
    if ((field & lz4_stored_bit) != 0) {
      piece = block;
      return State::reading;
    }
    const int written =
        LZ4_decompress_safe(reinterpret_cast<const char*>(block.data()), reinterpret_cast<char*>(buffer_.get()),
                            static_cast<int>(size), static_cast<int>(buffer_size_));
    if (written < 0) return State::failed;
    piece = {buffer_.get(), static_cast<std::size_t>(written)};
    return State::reading;
  }

  bool read_header() {
    constexpr std::uint32_t version_1_independent = 0x60, block_checksums = 0x10, content_size = 8,
                            content_checksum = 4;
    if (take_little_endian(input_, 4) != lz4_magic) return false;
    const auto flags = take_little_endian(input_, 1);
    const auto size_code = take_little_endian(input_, 1) >> 4;
    if ((flags & ~(block_checksums | content_size | content_checksum)) != version_1_independent) return false;
    if (size_code < 4 || size_code > 7) return false;
    has_block_checksums_ = (flags & block_checksums) != 0;
    if ((flags & content_size) != 0) take_front(input_, 8);
    take_front(input_, 1);  // the descriptor's checksum
    // A tiny batch may announce blocks of 4 MiB, but cannot expand to that.
    constexpr std::size_t expansion_max = 255;
    buffer_size_ = std::min(std::size_t{1} << (2 * size_code + 8), expansion_max * input_.size());
    buffer_ = make_buffer(buffer_size_);
    return true;
  }

  View input_;
  Buffer buffer_;
  std::size_t buffer_size_ = 0;
  bool has_block_checksums_ = false;
};

// Keeps libzstd's default limit of 128 MiB for the window, as brokers do.
class ZstdDecompressor final : public Decompressor {
 public:
  explicit ZstdDecompressor(View input) : input_{input.data(), input.size(), 0} {
    if (!context_->state) throw std::bad_alloc();
  }
  std::size_t memory() const override { return piece_size + (context_ ? ZSTD_sizeof_DCtx(context_->state.get()) : 0); }

 private:
  struct Context {
    std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> state{ZSTD_createDCtx(), &ZSTD_freeDCtx};
  };

  State advance(View& piece) override {
    ZSTD_outBuffer output{buffer_.get(), piece_size, 0};
    const auto position = input_.pos;
    const auto missing = ZSTD_decompressStream(context_->state.get(), &output, &input_);
    if (ZSTD_isError(missing) != 0) return State::failed;
    piece = {buffer_.get(), output.pos};
    if (missing > 0 || input_.pos < input_.size)
      return piece.empty() && input_.pos == position ? State::failed : State::reading;
    constexpr std::size_t idle_size_max = 9 << 20;  // holds the windows of compression levels up to 19
    if (ZSTD_sizeof_DCtx(context_->state.get()) <= idle_size_max) {
      ZSTD_DCtx_reset(context_->state.get(), ZSTD_reset_session_only);
      ContextPool<Context>::keep(std::move(context_));
    }
    return State::ended;
  }

  ZSTD_inBuffer input_;
  std::unique_ptr<Context> context_ = ContextPool<Context>::take();
  Buffer buffer_ = make_buffer(piece_size);
};

}  // namespace

View Decompressor::read() {
  View piece;
  while (piece.empty() && state_ == State::reading) state_ = advance(piece);
  return piece;
}

std::unique_ptr<Decompressor> make_decompressor(View input, Compression compression) {
  switch (compression) {
    case Compression::none: break;
    case Compression::gzip: return std::make_unique<GzipDecompressor>(input);
    case Compression::snappy: return std::make_unique<SnappyDecompressor>(input);
    case Compression::lz4: return std::make_unique<Lz4Decompressor>(input);
    case Compression::zstd: return std::make_unique<ZstdDecompressor>(input);
  }
  return nullptr;
}

}  // namespace codec
