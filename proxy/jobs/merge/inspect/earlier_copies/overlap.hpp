#pragma once
#include "proxy/jobs/merge/inspect/verify/topic_verification.hpp"

namespace proxy::inspect {

// A partition of the destination, by its offsets.
struct Extent {
  std::int64_t start = 0, stable = 0, end = 0;
};

struct SearchedTopic {
  std::string name;
  std::vector<Extent> partitions = {};
  std::optional<kafka::TopicConfig> config = {};  // nothing: it is empty, or may not be described

  bool has_records() const {
    return std::ranges::any_of(partitions, [](const Extent& one) { return one.start < one.end; });
  }
};

// The first offset that a partition would send, unless it has earlier copies.
inline std::int64_t first_unsent(const SurveyedPartition& partition) {
  return std::max(partition.position().value_or(partition.start()), partition.log_start);
}

// How many partitions of a cluster may be read at a time with so much memory.
inline std::size_t readers_for(std::size_t memory) {
  return std::clamp<std::size_t>(memory / (6 << 20), 1, 16);
}

// Whether a comparison could find any record of these partitions. A comparison reads the destination again for each
// set of source records that fits into memory, while this reads it at most twice.
Async<bool> may_overlap(Resources& resources, Partitions sources, const SearchedTopic& topic, std::size_t memory);

}  // namespace proxy::inspect
