// What removes records from a log: DeleteRecords, retention and the cleaner.
#include <algorithm>

#include "codec/frame.hpp"
#include "tests/memory/log.hpp"

namespace memory {

void Log::delete_before(std::int64_t offset) {
  if (offset <= start_) return;
  start_ = offset;
  while (epoch_starts_.size() > 1 && std::next(epoch_starts_.begin())->second <= start_)
    epoch_starts_.erase(epoch_starts_.begin());
  epoch_starts_.begin()->second = std::max(epoch_starts_.begin()->second, start_);
}

// Deletes from the oldest segment on, up to the first that has not expired. The active one can go too.
template <typename Predicate>
void Log::delete_segments(std::int64_t now, Predicate is_expired) {
  const auto candidates = segments_.size() - (segments_.back().bytes.empty() ? 1 : 0);
  std::size_t count = 0;
  while (count < candidates && end_of(count) <= high_watermark_ && is_expired(count)) ++count;
  if (count == 0) return;
  if (count == segments_.size()) roll(now);
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(count));
  delete_before(segments_.front().base_offset);
}

void Log::apply_retention(const Settings& settings, std::int64_t now) {
  delete_segments(now, [this](std::size_t i) { return i + 1 < segments_.size() && end_of(i) <= start_; });
  if (!settings.deletes) return;
  if (settings.retention_bytes >= 0) {
    auto excess = size() - settings.retention_bytes;
    delete_segments(now, [&](std::size_t i) { return (excess -= std::ssize(segments_[i].bytes)) >= 0; });
  }
  if (settings.retention_ms >= 0)
    delete_segments(now, [&](std::size_t i) { return now - segments_[i].largest_timestamp() > settings.retention_ms; });
}

// Zero if the log is not due.
std::size_t Log::cleanable_segments(const Settings& settings, std::int64_t now) const {
  const auto stable = last_stable();
  double clean = 0, dirty = 0;
  bool is_overdue = false;
  std::size_t count = 0;
  for (; count + 1 < segments_.size() && end_of(count) <= stable; ++count) {
    const auto& segment = segments_[count];
    if (end_of(count) <= std::max(first_dirty_, start_)) {
      clean += static_cast<double>(segment.bytes.size());
      continue;
    }
    if (settings.min_compaction_lag_ms > 0 && now - segment.largest_timestamp() < settings.min_compaction_lag_ms) break;
    dirty += static_cast<double>(segment.bytes.size());
    is_overdue |= segment.first_timestamp() >= 0 && now - segment.first_timestamp() > settings.max_compaction_lag_ms;
  }
  return dirty > 0 && (is_overdue || dirty / (clean + dirty) > settings.min_cleanable_dirty_ratio) ? count : 0;
}

void Log::clean(const Settings& settings, bool keeps_last_batch, std::int64_t now) {
  if (!settings.compacts) return;
  if (const auto count = cleanable_segments(settings, now); count > 0) compact(count, settings, keeps_last_batch, now);
}

void Log::compact(std::size_t count, const Settings& settings, bool keeps_last_batch, std::int64_t now) {
  const auto closed = std::span(segments_).first(count);
  first_dirty_ = end_of(count - 1);
  std::map<std::string, std::int64_t> newest;
  const std::function<void(const RecordView&)> note = [&](const RecordView& record) {
    if (record.key) newest[std::string(*record.key)] = record.offset;
  };
  for (const auto& segment : closed) {
    for (const auto& entry : segment.batches) {
      const auto header = codec::load<Header>(segment.batch(entry));
      if (!header.is_control() && !is_aborted(header)) visit_records(segment.batch(entry), note);
    }
  }

  // An emptied batch stays if it is the last one of its producer or, in some releases, the last one that was cleaned.
  const auto is_needed = [&](const Header& header) {
    const auto producer = producers_.find(header.producer_id);
    return (keeps_last_batch && header.last_offset() + 1 == first_dirty_) ||
           (producer != producers_.end() && !producer->second.recent.empty() &&
            producer->second.recent.back().last_offset == header.last_offset());
  };
  std::vector<Segment> cleaned;
  std::int64_t merged_size = 0;  // before cleaning
  for (const auto& segment : closed) {
    merged_size += std::ssize(segment.bytes);
    if (cleaned.empty() || merged_size > settings.segment_bytes) {
      cleaned.push_back({segment.base_offset, now, now});
      merged_size = std::ssize(segment.bytes);
    }
    cleaned.back().modified = segment.modified;
    for (const auto& entry : segment.batches) {
      const auto batch = segment.batch(entry);
      const auto header = codec::load<Header>(batch);
      if (header.is_control()) {
        cleaned.back().add(batch, header);
        continue;
      }
      const bool is_discarded = is_aborted(header);
      const bool keeps_tombstones = entry.cleaned_at < 0 || now - entry.cleaned_at < settings.delete_retention_ms;
      const auto filtered = filter_batch(batch, compression_of(header), [&](const RecordView& record) {
        return !is_discarded && record.key && newest[std::string(*record.key)] == record.offset &&
               (record.value || keeps_tombstones);
      });
      const auto left = codec::load<Header>(filtered).record_count;
      if (left == 0 && !is_needed(header)) continue;
      const auto kept = left == header.record_count ? batch : std::span(filtered);
      cleaned.back().add(kept, codec::load<Header>(kept), entry.cleaned_at < 0 ? now : entry.cleaned_at);
    }
  }
  std::ranges::move(std::span(segments_).subspan(count), std::back_inserter(cleaned));
  segments_ = std::move(cleaned);
}

}  // namespace memory
