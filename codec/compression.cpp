#include "codec/compression.hpp"

#include "codec/compressor.hpp"
#include "codec/decompressor.hpp"

namespace codec {

std::vector<std::byte> compress(std::span<const std::byte> bytes, Compression compression) {
  Compressor compressor(compression);
  compressor.append(bytes);
  return compressor.finish();
}

std::optional<std::vector<std::byte>> decompress(std::span<const std::byte> bytes, Compression compression) {
  if (compression == Compression::none) return std::vector(bytes.begin(), bytes.end());
  const auto decompressor = make_decompressor(bytes, compression);
  if (!decompressor) return std::nullopt;
  std::vector<std::byte> out;
  for (auto piece = decompressor->read(); !piece.empty(); piece = decompressor->read()) {
    if (piece.size() > decompressed_max - out.size()) return std::nullopt;
    out.insert(out.end(), piece.begin(), piece.end());
  }
  if (decompressor->failed()) return std::nullopt;
  return out;
}

}  // namespace codec
