#include "proxy/jobs/merge/sending/merge_plan.hpp"

#include <fmt/format.h>

#include "codec/batch_rebuild.hpp"
#include "codec/frame.hpp"
#include "codec/record_content.hpp"
#include "codec/varint.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"
#include "proxy/jobs/merge/model/hashed_records.hpp"
#include "proxy/jobs/merge/model/labels.hpp"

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

// Some clients leave a small batch uncompressed, so the first batch alone does not tell.
codec::Compression first_compression(std::span<std::byte> records) {
  for (auto batch = codec::take_batch(records); !batch.empty(); batch = codec::take_batch(records)) {
    const auto compression = codec::load<codec::RecordBatchHeader>(batch).compression();
    if (compression != codec::Compression::none && compression <= codec::Compression::zstd) return compression;
  }
  return codec::Compression::none;
}

void append_with_ids(codec::BatchWriter& writer, std::span<const std::byte> content,
                     const IdTranslation::Replacements& ids) {
  for (const auto part : schemas::both_parts) {
    const auto& [bytes, id] = ids[part];
    if (bytes.empty()) continue;
    writer.append_content({content.data(), bytes.data()});
    writer.append_content(schemas::encode_id(id));
    content = {bytes.data() + bytes.size(), content.data() + content.size()};
  }
  writer.append_content(content);
}

}  // namespace

MergePlan::MergePlan(const LogSlice& slice, BatchForm form)
    : owner_(slice.fetched.owner),
      form_(std::move(form)),
      joined_compression_(form_.batches == config::Batches::join ? first_compression(slice.fetched.records)
                                                                 : codec::Compression::none),
      position_(slice.from),
      filter_(slice.fetched.aborted),
      rest_(slice.fetched.records) {
  if (!form_.header_name.empty()) added_header_ = codec::encode_header(form_.header_name, form_.header_value);
}

bool MergePlan::ends_soon() const {
  return form_.batches == config::Batches::join && !following_ && rest_.size() < joined_size_max;
}

void MergePlan::append(const LogSlice& slice, BatchForm form) {
  following_ = slice.fetched;
  form_ = std::move(form);
  joined_compression_ = first_compression(slice.fetched.records);
}

std::int64_t MergePlan::offset_of(const Write& write, std::int32_t index) const {
  return offsets_.empty() ? write.from + index : offsets_.at(static_cast<std::size_t>(index));
}

std::optional<Write> MergePlan::next() {
  offsets_.clear();
  untranslatable_.reset();
  auto write = make_write();
  if (write) write->source_crc = last_crc_;
  return write;
}

std::optional<Write> MergePlan::make_write() {
  while (!reader_) {
    if (!find_batch()) return std::nullopt;
    if (is_corrupt_) throw corrupt_batch(header_.base_offset);
    if (!is_sendable())
      throw RetriableError(fmt::format("the source has a mirror's padding at offset {}, which that mirror will remove",
                                       header_.base_offset.value()));
    is_joining_ = should_begin_join();
    if (is_joining_ || needs_rebuild())
      open_batch();
    else if (!translates() || has_right_ids())
      return pass_batch();
  }
  return is_joining_ ? join_records() : rebuild_records();
}

// Stays at the current batch, or moves to the next one that has records to send. False: the slice has none left.
bool MergePlan::find_batch() {
  while (batch_.empty()) {
    const auto batch = codec::take_batch(rest_);
    if (batch.empty()) {
      if (!following_) return false;
      owner_ = std::move(following_->owner);
      filter_ = CommittedFilter(std::move(following_->aborted));
      rest_ = following_->records;
      following_.reset();
      continue;
    }
    header_ = codec::load<codec::RecordBatchHeader>(batch);
    const auto kind = filter_.classify(batch);
    is_corrupt_ = kind == CommittedFilter::Kind::corrupt;
    if (is_corrupt_ || (kind == CommittedFilter::Kind::committed && header_.last_offset() >= position_)) batch_ = batch;
  }
  return true;
}

bool MergePlan::is_sendable() const {
  return !is_corrupt_ && !is_padding(batch_) && !has_seed_padding(batch_);
}

bool MergePlan::may_join() const {
  return form_.batches == config::Batches::join && !is_chained(header_) &&
         !is_mirrored_from(form_.destination_region, header_.producer_id) &&
         (is_small(header_) || gains_from_joining(header_, joined_compression_, form_.size_max, form_.request_time));
}

// The last batch has nothing to be joined with. A small one still gets the ID of the joined batches around it.
bool MergePlan::should_begin_join() const {
  return may_join() && (is_small(header_) || !rest_.empty() || following_);
}

bool MergePlan::needs_rebuild() const {
  return !added_header_.empty() || codec::needs_rebuild(header_) || header_.base_offset < position_ ||
         (batch_.size() > form_.size_max && header_.record_count > 1);
}

// Otherwise the batch is open for its rebuild. Its first record usually tells, and then nothing is decompressed twice.
bool MergePlan::has_right_ids() {
  open_batch();
  if (!reader_) return false;
  const auto is_right = [this](std::span<const std::byte> content) {
    const auto parts = codec::RecordContent::parse(content);
    return parts && form_.schema_ids.changes_nothing(*parts);
  };
  if (const auto first = reader_->peek_content(); !first.empty() && !is_right(first)) return false;
  std::optional record = record_;
  while (record && record->content_size <= headed_record_size_max &&
         is_right(codec::WholeContent(*reader_, record->content_size).bytes()))
    record = reader_->next();
  if (reader_->failed()) throw corrupt_batch(header_.base_offset);
  reader_.reset();
  if (record) open_batch();
  return !record;
}

void MergePlan::open_batch() {
  reader_.emplace(batch_);
  next_record();
}

void MergePlan::next_record() {
  auto record = reader_->next();
  while (record && record->offset < position_) record = reader_->next();
  if (reader_->failed()) throw corrupt_batch(header_.base_offset);
  if (record) {
    record_ = *record;
    return;
  }
  reader_.reset();
  batch_ = {};
}

// Whether the current record fits into the batch being written. The size is measured before compression, which can add
// a few bytes. Batches must be split where earlier releases have split them, or theirs would not be recognised.
bool MergePlan::fits_rebuilt(const codec::BatchWriter& writer) const {
  return writer.size() + record_.content_size + added_header_.size() <=
         std::min<std::size_t>(form_.size_max, 1 << 20) / 4 * 3;
}

// A full joined batch takes a round trip of its own, so its margin is small.
bool MergePlan::fits_joined(const codec::BatchWriter& writer) const {
  constexpr std::size_t headers_size = 100;
  const auto added = record_.content_size + added_header_.size() + headers_size;
  const auto size_max = std::min(form_.size_max, joined_size_max) / 32 * 31;
  return writer.size() + added <= size_max ||
         (writer.size() + added <= form_.content_size_max && writer.compressed_size_max() + added <= size_max);
}

// False: the record is untranslatable.
bool MergePlan::copy_record(codec::BatchWriter& writer) {
  if (added_header_.empty() && !translates()) {
    writer.begin_record(record_.timestamp, record_.content_size);
    codec::copy_content(*reader_, writer);
  } else if (!change_record(writer)) {
    reader_.reset();  // it has passed the record, so the batch is opened again
    return false;
  }
  position_ = record_.offset + 1;
  last_crc_ = header_.crc;
  return true;
}

bool MergePlan::change_record(codec::BatchWriter& writer) {
  if (record_.content_size > headed_record_size_max)
    throw BlockedError(fmt::format(
        "the record at offset {} has over {} MiB, and cannot get {}", record_.offset, headed_record_size_max >> 20,
        added_header_.empty()
            ? "translated schema ids. If its topic's consumers use the source's registry, add its key "
              "and value to ignore_schemas. With the destination's registry they would decode it wrongly"
            : "the origin header. Merge it without origin_header"));
  const codec::WholeContent content(*reader_, record_.content_size);
  const auto parts = codec::RecordContent::parse(content.bytes());
  if (!parts) throw corrupt_batch(header_.base_offset);
  IdTranslation::Replacements ids{};
  if (translates()) {
    const auto result = form_.schema_ids.of(*parts);
    if (const auto* obstacle = std::get_if<Untranslatable>(&result)) {
      untranslatable_ = {obstacle->part, obstacle->id, record_.offset};
      return false;
    }
    ids = std::get<IdTranslation::Replacements>(result);
  }
  if (added_header_.empty() || parts->has_header(form_.header_name)) {
    writer.begin_record(record_.timestamp, content.bytes().size());
    append_with_ids(writer, content.bytes(), ids);
    return true;
  }
  std::array<std::byte, codec::varint_size_max> count{};
  const auto count_size = codec::write_varint(count.data(), parts->header_count + 1);
  writer.begin_record(record_.timestamp,
                      parts->key_and_value.size() + count_size + parts->headers.size() + added_header_.size());
  append_with_ids(writer, parts->key_and_value, ids);
  writer.append_content(std::span(count).first(count_size));
  writer.append_content(parts->headers);
  writer.append_content(added_header_);
  return true;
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
  last_crc_ = header_.crc;
  const auto batch = std::exchange(batch_, {});
  return {Write::Kind::records, header_.base_offset, position_, header_.partition_leader_epoch, batch, owner_};
}

std::optional<Write> MergePlan::rebuild_records() {
  const auto first = record_.offset;
  auto writer = codec::begin_rebuild(header_);
  do {
    if (!copy_record(writer)) break;
    offsets_.push_back(record_.offset);
    next_record();
  } while (reader_ && fits_rebuilt(writer));
  if (writer.count() == 0) return std::nullopt;
  const auto batch =
      std::make_shared<std::vector<std::byte>>(codec::finish_rebuild(writer, header_, sequence_at(header_, first)));
  return Write{Write::Kind::records, first, position_, header_.partition_leader_epoch, *batch, batch};
}

// An estimate from the current batch. The records lose their batches' headers, and their own grow by a few bytes.
std::size_t MergePlan::joined_size() const {
  constexpr std::size_t growth_max = 4;
  const auto count = static_cast<std::size_t>(header_.record_count);
  const auto each = batch_.size() - sizeof header_ + count * (growth_max + added_header_.size());
  const auto rest = rest_.size() + (following_ ? following_->records.size() : 0);
  return std::min({(rest / batch_.size() + 1) * each, form_.size_max, joined_size_max});
}

// The batch gets its sequence with its label, as one without a producer does.
std::optional<Write> MergePlan::join_records() {
  const auto first = record_.offset;
  codec::BatchWriter writer(joined_compression_, {}, codec::Effort::fast);
  writer.reserve(joined_size());
  std::int32_t epoch = -1;
  do {
    if (!copy_record(writer)) break;
    epoch = header_.partition_leader_epoch;
    next_record();
  } while ((reader_ || (first >= form_.isolated_until && open_joinable_batch())) && fits_joined(writer) &&
           record_.offset - first - writer.count() <= INT16_MAX);
  if (writer.count() == 0) return std::nullopt;
  const auto gaps = static_cast<std::int16_t>(position_ - first - writer.count());
  const auto batch = std::make_shared<std::vector<std::byte>>(writer.finish({joined_producer_id, gaps}));
  return Write{Write::Kind::records, first, position_, epoch, *batch, batch};
}

// A batch that cannot be sent is left for next(), so that the records before it still are.
bool MergePlan::open_joinable_batch() {
  while (!reader_) {
    if (!find_batch() || !may_join() || !is_sendable()) return false;
    if (reader_.emplace(batch_).failed()) {
      reader_.reset();
      return false;
    }
    next_record();
  }
  return true;
}

}  // namespace proxy
