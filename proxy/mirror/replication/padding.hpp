#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

// Padding advances an empty partition to the source's log start offset and is then deleted. Its records have neither
// key nor value. A source may have such records too, so the last one of each batch has the header `mirrorpid.filler`.
namespace proxy {

// The most records in a padding batch of at most `size_max` bytes.
std::int32_t padding_count_max(std::size_t size_max);
std::vector<std::byte> make_padding(std::int32_t count);
// Takes a batch from a log: padding has a mirror's producer id.
bool is_padding(std::span<const std::byte> batch);

}  // namespace proxy
