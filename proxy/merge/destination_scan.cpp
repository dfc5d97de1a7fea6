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

}  // namespace

Likeness compare_batches(std::span<const std::byte> stored, std::span<const std::byte> sent,
                         std::optional<std::int64_t> stored_id) {
  const auto there = codec::load<Header>(stored), here = codec::load<Header>(sent);
  if (!stored_id) return is_equal_but_for_id(stored, sent) ? Likeness::possible : Likeness::none;
  if (there.producer_id != *stored_id || there.producer_epoch != here.producer_epoch) return Likeness::none;
  if (is_equal_but_for_id(stored, sent)) return Likeness::same;
  // A batch that follows shortly would be sent again, too.
  constexpr std::int64_t nearby = 1 << 16;
  const bool overlaps = sequences_between(there, here) <= there.last_offset_delta ||
                        sequences_between(here, there) <= here.last_offset_delta + nearby;
  return overlaps ? Likeness::possible : Likeness::none;
}

void DestinationScan::extend_to(std::int64_t end) {
  end_ = end;
  if (end >= offset_) return;
  doubt_ = "the destination's log was truncated";
  offset_ = end;
}

Async<bool> DestinationScan::find(std::span<const std::byte> sent, std::optional<std::int64_t> stored_id) {
  while (!is_at_end()) {
    const auto stored = codec::take_batch(unread_.records);
    if (stored.empty()) {
      const bool has_more = co_await fetch();
      if (!has_more) break;
      continue;
    }
    if (codec::load<codec::RecordsEntryHead>(stored).magic != 2) {
      offset_ = std::max<std::int64_t>(offset_, codec::load<codec::RecordsEntryHead>(stored).offset + 1);
      continue;
    }
    const auto header = codec::load<Header>(stored);
    if (header.last_offset() < offset_) continue;
    if (header.base_offset > offset_) doubt_ = "the destination has compacted that part of its log";
    offset_ = header.last_offset() + 1;
    size_ += stored.size();
    const auto likeness = compare_batches(stored, sent, stored_id);
    if (likeness == Likeness::same) {
      size_ = 0;
      doubt_.clear();
      co_return true;
    }
    if (likeness == Likeness::possible)
      doubt_ =
          stored_id
              ? "the stored batches differ from the source's: one was recompressed, compacted, split, stamped or lost"
              : "the proxy does not name the producer's ID: it is of release 0.3, or the salt has expired";
  }
  co_return false;
}

// False: nothing more can be read, and `doubt_` says why.
Async<bool> DestinationScan::fetch() {
  if (size_ > size_max) {
    doubt_ = fmt::format("other writers have appended over {} MiB since", size_max >> 20);
    co_return false;
  }
  const kafka::FetchRequest request{offset_, kafka::FetchMode::uncommitted, fetch_size};
  try {
    unread_ = co_await view_.log.fetch(view_.leader, request);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    const bool is_deleted = error.code() == kafka::Code::offset_out_of_range;
    doubt_ = is_deleted ? "the destination has deleted that part of its log" : error.what();
    co_return false;
  }
  auto records = unread_.records;
  if (!codec::take_batch(records).empty()) co_return true;
  doubt_ = "the destination returns no records for that part of its log";
  co_return false;
}

}  // namespace proxy
