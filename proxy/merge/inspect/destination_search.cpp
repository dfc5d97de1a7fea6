#include "proxy/merge/inspect/destination_search.hpp"

#include "codec/frame.hpp"
#include "proxy/merge/model/labels.hpp"

namespace proxy::inspect {
namespace {

Numbers stored_numbers(const codec::RecordBatchHeader& header, std::int64_t offset) {
  const auto index = offset - header.base_offset;
  const auto kept = kept_number(header.producer_epoch, header.base_sequence, index);
  const auto span = JoinedSpan::of(header);
  if (!span) return {kept};
  return {kept, static_cast<std::int32_t>((span->sequence + index) & INT32_MAX), span->gaps};
}

}  // namespace

Async<bool> DestinationSearch::search(SoughtRecords& sought, const IsCandidate& is_candidate) {
  std::vector<Stretch> wanted;
  if (!is_indexed_) wanted.push_back({from_, to_, 0});
  bool is_adjacent = false;
  for (const auto& stretch : stretches_) {
    const bool is_wanted = !basis_.has_timestamp || sought.overlaps(stretch.earliest, stretch.latest);
    if (is_wanted && !is_adjacent) wanted.push_back(stretch);
    if (is_wanted) wanted.back().to = stretch.to;
    is_adjacent = is_wanted;
  }
  for (const auto& stretch : wanted) {
    const bool is_comparable = co_await scan(stretch, sought, is_candidate);
    if (!is_comparable) co_return false;
  }
  is_indexed_ = true;
  co_return true;
}

Async<bool> DestinationSearch::scan(Stretch stretch, SoughtRecords& sought, const IsCandidate& is_candidate) {
  verification::LogScanner scanner(log_, share_, stretch.from, stretch.to);
  std::vector<HashedRecord> records;
  auto count = stretch.records_before;
  while (!scanner.is_at_end()) {
    if (!scanner.advance()) co_await scanner.fetch();
    if (scanner.start() > stretch.from)
      throw verification::UnreadableLog(log_, scanner.start(),
                                        "retention has deleted records while they were compared. Repeat the command");
    const auto batch = scanner.batch();
    if (batch.empty()) continue;
    const auto header = scanner.header();
    records.clear();
    if (!is_candidate(header.producer_id))
      count += std::min<std::int64_t>(header.record_count, scanner.position() - stretch.from);
    else if (basis_.has_timestamp && header.has_append_time())
      co_return false;
    else if (!hash_records(batch, records))
      throw verification::UnreadableLog(log_, header.base_offset, "the batch is corrupt");
    for (const auto& record : records) {
      if (record.offset < stretch.from || record.offset >= stretch.to) continue;
      if (!is_indexed_) index(record, count);
      if (!basis_.has_timestamp || sought.overlaps(record.timestamp, record.timestamp))
        sought.see(record, stored_numbers(header, record.offset), record.offset - from_ - count);
      ++count;
    }
    scanner.skip_batch();
  }
  if (!is_indexed_) records_ = count;
  co_return true;
}

void DestinationSearch::index(const HashedRecord& record, std::int64_t records_before) {
  constexpr std::int64_t stretches_max = 4096;
  if (stretches_.empty() || record.offset - stretches_.back().from > (to_ - from_) / stretches_max)
    stretches_.push_back({record.offset, record.offset, records_before});
  auto& stretch = stretches_.back();
  stretch.to = record.offset + 1;
  stretch.earliest = std::min(stretch.earliest, record.timestamp);
  stretch.latest = std::max(stretch.latest, record.timestamp);
}

}  // namespace proxy::inspect
