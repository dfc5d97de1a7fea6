#include "proxy/jobs/merge/recovery/late_batches.hpp"

#include "codec/frame.hpp"
#include "proxy/jobs/merge/matching/destination_scan.hpp"
#include "proxy/jobs/merge/sending/outgoing_batches.hpp"

namespace proxy {

Async<SourceBatches> first_batches(const MergeRoute& route, LogPair logs, bool is_shifted, OffsetRange offsets) {
  const auto memory = co_await route.clusters.reserve_for_search(DestinationScan::usual_fetch_size);
  OutgoingBatches batches(route, is_shifted);
  Matcher matcher(route, logs.destination.leader);
  SourceBatches first{{offsets.from, offsets.from}};
  std::size_t size = 0, length = 0;
  constexpr std::size_t size_max = 1 << 20, length_max = 2000;
  const auto has_room = [&] { return size < size_max && length < length_max; };
  while (offsets.from < offsets.to && has_room()) {
    const auto slice =
        co_await read_slice(logs.source, {offsets.from, kafka::FetchMode::lookup, DestinationScan::usual_fetch_size});
    if (slice.to == slice.from) throw RetriableError("the source's log became shorter while it was read");
    auto plan = batches.plan_whole(slice);
    while (has_room()) {
      const auto write = co_await batches.next(plan);
      if (!write) break;
      size += write->batch.size();
      ++length;
      first.range.to = write->to;
      const auto header = codec::load<codec::RecordBatchHeader>(write->batch);
      const auto stored_id = co_await matcher.stored_id(header.producer_id);
      if (stored_id) first.offsets[batch_key(header, *stored_id)] = write->from;
    }
    offsets.from = slice.to;
  }
  co_return first;
}

// The watched offsets that a stored batch has records of. The two copies can have different forms.
Async<std::optional<OffsetRange>> LateBatches::origin_of(Matcher& matcher, codec::RecordBatchHeader stored) {
  if (const auto kept = batches_.offsets.find(batch_key(stored, stored.producer_id)); kept != batches_.offsets.end())
    co_return OffsetRange{kept->second, kept->second + stored.last_offset_delta + 1};
  const auto offsets = matcher.joined_offsets(stored, batches_.range.from);
  if (!offsets || !batches_.range.contains(offsets->from)) co_return std::nullopt;
  const auto own_id = co_await matcher.stored_id(joined_producer_id);
  co_return own_id == stored.producer_id.value() ? offsets : std::nullopt;
}

// False: some of them were seen before.
bool LateBatches::see(OffsetRange offsets) {
  const auto next = seen_.lower_bound(offsets.to);
  if (next != seen_.begin() && std::prev(next)->second > offsets.from) return false;
  seen_.emplace_hint(next, offsets.from, offsets.to);
  return true;
}

Async<bool> LateBatches::look() {
  constexpr std::size_t size_max = 64 << 20;
  auto& clusters = route_.clusters;
  const bool is_last_look = clusters.scheduler.timestamp() > watch_.until;
  const auto end = co_await clusters.destination.offset(route_.to, kafka::OffsetSpec::high_watermark);
  while (offset_ < end && !is_over() && size_ < size_max) {
    const auto memory = co_await clusters.reserve_for_search(DestinationScan::usual_fetch_size);
    const kafka::FetchRequest request{offset_, kafka::FetchMode::uncommitted, DestinationScan::usual_fetch_size};
    kafka::Fetched fetched;
    try {
      fetched = co_await clusters.destination.read(route_.to, request);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::offset_out_of_range) throw;
      batches_ = {};
    }
    const auto leader = co_await clusters.destination.leader(route_.to, kafka::Freshness::cached);
    Matcher matcher(route_, leader);
    for (auto batch = codec::take_batch(fetched.records); !batch.empty(); batch = codec::take_batch(fetched.records)) {
      if (codec::load<codec::RecordsEntryHead>(batch).magic != 2) continue;
      const auto header = codec::load<codec::RecordBatchHeader>(batch);
      if (header.last_offset() < offset_) continue;
      const auto origin = co_await origin_of(matcher, header);
      offset_ = header.last_offset() + 1;
      size_ += batch.size();
      if (!origin || see(*origin)) continue;
      batches_ = {};
      co_return true;
    }
    // An empty response shows nothing, so the next look reads these offsets again, even if this was to be the last.
    if (offset_ == request.offset) co_return false;
  }
  if (is_last_look || size_ >= size_max) batches_ = {};
  co_return false;
}

}  // namespace proxy
