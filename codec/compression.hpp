#pragma once
#include <cstddef>
#include <cstdint>

namespace codec {

// How the records of a batch are packed, as the low bits of its attributes have it.
enum class Compression : std::int16_t { none = 0, gzip = 1, snappy = 2, lz4 = 3, zstd = 4 };

inline constexpr std::int16_t compression_mask = 7;
inline constexpr std::size_t decompressed_max = 64 << 20;  // bytes

}  // namespace codec
