#pragma once
#include "codec/batch_writer.hpp"
#include "codec/record_reader.hpp"
#include "proxy/copy/reading/committed_filter.hpp"
#include "proxy/copy/reading/read.hpp"
#include "proxy/copy/reading/write.hpp"

namespace proxy {

// Turns a slice of the source into the batches that a merge sends, one at a time.
//
// A committed batch keeps its bytes and its producer's ID, epoch and sequence. It loses its transactional bit, because
// its marker stays behind. It is rebuilt only if a broker would refuse it or some of its records must not be sent:
// partly compacted, with LogAppendTime, too large, or beginning before the slice.
class MergePlan {
 public:
  // Patches the slice's batches in place.
  MergePlan(const LogSlice& slice, std::size_t batch_size_max);

  // Throws FatalError at a corrupt batch, and RetriableError at a mirror's padding.
  std::optional<Write> next();
  // The source's offset of a record of the last write.
  std::int64_t offset_of(const Write& write, std::int32_t index) const;

 private:
  bool needs_rebuild() const;
  void next_record();
  Write pass_batch();
  Write rebuild_records();

  std::shared_ptr<const void> owner_;
  std::size_t batch_size_max_;
  std::int64_t position_;
  CommittedFilter filter_;
  std::span<std::byte> rest_;
  std::span<std::byte> batch_;                 // the current one
  codec::RecordBatchHeader header_{};          // as at the source
  std::optional<codec::RecordReader> reader_;  // set while the current batch is being rebuilt
  std::vector<std::int64_t> offsets_;          // of the last write's records, if it was rebuilt
  codec::RecordHead record_{};                 // the reader's current record
};

// Whether compaction has removed records from the slice.
bool has_compaction_gaps(const LogSlice& slice);

}  // namespace proxy
