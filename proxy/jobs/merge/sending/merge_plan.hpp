#pragma once
#include "codec/batch_writer.hpp"
#include "codec/record_reader.hpp"
#include "config/types/merge.hpp"
#include "proxy/jobs/copy/reading/committed_filter.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/reading/write.hpp"
#include "proxy/jobs/merge/sending/id_translation.hpp"
#include "proxy/jobs/merge/sending/join_rule.hpp"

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
  IdTranslation schema_ids = {};
  std::chrono::nanoseconds request_time = {};  // see gains_from_joining()
  // Up to so many bytes of records before compression, a joined batch is filled by its compressed size.
  std::size_t content_size_max = 0;
};

// Turns a slice of the source into the batches that a merge sends, one at a time.
//
// A committed batch keeps its bytes and its producer's ID, epoch and sequence. It loses its transactional bit, because
// its marker stays behind. It is rebuilt only if its records get a header or other schema ids, a broker would refuse it
// or some of its records must not be sent: partly compacted, with LogAppendTime, too large, or beginning before the
// slice.
//
// Batches can be joined instead; see join_rule.hpp and JoinedSpan.
class MergePlan {
 public:
  // Patches the slice's batches in place.
  MergePlan(const LogSlice& slice, BatchForm form);

  // Whether a joined batch could be cut short by the end of the slice, and would then cost a request like a full one.
  bool ends_soon() const;
  // Goes on with the next slice. Requires ends_soon().
  void append(const LogSlice& slice, BatchForm form);

  // Throws FatalError at a corrupt batch, RetriableError at a mirror's padding, and BlockedError at a record that is
  // too large to be changed. Nothing: all is sent, or the next record is untranslatable().
  std::optional<Write> next();
  // The record before which the last call of next() has stopped. The next call tries it again.
  const std::optional<Untranslatable>& untranslatable() const { return untranslatable_; }
  // The producer of that record's batch.
  std::int64_t producer_id() const { return header_.producer_id; }
  // Lets the rest of that batch keep its schema ids.
  void skip_translation() { translated_from_ = header_.last_offset() + 1; }
  // The source's offset of a record of the last write, unless that was joined.
  std::int64_t offset_of(const Write& write, std::int32_t index) const;

 private:
  std::optional<Write> make_write();
  bool find_batch();
  bool is_sendable() const;
  bool may_join() const;
  bool should_begin_join() const;
  bool needs_rebuild() const;
  void next_record();
  bool fits_rebuilt(const codec::BatchWriter& writer) const;
  bool fits_joined(const codec::BatchWriter& writer) const;
  bool translates() const { return form_.schema_ids.is_on() && header_.last_offset() >= translated_from_; }
  bool has_right_ids();
  void open_batch();
  bool copy_record(codec::BatchWriter& writer);
  bool change_record(codec::BatchWriter& writer);
  Write pass_batch();
  std::optional<Write> rebuild_records();
  std::size_t joined_size() const;
  std::optional<Write> join_records();
  bool open_joinable_batch();

  std::shared_ptr<const void> owner_;
  BatchForm form_;
  std::vector<std::byte> added_header_;  // encoded
  codec::Compression joined_compression_;
  std::int64_t position_;
  std::uint32_t last_crc_ = 0;
  CommittedFilter filter_;
  std::span<std::byte> rest_;
  std::optional<kafka::Fetched> following_;    // the slice behind `rest_`
  std::span<std::byte> batch_;                 // the current one; empty: all its records are sent
  codec::RecordBatchHeader header_{};          // as at the source
  bool is_corrupt_ = false;                    // the current batch
  bool is_joining_ = false;                    // the current batch, while it has a reader
  std::optional<codec::RecordReader> reader_;  // set while the current batch is being rebuilt
  std::vector<std::int64_t> offsets_;          // of the last write's records, if it was rebuilt
  codec::RecordHead record_{};                 // the reader's current record
  std::optional<Untranslatable> untranslatable_;
  std::int64_t translated_from_ = 0;
};

}  // namespace proxy
