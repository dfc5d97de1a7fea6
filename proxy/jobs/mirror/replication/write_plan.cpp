#include "proxy/jobs/mirror/replication/write_plan.hpp"

#include <fmt/format.h>

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "mapping/producer_id.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/committed_filter.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"

namespace proxy {
namespace {

using codec::Compression;
using codec::RecordBatchHeader;

// Brokers pay for each append, and so do their followers. Joining uncompressed batches costs only a copy.
constexpr std::size_t small_compressed_batch = 16 << 10, small_batch = 64 << 10;
// Recompression pays only when a partition lags, which this many batches in one response indicate.
constexpr std::size_t lagging_batch_count = 32;
// A partition with such slices has a backlog, so its joined batches may be larger.
constexpr std::size_t bulk_slice_size = 512 << 10;
// One with these has its broker to itself, and streams as fast as its five batches in flight allow. Only then is it
// worth copying larger uncompressed batches to join them.
constexpr std::size_t lone_slice_size = 4 << 20, small_lone_batch = 256 << 10;
constexpr std::size_t null_record_size_max = 18;  // bytes
// A longer hole gets batches of its own, which can be compressed whatever codec the topic's consumers support.
constexpr std::int64_t inline_hole_max = 1000;

bool has_valid_crc(std::span<const std::byte> batch) {
  return codec::crc32c(batch.subspan(offsetof(RecordBatchHeader, attributes))) ==
         codec::load<RecordBatchHeader>(batch).crc;
}

bool is_dense(const RecordBatchHeader& header) {
  return header.record_count == std::int64_t{header.last_offset_delta} + 1;
}

}  // namespace

WritePlan::WritePlan(const LogSlice& slice, std::size_t batch_size_max, Filler filler, std::int64_t limit,
                     SmallBatches small_batches)
    : owner_(slice.fetched.owner),
      batch_size_max_(batch_size_max),
      filler_(filler),
      limit_(limit),
      small_batches_(small_batches),
      slice_size_(filler == Filler::markers ? slice.fetched.records.size() : 0),
      position_(slice.from),
      end_{-1, slice.from} {
  select_batches(slice);
}

void WritePlan::select_batches(const LogSlice& slice) {
  using enum CommittedFilter::Kind;
  CommittedFilter filter(slice.fetched.aborted);
  auto rest = slice.fetched.records;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
    const auto head = codec::load<RecordBatchHeader>(batch);
    const auto kind = filter.classify(batch);
    if (kind == corrupt) obstacle_ = Obstacle::corrupt_batch;
    if (kind == committed && (is_padding(batch) || has_seed_padding(batch))) obstacle_ = Obstacle::padding;
    if (obstacle_ != Obstacle::none) return;
    if (head.last_offset() < position_) continue;
    if (head.base_offset > end_.offset || !is_dense(head)) has_compaction_gaps_ = true;
    if (kind == committed) batches_.push_back(batch);
    end_ = {head.partition_leader_epoch, head.last_offset() + 1};
  }
  if (end_.offset == slice.to) return;
  has_compaction_gaps_ = true;
  end_ = {-1, slice.to};
}

bool WritePlan::has_mapped_batch() const {
  return std::ranges::any_of(batches_, [](std::span<const std::byte> batch) {
    return codec::load<RecordBatchHeader>(batch).producer_id < mapping::no_producer_id.value;
  });
}

RecordBatchHeader WritePlan::header() const {
  return codec::load<RecordBatchHeader>(batches_[index_]);
}

std::optional<Write> WritePlan::next() {
  if (position_ >= limit_) return std::nullopt;
  while (!reader_ && index_ < batches_.size() && needs_rewrite()) open_batch();
  if (index_ == batches_.size()) {
    if (position_ >= end_.offset) return std::nullopt;
    return fill_hole(end_.offset, end_.epoch);
  }
  const auto first = reader_ ? record_.offset : header().base_offset.value();
  if (first > position_ && !record_fits(0)) return fill_hole(first, header().partition_leader_epoch);
  return reader_ ? rewrite_records() : pass_batch();
}

bool WritePlan::is_small(std::size_t index) const {
  const auto head = codec::load<RecordBatchHeader>(batches_[index]);
  const auto plain_size = slice_size_ >= lone_slice_size ? small_lone_batch : small_batch;
  return batches_[index].size() < (head.compression() == Compression::none ? plain_size : small_compressed_batch);
}

// Whether the batch at `index` can join the one before it.
bool WritePlan::is_mergeable(std::size_t index, Compression compression) const {
  if (index >= batches_.size() || small_batches_ == SmallBatches::kept) return false;
  const auto head = codec::load<RecordBatchHeader>(batches_[index]);
  if (filler_ == Filler::null_records) return head.compression() == compression;
  if (!is_small(index)) return false;
  if (compression != Compression::none && batches_.size() < lagging_batch_count) return false;
  return head.compression() == compression &&
         head.base_offset == codec::load<RecordBatchHeader>(batches_[index - 1]).last_offset() + 1;
}

bool WritePlan::needs_rewrite() const {
  const auto head = header();
  const auto size = batches_[index_].size();
  return !is_dense(head) || head.base_offset < position_ || head.has_append_time() || head.last_offset() >= limit_ ||
         (size > batch_size_max_ && head.record_count > 1) ||
         (is_small(index_) && is_mergeable(index_ + 1, head.compression()));
}

void WritePlan::open_batch() {
  reader_.emplace(batches_[index_]);
  next_record();
}

// Moves to the first record at or after the position, or past the batch.
void WritePlan::next_record() {
  auto record = reader_->next();
  while (record && record->offset < position_) record = reader_->next();
  if (reader_->failed())
    throw FatalError(fmt::format("the source's batch at offset {} is corrupt", header().base_offset.value()));
  if (record) {
    record_ = *record;
  } else {
    reader_.reset();
    ++index_;
  }
}

// The limit applies before compression, which can also add a little.
std::size_t WritePlan::rewritten_size_max(Compression compression) const {
  constexpr std::size_t headers_size = 128;
  const bool is_bulk = slice_size_ >= bulk_slice_size;
  const auto size = std::min<std::size_t>(compression == Compression::none && !is_bulk ? 128 << 10 : 1 << 20,
                                          batch_size_max_ / 4 * 3);
  return size - std::min(size, headers_size);
}

// Whether the current record, with the hole before it, can follow `written` bytes in a rewritten batch.
bool WritePlan::record_fits(std::size_t written) const {
  if (!reader_ || record_.offset >= limit_) return false;
  const auto hole = record_.offset - position_;
  return hole <= (filler_ == Filler::markers ? 0 : inline_hole_max) &&
         written + static_cast<std::size_t>(hole) * null_record_size_max + record_.content_size <=
             rewritten_size_max(header().compression());
}

Write WritePlan::fill_hole(std::int64_t end, std::int32_t epoch) {
  end = std::min(end, limit_);
  if (filler_ == Filler::markers)
    return {.kind = Write::Kind::markers,
            .from = std::exchange(position_, end),
            .to = end,
            .source_epoch = epoch,
            .precedes_records = index_ < batches_.size() && end < limit_};
  const auto count_max = static_cast<std::int64_t>(rewritten_size_max(Compression::zstd) / null_record_size_max);
  const auto count = std::min(end - position_, std::max<std::int64_t>(count_max, 1));
  // A neighbour's timestamp keeps segments and retention as at the source. The record after the last hole may be too
  // recent for the cleaner (min.compaction.lag.ms).
  auto timestamp = seed_base_timestamp;
  if (end < limit_ && index_ < batches_.size())
    timestamp = reader_ ? record_.timestamp : header().max_timestamp.value();
  codec::BatchWriter writer(Compression::zstd, seed_base_timestamp);
  append_null_records(writer, count, timestamp);
  const auto batch = std::make_shared<std::vector<std::byte>>(writer.finish());
  position_ += count;
  return {Write::Kind::records, position_ - count, position_, epoch, *batch, batch, count};
}

Write WritePlan::pass_batch() {
  const auto original = header();
  const auto batch = batches_[index_++];
  constexpr auto cleared = RecordBatchHeader::transactional_bit | RecordBatchHeader::delete_horizon_bit;
  if ((original.attributes & cleared) != 0) {
    auto head = original;
    head.attributes = static_cast<std::int16_t>(head.attributes & ~cleared);
    codec::replace_header(original, head);
    codec::store(batch, head);
  }
  position_ = original.last_offset() + 1;
  return {Write::Kind::records, original.base_offset, position_, original.partition_leader_epoch, batch, owner_};
}

Write WritePlan::rewrite_records() {
  const auto compression = header().compression();
  codec::BatchWriter writer(compression,
                            filler_ == Filler::markers ? std::nullopt : std::optional(seed_base_timestamp));
  const auto rest = static_cast<std::size_t>(batches_.back().data() - batches_[index_].data()) + batches_.back().size();
  writer.reserve(std::min(rest, rewritten_size_max(compression)));
  Write write{Write::Kind::records, position_, position_};
  do {
    write.source_epoch = header().partition_leader_epoch;
    append_null_records(writer, record_.offset - position_, record_.timestamp);
    write.null_records += record_.offset - position_;
    writer.begin_record(record_.timestamp, record_.content_size);
    for (auto piece = reader_->read_content(); !piece.empty(); piece = reader_->read_content())
      writer.append_content(piece);
    position_ = record_.offset + 1;
    next_record();
    // A corrupt neighbour must not take the records before it down with it.
    if (!reader_ && is_mergeable(index_, compression) && has_valid_crc(batches_[index_])) open_batch();
  } while (record_fits(writer.size()));
  const auto batch = std::make_shared<std::vector<std::byte>>(writer.finish());
  write.to = position_;
  write.batch = *batch;
  write.owner = batch;
  return write;
}

}  // namespace proxy
