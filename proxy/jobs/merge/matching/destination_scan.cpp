#include "proxy/jobs/merge/matching/destination_scan.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"

namespace proxy {
namespace {

using Header = codec::RecordBatchHeader;

constexpr const char* batches_differ = "the stored batches differ from the source's: one was compacted or lost";
constexpr const char* id_is_unknown = "the proxy does not name the producer's ID, because its salt has expired";

bool has_first_record(std::span<const std::byte> stored, std::span<const std::byte> sent, schemas::Parts translated) {
  const auto header = codec::load<Header>(stored);
  const auto here = hash_records(sent, translated);
  return !here.empty() && std::ranges::any_of(hash_records(stored, translated), [&](const HashedRecord& there) {
    return is_same_record(there, header, here.front());
  });
}

}  // namespace

void DestinationScan::extend_to(std::int64_t end) {
  end_ = end;
  if (end >= offset_) return;
  obstacle_ = "the destination's log was truncated";
  offset_ = end;
  records_.clear();
}

Async<std::int32_t> DestinationScan::find(std::span<const std::byte> sent, std::optional<std::int64_t> stored_id,
                                          const SourcePlace* place) {
  return evidence_ == Evidence::ids ? find_batch(sent, stored_id, place) : find_records(sent);
}

// Empty: fetch() must come first.
std::span<const std::byte> DestinationScan::next_batch() {
  for (;;) {
    const auto stored = codec::take_batch(unread_.records);
    if (stored.empty()) return stored;
    if (const auto head = codec::load<codec::RecordsEntryHead>(stored); head.magic != 2) {
      offset_ = std::max<std::int64_t>(offset_, head.offset + 1);
      continue;
    }
    if (codec::load<Header>(stored).last_offset() < offset_) continue;
    header_ = codec::load<Header>(stored);
    if (header_.base_offset > offset_ || (!header_.is_control() && header_.record_count <= header_.last_offset_delta))
      obstacle_ = "the destination has compacted that part of its log";
    offset_ = header_.last_offset() + 1;
    size_ += stored.size();
    return stored;
  }
}

void DestinationScan::note_found(std::int64_t to) {
  found_to_ = to;
  found_epoch_ = header_.partition_leader_epoch;
  size_ = 0;
  obstacle_.clear();
  doubt_.clear();
}

Async<std::int32_t> DestinationScan::find_batch(std::span<const std::byte> sent, std::optional<std::int64_t> stored_id,
                                                const SourcePlace* place) {
  constexpr std::size_t passed_max = 100'000;
  while (!is_at_end()) {
    if (place != nullptr && !records_.empty()) {
      if (const auto count = take_joined(sent, *place); count > 0) co_return count;
      continue;
    }
    const auto from = offset_;
    const auto stored = next_batch();
    if (stored.empty()) {
      if (!co_await fetch()) break;
      continue;
    }
    const auto likeness = compare_batches(stored, sent, stored_id, translated_);
    if (likeness.records > 0) {
      note_found(offset_);
      co_return likeness.records;
    }
    if (header_.producer_id < mapping::no_producer_id.value && passed_.size() < passed_max)
      passed_.insert(batch_key(header_, header_.producer_id));
    if (likeness.is_possible) doubt_ = stored_id ? batches_differ : id_is_unknown;
    if (place == nullptr) continue;
    if (const auto own = place->offsets.find(batch_key(header_, header_.producer_id));
        own != place->offsets.end() && own->second > place->rest.from)
      is_overtaken_ = true;
    if (!JoinedSpan::of(header_)) continue;
    if (co_await holds_joined(stored, sent, *place)) open_records(stored, from);
  }
  co_return 0;
}

// Whether `stored` is a joined batch of this source that covers the source offset of `place`. If it covers only later
// offsets, sending on from `place` would duplicate its records, so `doubt_` is set.
Async<bool> DestinationScan::holds_joined(std::span<const std::byte> stored, std::span<const std::byte> sent,
                                          const SourcePlace& place) {
  // Joined batches of the source's other partitions have the same producer ID, and only their sequences differ. The
  // limit makes it unlikely that one of those is taken for a later batch of this partition.
  constexpr std::int64_t following_max = 1 << 22;
  const auto offsets = *place.matcher.joined_offsets(header_, place.rest.from);
  const bool covers = offsets.contains(place.rest.from);
  if (offsets.from >= std::min(place.rest.to, place.rest.from + following_max)) co_return false;
  const auto stored_id = co_await place.matcher.stored_id(joined_producer_id);
  if (!stored_id) {
    if (covers && has_first_record(stored, sent, translated_)) doubt_ = id_is_unknown;
    co_return false;
  }
  if (*stored_id != header_.producer_id) co_return false;
  if (!covers) doubt_ = batches_differ;
  is_overtaken_ = is_overtaken_ || !covers;
  co_return covers;
}

// Returns how many of the first records the rest of the joined batch has. If none, the scan leaves that batch.
std::int32_t DestinationScan::take_joined(std::span<const std::byte> sent, const SourcePlace& place) {
  const auto span = *JoinedSpan::of(header_);
  const auto offsets = *place.matcher.joined_offsets(header_, place.rest.from);
  const auto wanted = hash_records(sent, translated_);
  const auto is_next = [&](std::size_t index) {
    return !records_.empty() && index < wanted.size() && is_same_record(records_.front(), header_, wanted[index]);
  };
  std::size_t count = 0;
  if (offsets.contains(place.rest.from)) {
    // The header tells how many offsets the joined batch has skipped, but not where, and the source may have removed
    // records since. So the wanted record is at `latest`, or up to `span.gaps` offsets before it.
    const auto latest = header_.base_offset + place.rest.from - offsets.from;
    while (!records_.empty() && records_.front().offset < latest &&
           (records_.front().offset < latest - span.gaps || !is_next(0)))
      records_.pop_front();
    for (; is_next(count); ++count, records_.pop_front()) note_found(records_.front().offset + 1);
    if (count == 0) doubt_ = batches_differ;
  }
  if (count == 0) records_.clear();
  return static_cast<std::int32_t>(count);
}

void DestinationScan::open_records(std::span<const std::byte> stored, std::int64_t from) {
  for (const auto& record : hash_records(stored, translated_))
    if (record.offset >= from) records_.push_back(record);
}

Async<std::int32_t> DestinationScan::find_records(std::span<const std::byte> sent) {
  const auto wanted = hash_records(sent, translated_);
  std::size_t count = 0;
  while (count < wanted.size() && !is_at_end()) {
    if (!records_.empty()) {
      const auto& stored = records_.front();
      if (evidence_ == Evidence::content ? is_same_record(stored, header_, wanted[count])
                                         : stored.has_content_of(wanted[count])) {
        note_found(records_.front().offset + 1);
        ++count;
      } else {
        has_met_others_ = true;
      }
      records_.pop_front();
      continue;
    }
    const auto from = offset_;
    const auto stored = next_batch();
    if (stored.empty()) {
      if (!co_await fetch()) break;
    } else if (!header_.is_control() && (!is_candidate_ || is_candidate_(header_.producer_id))) {
      open_records(stored, from);
    }
  }
  co_return static_cast<std::int32_t>(count);
}

// False: nothing more can be read, and `obstacle_` says why.
Async<bool> DestinationScan::fetch() {
  // Other writers can have appended any amount, which should not cost a round trip for every few batches.
  constexpr std::size_t long_search_size = 1 << 20;
  const auto size = std::max(fetch_size_, static_cast<std::int32_t>(std::min(size_, long_search_size)));
  try {
    unread_ = co_await view_.log.fetch(view_.leader, {offset_, kafka::FetchMode::uncommitted, size});
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::offset_out_of_range) throw;
    obstacle_ = "the destination has deleted that part of its log";
    co_return false;
  }
  auto records = unread_.records;
  if (!codec::take_batch(records).empty()) co_return true;
  obstacle_ = "the destination returns no records for that part of its log";
  co_return false;
}

}  // namespace proxy
