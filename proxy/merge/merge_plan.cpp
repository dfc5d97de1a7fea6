#include "proxy/merge/merge_plan.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/copy/model/errors.hpp"
#include "proxy/copy/reading/padding.hpp"

namespace proxy {
namespace {

FatalError corrupt_batch(std::int64_t offset) {
  return FatalError(fmt::format("the source's batch at offset {} is corrupt", offset));
}

// Sequences wrap from 2^31 - 1 to 0.
std::int32_t sequence_at(const codec::RecordBatchHeader& header, std::int64_t offset) {
  if (header.base_sequence < 0) return header.base_sequence;
  return static_cast<std::int32_t>((header.base_sequence + (offset - header.base_offset)) & INT32_MAX);
}

}  // namespace

MergePlan::MergePlan(const LogSlice& slice, std::size_t batch_size_max)
    : owner_(slice.fetched.owner),
      batch_size_max_(batch_size_max),
      position_(slice.from),
      filter_(slice.fetched.aborted),
      rest_(slice.fetched.records) {}

std::int64_t MergePlan::offset_of(const Write& write, std::int32_t index) const {
  return offsets_.empty() ? write.from + index : offsets_.at(static_cast<std::size_t>(index));
}

std::optional<Write> MergePlan::next() {
  offsets_.clear();
  while (!reader_) {
    batch_ = codec::take_batch(rest_);
    if (batch_.empty()) return std::nullopt;
    header_ = codec::load<codec::RecordBatchHeader>(batch_);
    const auto kind = filter_.classify(batch_);
    if (kind == CommittedFilter::Kind::corrupt) throw corrupt_batch(header_.base_offset);
    if (kind != CommittedFilter::Kind::committed || header_.last_offset() < position_) continue;
    if (is_padding(batch_) || has_seed_padding(batch_))
      throw RetriableError(fmt::format("the source has a mirror's padding at offset {}, which that mirror will remove",
                                       header_.base_offset.value()));
    if (!needs_rebuild()) return pass_batch();
    reader_.emplace(batch_);
    next_record();
  }
  return rebuild_records();
}

bool MergePlan::needs_rebuild() const {
  return header_.record_count != std::int64_t{header_.last_offset_delta} + 1 || header_.base_offset < position_ ||
         header_.has_append_time() || (batch_.size() > batch_size_max_ && header_.record_count > 1);
}

void MergePlan::next_record() {
  auto record = reader_->next();
  while (record && record->offset < position_) record = reader_->next();
  if (reader_->failed()) throw corrupt_batch(header_.base_offset);
  if (record)
    record_ = *record;
  else
    reader_.reset();
}

Write MergePlan::pass_batch() {
  using Header = codec::RecordBatchHeader;
  auto sent = header_;
  sent.base_offset = 0;
  sent.attributes =
      static_cast<std::int16_t>(sent.attributes & ~(Header::transactional_bit | Header::delete_horizon_bit));
  codec::replace_header(header_, sent);
  codec::store(batch_, sent);
  position_ = header_.last_offset() + 1;
  return {Write::Kind::records, header_.base_offset, position_, header_.partition_leader_epoch, batch_, owner_};
}

// The limit applies before compression, which can also add a little.
Write MergePlan::rebuild_records() {
  const auto size_max = std::min<std::size_t>(batch_size_max_, 1 << 20) / 4 * 3;
  const auto first = record_.offset;
  codec::BatchWriter writer(static_cast<codec::Compression>(header_.attributes & codec::compression_mask));
  do {
    writer.begin_record(record_.timestamp, record_.content_size);
    for (auto piece = reader_->read_content(); !piece.empty(); piece = reader_->read_content())
      writer.append_content(piece);
    position_ = record_.offset + 1;
    offsets_.push_back(record_.offset);
    next_record();
  } while (reader_ && writer.size() + record_.content_size <= size_max);
  const auto batch = std::make_shared<std::vector<std::byte>>(
      writer.finish({header_.producer_id, header_.producer_epoch, sequence_at(header_, first)}));
  return {Write::Kind::records, first, position_, header_.partition_leader_epoch, *batch, batch};
}

bool has_compaction_gaps(const LogSlice& slice) {
  auto rest = slice.fetched.records;
  auto next = slice.from;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    if (header.last_offset() < next) continue;
    if (header.base_offset > next || header.record_count <= header.last_offset_delta) return true;
    next = header.last_offset() + 1;
  }
  return next < slice.to;
}

}  // namespace proxy
