#pragma once
#include <chrono>
#include <utility>

#include "codec/record_batch.hpp"
#include "mapping/producer_id.hpp"

// Which batches a merge joins with `batches: join`.
namespace proxy {

// Kafka's default for max.message.bytes. Larger batches would surprise the topic's consumers.
inline constexpr std::size_t joined_size_max = 1 << 20;

// A batch with a mapped ID is never joined, because that ID keeps its records from circulating.
inline bool is_chained(const codec::RecordBatchHeader& header) {
  return header.producer_id < mapping::no_producer_id.value;
}

// Below 8 KiB, a request for each batch costs a broker more than its bytes do.
inline bool is_small(const codec::RecordBatchHeader& header) {
  return header.size() < 8 << 10;
}

// The time in which the merge's thread joins one stored byte. A compressed one stands for several.
inline std::chrono::nanoseconds join_time_per_byte(codec::Compression compression) {
  using namespace std::chrono_literals;
  switch (compression) {
    case codec::Compression::none: return 1ns;
    case codec::Compression::snappy:
    case codec::Compression::lz4: return 6ns;
    case codec::Compression::zstd: return 20ns;
    case codec::Compression::gzip: break;
  }
  return 120ns;
}

// A partition has one request in flight, so a batch that is sent by itself delays the merge by `request_time`. Joining
// is faster if that exceeds the work, unless the batch fills most of a joined one anyway.
inline bool gains_from_joining(const codec::RecordBatchHeader& header, codec::Compression joined, std::size_t size_max,
                               std::chrono::nanoseconds request_time) {
  return std::cmp_less(header.size(), std::min(size_max, joined_size_max) / 3 * 2) &&
         header.size() * join_time_per_byte(joined) < request_time;
}

}  // namespace proxy
