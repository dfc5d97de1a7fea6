#pragma once
#include "codec/produce_partitions.hpp"
#include "proxy/base/result.hpp"
#include "proxy/relay/filters/batch_place.hpp"

namespace proxy::rebuild {

// A batch whose header says that it has holes, no records, or the source's append time.
struct Candidate {
  codec::ProducePartition partition;
  std::span<std::byte> batch;
  std::size_t number;  // of the partition among those of the request, from 0

  BatchPlace place() const;
};

inline constexpr std::size_t candidates_max = 65'536;  // in one request

// Those of a whole Produce request, in their order. All other batches are forwarded as with `batches: keep`. It
// stops at one more than `candidates_max`.
Result<std::vector<Candidate>> find_candidates(std::span<std::byte> frame);

// The keys of the partitions with these numbers, which ascend, in a request that find_candidates() has read.
std::vector<PartitionKey> keys_of(std::span<std::byte> frame, std::span<const std::size_t> numbers);

}  // namespace proxy::rebuild
