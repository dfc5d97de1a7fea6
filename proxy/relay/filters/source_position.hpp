#pragma once
#include <cstdint>

namespace proxy {

// Where a batch stands in what its client sends, as far as its header shows that. The batches in flight are close to
// each other, so 32 bits of each number are enough.
struct SourcePosition {
  std::uint32_t offset = 0;    // at the source; 0 if the client does not send it
  std::uint32_t producer = 0;  // a hash of its ID; 0 if there is none
  std::uint32_t sequence = 0;
  std::int16_t epoch = 0;
  bool is_from_log = false;  // otherwise the client seems to be the producer itself

  bool operator==(const SourcePosition&) const = default;

  // Whether both begin at the same known position.
  bool replaces(const SourcePosition& other) const { return *this == other && (offset != 0 || producer != 0); }

  // Whether the headers show that `other` does not precede this batch in a source partition. It follows this batch, is
  // replaced by it, or comes from another source partition.
  bool may_pass(const SourcePosition& other) const {
    if (replaces(other)) return true;
    if (offset != 0 && other.offset != 0) return static_cast<std::int32_t>(offset - other.offset) < 0;
    // Sequences have 31 bits, and wrap around.
    return producer != 0 && producer == other.producer && epoch == other.epoch &&
           static_cast<std::int32_t>((sequence - other.sequence) << 1U) < 0;
  }

  // A producer raises its epoch when it gives a batch up. As at a broker, only the sequence 0 begins the new epoch:
  // Java sends later ones while the batches that it has renumbered are still in flight with the old epoch.
  bool fences(const SourcePosition& other) const {
    return !is_from_log && !other.is_from_log && producer != 0 && producer == other.producer && epoch > other.epoch &&
           sequence == 0;
  }
};

}  // namespace proxy
