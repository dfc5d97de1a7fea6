#include "proxy/merge/late_batches.hpp"

#include "codec/frame.hpp"
#include "proxy/merge/destination_scan.hpp"
#include "proxy/merge/outgoing_batches.hpp"
#include "proxy/merge/run_writer.hpp"

namespace proxy {

Async<BatchKeys> keys_of_run(const MergeRoute& route, LogPair logs, bool is_shifted, OffsetRange offsets) {
  const auto memory = co_await route.clusters.context().comparisons.acquire(DestinationScan::usual_fetch_size);
  OutgoingBatches batches(route, is_shifted);
  std::map<std::int64_t, std::optional<std::int64_t>> stored_ids;
  BatchKeys keys;
  std::size_t size = 0, length = 0;
  const auto is_within_run = [&] { return size < RunWriter::run_size_max && length < RunWriter::run_length_ceiling; };
  while (offsets.from < offsets.to && is_within_run()) {
    const kafka::FetchRequest request{offsets.from, kafka::FetchMode::lookup, DestinationScan::usual_fetch_size};
    const auto slice = co_await read_slice(logs.source, request);
    if (slice.to == slice.from) throw RetriableError("the source's log became shorter while it was read");
    auto plan = batches.plan(slice);
    while (is_within_run()) {
      const auto write = co_await batches.next(plan);
      if (!write) break;
      size += write->batch.size();
      ++length;
      const auto header = codec::load<codec::RecordBatchHeader>(write->batch);
      const std::int64_t id = header.producer_id;
      if (!stored_ids.contains(id)) {
        const auto stored_id = co_await route.stored_id(logs.destination.leader, id);
        stored_ids[id] = stored_id;
      }
      if (const auto stored_id = stored_ids.at(id)) keys.insert(batch_key(header, *stored_id));
    }
    offsets.from = slice.to;
  }
  co_return keys;
}

Async<bool> LateBatches::look() {
  constexpr std::size_t size_max = 32 << 20;
  auto& clusters = route_.clusters;
  const bool is_last_look = clusters.scheduler.timestamp() > watch_.until;
  const auto end = co_await clusters.destination.offset(route_.to, kafka::OffsetSpec::high_watermark);
  while (offset_ < end && !is_over() && size_ < size_max) {
    const auto memory = co_await clusters.context().comparisons.acquire(DestinationScan::usual_fetch_size);
    const kafka::FetchRequest request{offset_, kafka::FetchMode::uncommitted, DestinationScan::usual_fetch_size};
    kafka::Fetched fetched;
    try {
      fetched = co_await clusters.destination.read(route_.to, request);
    } catch (const kafka::Error& error) {
      if (error.is_retriable()) throw;
      keys_.clear();
    }
    for (auto batch = codec::take_batch(fetched.records); !batch.empty(); batch = codec::take_batch(fetched.records)) {
      if (codec::load<codec::RecordsEntryHead>(batch).magic != 2) continue;
      const auto header = codec::load<codec::RecordBatchHeader>(batch);
      if (header.last_offset() < offset_) continue;
      offset_ = header.last_offset() + 1;
      size_ += batch.size();
      const auto key = batch_key(header, header.producer_id);
      if (!keys_.contains(key) || seen_.insert(key).second) continue;
      keys_.clear();
      co_return true;
    }
    if (offset_ == request.offset) break;
  }
  if (is_last_look || size_ >= size_max) keys_.clear();
  co_return false;
}

}  // namespace proxy
