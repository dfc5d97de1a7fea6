#pragma once
#include "proxy/mirror/replication/read.hpp"

namespace proxy {

// Both logs of a partition, at their leaders.
struct LogPair {
  LogView source;
  LogView destination;
};

struct OffsetRange {
  std::int64_t from = 0, to = 0;

  bool contains(std::int64_t offset) const { return from <= offset && offset < to; }
};

// What the comparison learned about the end of the copy.
struct Tail {
  std::int64_t source_start = 0;
  std::int64_t source_stable_offset = 0;
  bool ends_with_padding = false;
  std::int64_t timestamp = 0;  // of the newest record compared
  EpochMark source_epoch = {};
  std::optional<BatchFingerprint> source_batch = {};
};

// Checks that the destination's log, which ends at `end`, is a copy of the source's; throws DivergedError if not.
//
// It compares everything after the checkpoint, and goes further back until a record is the same on both sides. If
// compaction or retention left nothing to compare, the mirror's producer id counts as evidence, unless the checkpoint
// says that the logs were found to differ. In `uncompacted`, compaction does not explain a marker in place of a record.
Async<Tail> compare_tails(const PartitionLink& link, LogPair logs, std::int64_t end,
                          std::optional<Checkpoint> checkpoint, OffsetRange uncompacted = {});

}  // namespace proxy
