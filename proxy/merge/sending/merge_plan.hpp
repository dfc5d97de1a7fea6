#pragma once
#include "codec/batch_writer.hpp"
#include "codec/record_reader.hpp"
#include "config/types/merge.hpp"
#include "proxy/copy/reading/committed_filter.hpp"
#include "proxy/copy/reading/read.hpp"
#include "proxy/copy/reading/write.hpp"

namespace proxy {

// What a merge's settings and its destination demand of the batches.
struct BatchForm {
  std::size_t size_max = SIZE_MAX;
  config::Batches batches = config::Batches::keep;
  std::int64_t isolated_until = 0;  // a batch of the source before this offset is joined with no other
  std::string header_name = {};     // empty: records get none
  std::string header_value = {};
  mapping::Region destination_region =
      {};  // what a mirror has copied from there keeps its ID, so that it can be left out
};

// From 8 KiB on, a request for each batch costs a broker less than its bytes do. A batch with a mapped ID is never
// joined, because that ID keeps its records from circulating.
inline bool can_be_joined(const codec::RecordBatchHeader& header) {
  return header.size() < 8 << 10 && header.producer_id >= mapping::no_producer_id.value;
}

// Turns a slice of the source into the batches that a merge sends, one at a time.
//
// A committed batch keeps its bytes and its producer's ID, epoch and sequence. It loses its transactional bit, because
// its marker stays behind. It is rebuilt only if its records get a header, a broker would refuse it or some of its
// records must not be sent: partly compacted, with LogAppendTime, too large, or beginning before the slice.
//
// Small batches can be joined instead; see JoinedSpan.
class MergePlan {
 public:
  // Patches the slice's batches in place.
  MergePlan(const LogSlice& slice, BatchForm form);

  // Throws FatalError at a corrupt batch, RetriableError at a mirror's padding, and BlockedError at a record that is
  // too large to get a header.
  std::optional<Write> next();
  // The source's offset of a record of the last write, unless that was joined.
  std::int64_t offset_of(const Write& write, std::int32_t index) const;

 private:
  std::optional<Write> make_write();
  bool find_batch();
  bool is_sendable() const;
  bool is_joinable() const;
  bool needs_rebuild() const;
  void next_record();
  bool fits(const codec::BatchWriter& writer) const;
  void copy_record(codec::BatchWriter& writer);
  Write pass_batch();
  Write rebuild_records();
  Write join_records();
  bool open_joinable_batch();

  std::shared_ptr<const void> owner_;
  BatchForm form_;
  std::vector<std::byte> added_header_;  // encoded
  codec::Compression joined_compression_;
  std::int64_t position_;
  std::uint32_t last_crc_ = 0;
  CommittedFilter filter_;
  std::span<std::byte> rest_;
  std::span<std::byte> batch_;                 // the current one; empty: all its records are sent
  codec::RecordBatchHeader header_{};          // as at the source
  bool is_corrupt_ = false;                    // the current batch
  std::optional<codec::RecordReader> reader_;  // set while the current batch is being rebuilt
  std::vector<std::int64_t> offsets_;          // of the last write's records, if it was rebuilt
  codec::RecordHead record_{};                 // the reader's current record
};

// Whether compaction has removed records from the slice.
bool has_compaction_gaps(const LogSlice& slice);

}  // namespace proxy
