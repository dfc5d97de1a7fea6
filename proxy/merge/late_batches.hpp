#pragma once
#include <unordered_set>

#include "proxy/copy/reading/read.hpp"
#include "proxy/merge/context.hpp"

namespace proxy {

using BatchKeys = std::unordered_set<std::uint64_t>;  // see batch_key()

// The keys of the longest run that can begin at the first of these offsets of the source.
Async<BatchKeys> keys_of_run(const MergeRoute& route, LogPair logs, bool is_shifted, OffsetRange offsets);

// A request can arrive after the search for it has ended, as from a frozen machine or behind a quota. Nothing can keep
// it out, so this watches the destination for a second copy of the batches that were sent again.
class LateBatches {
 public:
  static constexpr std::chrono::milliseconds duration = std::chrono::minutes(10);

  LateBatches(const MergeRoute& route, const Watch& watch, BatchKeys keys)
      : route_(route), watch_(watch), offset_(watch.offset), keys_(std::move(keys)) {}

  // Reads what was appended since the last call. Returns whether a batch is there twice, which ends the watch.
  Async<bool> look();
  bool is_over() const { return keys_.empty(); }
  const Watch& watch() const { return watch_; }

 private:
  const MergeRoute& route_;
  Watch watch_;
  std::int64_t offset_;
  std::size_t size_ = 0;  // read so far
  BatchKeys keys_, seen_;
};

}  // namespace proxy
