#pragma once
#include <cstdint>

namespace proxy {

// Where a batch stands in what its client sends, as far as its header shows that. The batches in flight are close to
// each other, so 32 bits of each number are enough.
struct SourcePosition {
  std::uint32_t offset = 0;    // at the source; 0 if the client does not send it
  std::uint32_t producer = 0;  // a hash of its ID and epoch; 0 if there is none
  std::uint32_t sequence = 0;

  // If true, `other` does not precede this batch in a source partition. Both may come from different ones.
  bool is_before(const SourcePosition& other) const {
    if (offset != 0 && other.offset != 0) return static_cast<std::int32_t>(offset - other.offset) < 0;
    // Sequences have 31 bits, and wrap around.
    return producer != 0 && producer == other.producer &&
           static_cast<std::int32_t>((sequence - other.sequence) << 1U) < 0;
  }
};

}  // namespace proxy
