#pragma once
#include "codec/batch_writer.hpp"
#include "codec/record_reader.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/reading/write.hpp"

namespace proxy {

// Turns a slice of the source into consecutive writes, one at a time, so that memory stays at the slice's size.
//
// A batch is passed on as it is, without its transactional and delete horizon bits. It is rewritten if the destination
// would refuse or change it: partly compacted, too large, or with LogAppendTime. Small neighbours are merged, because
// a Produce request takes one batch per partition. Every record keeps its offset, timestamp, key, value and headers.
class WritePlan {
 public:
  // What ends the plan before the end of its slice.
  enum class Obstacle { none, corrupt_batch, padding };

  enum class Filler { markers, null_records };

  enum class SmallBatches { joined, kept };

  // The plan ends at offset `limit` at the latest.
  WritePlan(const LogSlice& slice, std::size_t batch_size_max, Filler filler = Filler::markers,
            std::int64_t limit = INT64_MAX, SmallBatches small_batches = SmallBatches::joined);

  std::optional<Write> next();

  Obstacle obstacle() const { return obstacle_; }
  // Whether compaction has removed records from the slice.
  bool has_compaction_gaps() const { return has_compaction_gaps_; }
  // Whether a merge or the proxy has mapped the producer ID of a batch in the slice.
  bool has_mapped_batch() const;

 private:
  void select_batches(const LogSlice& slice);
  codec::RecordBatchHeader header() const;
  bool is_small(std::size_t index) const;
  bool is_mergeable(std::size_t index, codec::Compression compression) const;
  bool needs_rewrite() const;
  void open_batch();
  void next_record();
  std::size_t rewritten_size_max(codec::Compression compression) const;
  bool record_fits(std::size_t written) const;
  Write fill_hole(std::int64_t end, std::int32_t epoch);
  Write pass_batch();
  Write rewrite_records();

  std::shared_ptr<const void> owner_;
  std::size_t batch_size_max_;
  Filler filler_;
  std::int64_t limit_;
  SmallBatches small_batches_;
  std::vector<std::span<std::byte>> batches_;  // those with committed records
  std::size_t slice_size_;                     // 0 while seeding
  std::int64_t position_;
  EpochMark end_;
  Obstacle obstacle_ = Obstacle::none;
  bool has_compaction_gaps_ = false;

  std::size_t index_ = 0;                      // of the current batch
  std::optional<codec::RecordReader> reader_;  // set while the current batch is being rewritten
  codec::RecordHead record_{};                 // the reader's current record
};

}  // namespace proxy
