#pragma once
#include <cstddef>
#include <span>

#include "proxy/relay/filters/stream_setup.hpp"

namespace proxy {

// What the bytes that have arrived of a Produce request show, before any of them is forwarded. Once its size has left,
// a request can neither wait nor be rebuilt.
struct ProducePreview {
  // Clients' requests have their first batch header within this many bytes.
  static constexpr std::size_t prefix_size = 1024;

  bool expects_response = false;  // its acks have been read, and are not 0
  bool has_records = false;       // of at least one partition
  bool is_complete = false;       // no further partition with a batch can follow
  bool is_plain = false;          // it has arrived whole, and codec::PlainProduce can read it
  // These concern the first batch of each partition that was seen: see copied_batch.hpp.
  bool has_copy = false;
  bool has_unfit_copy = false;
  bool may_need_salt = false;  // only with acks=0
  // The number of its batches if it is plain, has acks=0, and has one bare batch in each partition of ordinary topics.
  // Otherwise 0.
  std::uint32_t bare_batches = 0;
};

// `window` begins with the request's head, and may end anywhere behind that.
ProducePreview preview_produce(std::span<std::byte> window, const StreamSetup& setup);

}  // namespace proxy
