#include "proxy/merge/destination_scan.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"

namespace proxy {
namespace {

using Header = codec::RecordBatchHeader;

// A broker sets the fields before the attributes, and the proxy changes the ID.
bool is_equal_but_for_id(std::span<const std::byte> a, std::span<const std::byte> b) {
  constexpr std::size_t begin = offsetof(Header, attributes), id = offsetof(Header, producer_id),
                        rest = offsetof(Header, producer_epoch);
  return a.size() == b.size() && std::ranges::equal(a.subspan(begin, id - begin), b.subspan(begin, id - begin)) &&
         std::ranges::equal(a.subspan(rest), b.subspan(rest));
}

// Sequences wrap from 2^31 - 1 to 0.
std::int64_t sequences_between(const Header& earlier, const Header& later) {
  return (std::int64_t{later.base_sequence} - earlier.base_sequence) & INT32_MAX;
}

bool is_same_record(const RecordDigest& stored, const Header& stored_header, const RecordDigest& sent) {
  return stored.content == sent.content && (stored.timestamp == sent.timestamp || stored_header.has_append_time());
}

// An earlier owner may have split the batch, so the stored one can be shorter.
bool begins_with(std::span<const std::byte> sent, std::span<const std::byte> stored) {
  const auto header = codec::load<Header>(stored);
  if (header.record_count != header.last_offset_delta + 1) return false;
  const auto there = digests_of(stored), here = digests_of(sent);
  return !there.empty() && there.size() <= here.size() &&
         std::equal(there.begin(), there.end(), here.begin(),
                    [&](const RecordDigest& a, const RecordDigest& b) { return is_same_record(a, header, b); });
}

}  // namespace

Likeness compare_batches(std::span<const std::byte> stored, std::span<const std::byte> sent,
                         std::optional<std::int64_t> stored_id) {
  const auto there = codec::load<Header>(stored), here = codec::load<Header>(sent);
  if (there.producer_epoch != here.producer_epoch) return {};
  if (!stored_id)
    return {.is_possible = there.producer_id < mapping::no_producer_id.value &&
                           there.base_sequence == here.base_sequence && begins_with(sent, stored)};
  if (there.producer_id != *stored_id) return {};
  if (is_equal_but_for_id(stored, sent) || (there.base_sequence == here.base_sequence && begins_with(sent, stored)))
    return {there.record_count};
  // A batch that follows shortly would be sent again, too.
  constexpr std::int64_t nearby = 1 << 16;
  return {.is_possible = sequences_between(there, here) <= there.last_offset_delta ||
                         sequences_between(here, there) <= here.last_offset_delta + nearby};
}

std::uint64_t batch_key(const Header& header, std::int64_t stored_id) {
  const std::array<std::int64_t, 3> parts{stored_id, header.producer_epoch, header.base_sequence};
  return std::hash<std::string_view>()({reinterpret_cast<const char*>(parts.data()), sizeof parts});
}

void DestinationScan::extend_to(std::int64_t end) {
  end_ = end;
  if (end >= offset_) return;
  obstacle_ = "the destination's log was truncated";
  offset_ = end;
}

Async<std::int32_t> DestinationScan::find(std::span<const std::byte> sent, std::optional<std::int64_t> stored_id) {
  return evidence_ == Evidence::ids ? find_batch(sent, stored_id) : find_records(sent);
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

Async<std::int32_t> DestinationScan::find_batch(std::span<const std::byte> sent,
                                                std::optional<std::int64_t> stored_id) {
  constexpr std::size_t passed_max = 100'000;
  while (offset_ < end_) {
    const auto stored = next_batch();
    if (stored.empty()) {
      const bool has_more = co_await fetch();
      if (!has_more) break;
      continue;
    }
    const auto likeness = compare_batches(stored, sent, stored_id);
    if (likeness.records > 0) {
      note_found(offset_);
      co_return likeness.records;
    }
    if (header_.producer_id < mapping::no_producer_id.value && passed_.size() < passed_max)
      passed_.insert(batch_key(header_, header_.producer_id));
    if (likeness.is_possible)
      doubt_ = stored_id ? "the stored batches differ from the source's: one was compacted or lost"
                         : "the proxy does not name the producer's ID: it is of release 0.3, or the salt has expired";
  }
  co_return 0;
}

Async<std::int32_t> DestinationScan::find_records(std::span<const std::byte> sent) {
  const auto wanted = digests_of(sent);
  std::size_t count = 0;
  while (count < wanted.size() && !is_at_end()) {
    if (!records_.empty()) {
      const auto& stored = records_.front();
      if (evidence_ == Evidence::content ? is_same_record(stored, header_, wanted[count])
                                         : stored.content == wanted[count].content) {
        note_found(records_.front().offset + 1);
        ++count;
      }
      records_.pop_front();
      continue;
    }
    const auto from = offset_;
    const auto stored = next_batch();
    if (stored.empty()) {
      const bool has_more = co_await fetch();
      if (!has_more) break;
    } else if (!header_.is_control()) {
      for (const auto& record : digests_of(stored))
        if (record.offset >= from) records_.push_back(record);
    }
  }
  co_return static_cast<std::int32_t>(count);
}

// False: nothing more can be read, and `obstacle_` says why.
Async<bool> DestinationScan::fetch() {
  if (size_ > size_max) {
    obstacle_ = fmt::format("other writers have appended over {} MiB since", size_max >> 20);
    co_return false;
  }
  const kafka::FetchRequest request{offset_, kafka::FetchMode::uncommitted, fetch_size_};
  try {
    unread_ = co_await view_.log.fetch(view_.leader, request);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    is_denied_ = error.is_authorization_failure();
    const bool is_deleted = error.code() == kafka::Code::offset_out_of_range;
    obstacle_ = is_deleted ? "the destination has deleted that part of its log" : error.what();
    co_return false;
  }
  auto records = unread_.records;
  if (!codec::take_batch(records).empty()) co_return true;
  obstacle_ = "the destination returns no records for that part of its log";
  co_return false;
}

}  // namespace proxy
