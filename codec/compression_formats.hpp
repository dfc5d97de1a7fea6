#pragma once
#include <array>
#include <cstddef>
#include <cstdint>

// Constants of the frame formats that the compressor and the decompressor share.
namespace codec {

// The header of a snappy-java stream: magic, version, oldest compatible version. Blocks follow, each behind its size.
inline constexpr std::array<unsigned char, 16> snappy_header{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0,
                                                             0,    0,   0,   1,   0,   0,   0,   1};
inline constexpr std::size_t snappy_magic_size = 8;

inline constexpr std::uint32_t lz4_magic = 0x184d2204;
inline constexpr std::uint32_t lz4_stored_bit = 0x80000000;  // in a block's size: the block is not compressed

}  // namespace codec
