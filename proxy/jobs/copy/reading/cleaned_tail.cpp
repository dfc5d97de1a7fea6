#include "proxy/jobs/copy/reading/cleaned_tail.hpp"

namespace proxy {
namespace {

// The highest offset below `limit` that ListOffsets returns for any timestamp, or one from `limit` on if there is such
// a one. -1: it finds no record. A response has the first record that is at least as new, so its offset rises with the
// timestamp.
Async<std::int64_t> newest_by_time(PartitionLog& log, kafka::Leader leader, std::int64_t limit) {
  constexpr std::int64_t year_2109 = std::int64_t{1} << 42;
  auto newest = co_await log.offset_at(leader, 0);
  for (std::int64_t found = 0, absent = year_2109; newest >= 0 && newest < limit && found + 1 < absent;) {
    const auto timestamp = found + (absent - found) / 2;
    const auto offset = co_await log.offset_at(leader, timestamp);
    (offset < 0 ? absent : found) = timestamp;
    newest = std::max(newest, offset);
  }
  co_return newest;
}

// Each broker gets one such request at a time, so a long wait would add up over its partitions. The read of an earlier
// record has the same short wait, and so shows that it suffices.
Async<bool> returns_records(PartitionLog& log, kafka::Leader leader, std::int64_t offset) {
  const kafka::FetchRequest request{
      .offset = offset, .mode = kafka::FetchMode::alone, .size_max = 1 << 10, .is_probe = true};
  const auto fetched = co_await log.fetch(leader, request);
  co_return !fetched.records.empty();
}

}  // namespace

Async<bool> is_cleaned_tail(PartitionLog& log, kafka::Leader leader, std::int64_t from, std::int64_t end) {
  const auto local_start = co_await log.list_offset(leader, kafka::OffsetSpec::local_log_start);
  if (local_start > from) co_return false;
  // The last offset is the least likely to be in object storage.
  if (co_await returns_records(log, leader, end - 1)) co_return false;
  const auto newest = co_await newest_by_time(log, leader, from);
  if (newest >= from) co_return false;
  if (newest >= 0) {
    if (!co_await returns_records(log, leader, newest)) co_return false;
  }
  co_return !co_await returns_records(log, leader, from);
}

}  // namespace proxy
