#include "tests/memory/log.hpp"

#include <algorithm>

#include "codec/frame.hpp"

namespace memory {
namespace {

using kafka::Code;

std::int32_t add_to_sequence(std::int32_t sequence, std::int32_t count) {
  return static_cast<std::int32_t>((std::int64_t{sequence} + count) & INT32_MAX);
}

// Decompresses the batch only if the settings need its records.
Code validate_records(std::span<const std::byte> batch, const Header& header, const Settings& settings,
                      std::int64_t now) {
  const auto is_untimely = [&](std::int64_t timestamp) {
    return !settings.has_append_time && timestamp != -1 &&
           (now - timestamp > settings.timestamp_before_max_ms || timestamp - now > settings.timestamp_after_max_ms);
  };
  bool has_untimely = is_untimely(header.max_timestamp), has_keyless = false;
  if (settings.compacts || settings.timestamp_before_max_ms < now) {
    const bool is_sound = visit_records(batch, [&](const RecordView& record) {
      has_untimely |= is_untimely(record.timestamp);
      has_keyless |= settings.compacts && !record.key;
    });
    if (!is_sound) return Code::invalid_record;
  }
  return has_untimely ? Code::invalid_timestamp : has_keyless ? Code::invalid_record : Code::none;
}

Code validate(std::span<const std::byte> batch, const Settings& settings, std::int64_t now) {
  if (batch.size() < sizeof(Header)) return Code::invalid_record;
  const auto header = codec::load<Header>(batch);
  if (header.magic != 2 || header.size() != std::ssize(batch) || header.base_offset != 0) return Code::invalid_record;
  if (header.size() > settings.max_message_bytes) return Code::message_too_large;
  if (!has_valid_crc(batch)) return Code::corrupt_message;
  if (header.record_count < 1 || header.record_count - 1 != header.last_offset_delta || header.is_control() ||
      (header.producer_id >= 0 && header.base_sequence < 0))
    return Code::invalid_record;
  if (header.has_append_time() && !settings.has_append_time) return Code::invalid_timestamp;
  return validate_records(batch, header, settings, now);
}

}  // namespace

std::span<const std::byte> Log::Segment::batch(const Entry& entry) const {
  const auto rest = std::span(bytes).subspan(entry.position);
  return rest.first(static_cast<std::size_t>(codec::load<Header>(rest).size()));
}

void Log::Segment::add(std::span<const std::byte> batch, const Header& header, std::int64_t cleaned_at) {
  batches.push_back({header.last_offset(), bytes.size(), cleaned_at});
  bytes.insert(bytes.end(), batch.begin(), batch.end());
  codec::store(std::span(bytes).last(batch.size()), header);
  max_timestamp = std::max<std::int64_t>(max_timestamp, header.max_timestamp);
}

std::int64_t Log::Segment::first_timestamp() const {
  return bytes.empty() ? -1 : codec::load<Header>(bytes).max_timestamp.value();
}

Log::Log(std::int64_t now) {
  roll(now);
}

std::int64_t Log::last_stable() const {
  auto stable = high_watermark_;
  for (const auto& [producer, first] : open_transactions_) stable = std::min(stable, first);
  return std::max(stable, start_);
}

std::int64_t Log::size() const {
  std::int64_t total = 0;
  for (const auto& segment : segments_) total += std::ssize(segment.bytes);
  return total;
}

std::int64_t Log::end_of(std::size_t segment) const {
  return segment + 1 < segments_.size() ? segments_[segment + 1].base_offset : end_;
}

Log::Appended Log::append(std::span<const std::byte> batch, const Settings& settings, std::int64_t now) {
  if (const auto error = validate(batch, settings, now); error != Code::none) return {error};
  Bytes recompressed;
  if (settings.compression && settings.compression != compression_of(codec::load<Header>(batch))) {
    batch = recompressed = filter_batch(batch, *settings.compression, [](const RecordView&) { return true; });
    if (std::ssize(batch) > settings.max_message_bytes) return {Code::message_too_large};
  }
  if (std::ssize(batch) > settings.segment_bytes) return {Code::record_list_too_large};
  auto header = codec::load<Header>(batch);
  if (const auto outcome = check_sequence(header)) return *outcome;
  if (settings.has_append_time) {
    const auto original = header;
    header.attributes = static_cast<std::int16_t>(header.attributes | Header::append_time_bit);
    header.max_timestamp = now;
    codec::replace_header(original, header);
  }
  const kafka::Produced produced{end_, settings.has_append_time ? now : -1};
  write(batch, header, settings, now);
  return {Code::none, produced};
}

// A producer that the log does not know may begin with any sequence.
std::optional<Log::Appended> Log::check_sequence(const Header& header) const {
  const auto found = producers_.find(header.producer_id);
  if (found == producers_.end()) return std::nullopt;
  const auto& producer = found->second;
  if (header.producer_epoch < producer.epoch) return Appended{Code::invalid_producer_epoch};
  std::int32_t expected = 0;
  if (header.producer_epoch == producer.epoch) {
    const auto last = add_to_sequence(header.base_sequence, header.last_offset_delta);
    for (const auto& earlier : producer.recent)
      if (earlier.first_sequence == header.base_sequence && earlier.last_sequence == last)
        return Appended{Code::none, {earlier.base_offset, earlier.timestamp}};
    expected = add_to_sequence(producer.last_sequence(), 1);
  }
  if (header.base_sequence != expected) return Appended{Code::out_of_order_sequence_number};
  if (!header.is_transactional() && open_transactions_.contains(header.producer_id))
    return Appended{Code::invalid_txn_state};
  return std::nullopt;
}

Code Log::append(const Marker& marker, const Settings& settings, std::int64_t now) {
  if (marker_size > settings.max_message_bytes) return Code::message_too_large;
  if (marker_size > settings.segment_bytes) return Code::record_list_too_large;
  if (const auto found = producers_.find(marker.producer_id); found != producers_.end()) {
    if (marker.producer_epoch < found->second.epoch) return Code::invalid_producer_epoch;
    if (marker.coordinator_epoch < found->second.coordinator_epoch) return Code::transaction_coordinator_fenced;
  }
  write(marker, settings, now);
  return Code::none;
}

void Log::append_aborted(std::span<const std::byte> batch, const Settings& settings, std::int64_t now) {
  const auto header = codec::load<Header>(batch);
  write(batch, header, settings, now);
  write({header.producer_id, header.producer_epoch, 0, false}, settings, now);
}

void Log::write(const Marker& marker, const Settings& settings, std::int64_t now) {
  if (const auto open = open_transactions_.extract(marker.producer_id); open && !marker.commits)
    aborted_.push_back({marker.producer_id, open.mapped(), end_});
  const auto batch = encode_marker(marker, now);
  write(batch, codec::load<Header>(batch), settings, now);
  producers_[marker.producer_id].coordinator_epoch = marker.coordinator_epoch;
}

void Log::write(std::span<const std::byte> batch, Header header, const Settings& settings, std::int64_t now) {
  // A segment's age is measured between record timestamps, unless its first batch has none.
  const auto& active = segments_.back();
  const auto first = active.first_timestamp();
  const auto age = first >= 0 ? header.max_timestamp - first : now - active.created;
  const auto age_max =
      settings.compacts ? std::min(settings.segment_ms, settings.max_compaction_lag_ms) : settings.segment_ms;
  if (!active.bytes.empty() && (age > age_max || std::ssize(active.bytes) + header.size() > settings.segment_bytes))
    roll(now);

  header.base_offset = end_;
  header.partition_leader_epoch = epoch_;
  segments_.back().add(batch, header);
  segments_.back().modified = now;
  end_ = header.last_offset() + 1;
  has_forgotten_epoch_ = false;
  if (header.producer_id < 0) return;

  auto& recent = producer_of(header).recent;
  if (header.is_control()) return;
  if (header.is_transactional()) open_transactions_.emplace(header.producer_id, header.base_offset);
  if (recent.size() == 5) recent.erase(recent.begin());
  recent.push_back({header.base_sequence, add_to_sequence(header.base_sequence, header.last_offset_delta),
                    header.base_offset, header.last_offset(), header.max_timestamp});
}

Log::Producer& Log::producer_of(const Header& header) {
  auto& producer = producers_[header.producer_id];
  if (producer.epoch != header.producer_epoch) producer.recent.clear();
  producer.epoch = header.producer_epoch;
  return producer;
}

kafka::Fetched Log::fetch(const kafka::FetchRequest& request) const {
  kafka::Fetched fetched{high_watermark_, last_stable(), start_};
  if (request.offset < start_) refuse(Code::offset_out_of_range);
  if (request.last_fetched_epoch >= 0) {
    const auto known = epoch_end(request.last_fetched_epoch);
    if (known.offset < 0) refuse(Code::offset_out_of_range);
    if (known.epoch < request.last_fetched_epoch || known.offset < request.offset) {
      fetched.diverging_epoch = known;
      return fetched;
    }
  }
  if (request.offset > end_) refuse(Code::offset_out_of_range);
  const auto visible_end = request.mode == kafka::FetchMode::uncommitted ? high_watermark_ : fetched.last_stable_offset;
  if (request.offset >= visible_end) return fetched;

  auto segment = std::prev(std::ranges::upper_bound(segments_, request.offset, {}, &Segment::base_offset));
  while (segment->batches.empty() || segment->batches.back().last_offset < request.offset)
    if (++segment == segments_.end()) return fetched;
  const auto& batches = segment->batches;
  const auto first = std::ranges::lower_bound(batches, request.offset, {}, &Entry::last_offset);
  const auto unstable = std::ranges::lower_bound(batches, visible_end, {}, &Entry::last_offset);
  if (first == unstable) return fetched;
  const auto size_max = std::max(static_cast<std::size_t>(request.size_max), segment->batch(*first).size());
  const auto to =
      std::min(first->position + size_max, unstable == batches.end() ? segment->bytes.size() : unstable->position);
  const auto bytes = std::make_shared<Bytes>(segment->bytes.data() + first->position, segment->bytes.data() + to);
  fetched.records = *bytes;
  fetched.owner = bytes;

  const auto last_offset = std::prev(std::ranges::lower_bound(batches, to, {}, &Entry::position))->last_offset;
  for (auto entry = std::ranges::lower_bound(aborted_, request.offset, {}, &Aborted::marker_offset);
       entry != aborted_.end(); ++entry)
    if (entry->first_offset <= last_offset) fetched.aborted.push_back({entry->producer_id, entry->first_offset});
  return fetched;
}

bool Log::is_aborted(const Header& header) const {
  if (!header.is_transactional()) return false;
  const auto later = std::ranges::lower_bound(aborted_, header.base_offset.value(), {}, &Aborted::marker_offset);
  const auto next = std::ranges::find(later, aborted_.end(), header.producer_id.value(), &Aborted::producer_id);
  return next != aborted_.end() && next->first_offset <= header.base_offset;
}

std::vector<Stored> Log::committed_records() const {
  std::vector<Stored> records;
  const auto stable = last_stable();
  const std::function<void(const RecordView&)> add = [&](const RecordView& record) {
    if (record.offset >= start_) records.push_back(record.copy());
  };
  for (const auto& segment : segments_) {
    for (const auto& entry : segment.batches) {
      if (entry.last_offset < start_ || entry.last_offset >= stable) continue;
      const auto batch = segment.batch(entry);
      const auto header = codec::load<Header>(batch);
      if (!header.is_control() && !is_aborted(header) && !visit_records(batch, add)) refuse(Code::corrupt_message);
    }
  }
  return records;
}

std::vector<kafka::ProducerState> Log::producers() const {
  std::vector<kafka::ProducerState> states;
  states.reserve(producers_.size());
  for (const auto& [id, producer] : producers_)
    states.push_back({id, producer.epoch, producer.last_sequence(), producer.coordinator_epoch});
  return states;
}

// An epoch without records leaves no trace.
void Log::truncate_to(std::int64_t offset) {
  while (segments_.size() > 1 && segments_.back().base_offset > offset) segments_.pop_back();
  auto& active = segments_.back();
  for (; !active.batches.empty() && active.batches.back().last_offset >= offset; active.batches.pop_back()) {
    end_ = codec::load<Header>(active.batch(active.batches.back())).base_offset;
    active.bytes.resize(active.batches.back().position);
  }
  end_ = high_watermark_ = std::min(end_, offset);
  start_ = std::min(start_, end_);  // a batch is removed whole, also if the log starts within it
}

std::int64_t Log::offset_at(std::int64_t timestamp) const {
  for (const auto& record : committed_records())
    if (record.timestamp >= timestamp) return record.offset;
  return -1;
}

void Log::begin_epoch() {
  std::erase_if(epoch_starts_, [this](const auto& entry) { return entry.second >= end_; });
  epoch_starts_[++epoch_] = end_;
  has_forgotten_epoch_ = false;
}

kafka::EpochEnd Log::epoch_end(std::int32_t epoch) const {
  if (epoch == epoch_) return {epoch, end_};
  if (epoch < 0 || epoch > epoch_) return {};
  const auto higher = epoch_starts_.upper_bound(epoch);
  return {higher == epoch_starts_.begin() ? epoch : std::prev(higher)->first, higher->second};
}

}  // namespace memory
