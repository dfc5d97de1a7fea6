#pragma once
#include <map>
#include <unordered_map>

#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/merge/matching/matcher.hpp"
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// A range of source offsets, and the keys by which its batches are recognised in the destination's log.
struct SourceBatches {
  OffsetRange range = {};
  std::unordered_map<std::uint64_t, std::int64_t> offsets = {};  // of those that are not joined, by batch_key()

  bool empty() const { return range.from >= range.to; }
};

// Reads the first 2,000 batches or 1 MiB of `offsets`. That is enough to notice delayed requests, because they carry
// the batches from `offsets.from` on, in order.
Async<SourceBatches> first_batches(const MergeRoute& route, LogPair logs, bool is_shifted, OffsetRange offsets);

// A request can arrive after the search for it has ended, as from a frozen machine or behind a quota. Nothing can keep
// it out, so this watches the destination for a second copy of the records that were sent again.
class LateBatches {
 public:
  static constexpr std::chrono::milliseconds duration = std::chrono::minutes(10);

  LateBatches(const MergeRoute& route, const Watch& watch, SourceBatches batches)
      : route_(route), watch_(watch), offset_(watch.offset), batches_(std::move(batches)) {}

  // Reads what was appended since the last call. Returns whether a record is there twice, which ends the watch.
  Async<bool> look();
  bool is_over() const { return batches_.empty(); }
  const Watch& watch() const { return watch_; }

 private:
  Async<std::optional<OffsetRange>> origin_of(Matcher& matcher, codec::RecordBatchHeader stored);
  bool see(OffsetRange offsets);

  const MergeRoute& route_;
  Watch watch_;
  std::int64_t offset_;
  std::size_t size_ = 0;  // read so far
  SourceBatches batches_;
  std::map<std::int64_t, std::int64_t> seen_;  // the source's offsets, from and to
};

}  // namespace proxy
