#include "proxy/mirror/replication/write_plan.hpp"

#include <fmt/format.h>

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "proxy/mirror/replication/committed_filter.hpp"
#include "proxy/mirror/replication/padding.hpp"

namespace proxy {
namespace {

using codec::Compression;
using codec::RecordBatchHeader;

constexpr std::size_t small_batch = 16 << 10;
// Recompression pays only when a partition lags, which this many batches in one response indicate.
constexpr std::size_t lagging_batch_count = 32;

Compression compression_of(const RecordBatchHeader& header) {
  return static_cast<Compression>(header.attributes & codec::compression_mask);
}

bool has_valid_crc(std::span<const std::byte> batch) {
  return codec::crc32c(batch.subspan(offsetof(RecordBatchHeader, attributes))) ==
         codec::load<RecordBatchHeader>(batch).crc;
}

bool is_dense(const RecordBatchHeader& header) {
  return header.record_count == std::int64_t{header.last_offset_delta} + 1;
}

}  // namespace

WritePlan::WritePlan(const LogSlice& slice, std::size_t batch_size_max)
    : owner_(slice.fetched.owner), batch_size_max_(batch_size_max), position_(slice.from), end_{-1, slice.from} {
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
    if (kind == committed && is_padding(batch)) obstacle_ = Obstacle::padding;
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

RecordBatchHeader WritePlan::header() const {
  return codec::load<RecordBatchHeader>(batches_[index_]);
}

std::optional<Write> WritePlan::next() {
  while (!reader_ && index_ < batches_.size() && needs_rewrite()) open_batch();
  if (index_ == batches_.size()) {
    if (position_ >= end_.offset) return std::nullopt;
    return markers_up_to(end_.offset, end_.epoch);
  }
  const auto first = reader_ ? record_.offset : header().base_offset.value();
  if (first > position_) return markers_up_to(first, header().partition_leader_epoch);
  return reader_ ? rewrite_records() : pass_batch();
}

// Whether the batch at `index` can join the one before it.
bool WritePlan::is_mergeable(std::size_t index, Compression compression) const {
  if (index >= batches_.size() || batches_[index].size() >= small_batch) return false;
  if (compression != Compression::none && batches_.size() < lagging_batch_count) return false;
  const auto head = codec::load<RecordBatchHeader>(batches_[index]);
  return compression_of(head) == compression &&
         head.base_offset == codec::load<RecordBatchHeader>(batches_[index - 1]).last_offset() + 1;
}

bool WritePlan::needs_rewrite() const {
  const auto head = header();
  const auto size = batches_[index_].size();
  return !is_dense(head) || head.base_offset < position_ || head.has_append_time() ||
         (size > batch_size_max_ && head.record_count > 1) ||
         (size < small_batch && is_mergeable(index_ + 1, compression_of(head)));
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

Write WritePlan::markers_up_to(std::int64_t end, std::int32_t epoch) {
  return {Write::Kind::markers, std::exchange(position_, end), end, epoch};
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
  const auto compression = compression_of(header());
  // The limit applies before compression, which can also add a little.
  constexpr std::size_t headers_size = 128;
  const auto size_max =
      std::min<std::size_t>(compression == Compression::none ? 128 << 10 : 1 << 20, batch_size_max_ / 4 * 3);
  codec::BatchWriter writer(compression);
  Write write{Write::Kind::records, position_, position_};
  do {
    write.source_epoch = header().partition_leader_epoch;
    writer.begin_record(record_.timestamp, record_.content_size);
    for (auto piece = reader_->read_content(); !piece.empty(); piece = reader_->read_content())
      writer.append_content(piece);
    ++position_;
    next_record();
    // A corrupt neighbour must not take the records before it down with it.
    if (!reader_ && is_mergeable(index_, compression) && has_valid_crc(batches_[index_])) open_batch();
  } while (reader_ && record_.offset == position_ && headers_size + writer.size() + record_.content_size <= size_max);
  const auto batch = std::make_shared<std::vector<std::byte>>(writer.finish());
  write.to = position_;
  write.batch = *batch;
  write.owner = batch;
  return write;
}

}  // namespace proxy
