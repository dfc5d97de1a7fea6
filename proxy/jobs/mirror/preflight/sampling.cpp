#include "proxy/jobs/mirror/preflight/sampling.hpp"

#include "codec/frame.hpp"
#include "codec/record_reader.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/committed_filter.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy::verification {
namespace {

// Adds the work in one Fetch response, up to offset `to` and multiplied by `scale`.
void add_sample(PartitionWork& work, const LogSlice& slice, std::int64_t to, double scale) {
  auto position = slice.from, scanned = slice.from;
  const auto note_records = [&](std::int64_t first, std::int64_t end) {
    if (first > position) {
      work.markers += static_cast<double>(first - position) * scale;
      work.marker_runs += scale;
    }
    position = std::max(position, end);
  };
  CommittedFilter filter(slice.fetched.aborted);
  bool has_transaction = false;
  auto rest = slice.fetched.records;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    const auto kind = filter.classify(batch);
    const std::int64_t first = header.base_offset, end = header.last_offset() + 1;
    const auto overlap = std::min(end, to) - std::max(first, slice.from);
    if (overlap <= 0) continue;
    const auto weight = scale * static_cast<double>(overlap) / static_cast<double>(end - first);
    work.has_gaps = work.has_gaps || first > scanned || header.record_count != end - first;
    scanned = end;
    codec::RecordReader reader(batch);
    if (kind == CommittedFilter::Kind::committed) {
      work.bytes += weight * static_cast<double>(batch.size());
      work.batches += weight;
      work.is_compressed = work.is_compressed || (header.attributes & codec::compression_mask) != 0;
      has_transaction = has_transaction || header.is_transactional();
      if (header.record_count == end - first)
        note_records(first, end);
      else
        for (auto record = reader.next(); record && record->offset < to; record = reader.next())
          note_records(record->offset, record->offset + 1);
    } else {
      work.skipped_bytes += weight * static_cast<double>(batch.size());
    }
    if (reader.failed()) throw FatalError("the batch at offset " + std::to_string(first) + " is corrupt");
  }
  note_records(to, to);
  // A transaction that is longer than the sample still ends with a marker.
  if (has_transaction && scale > 1 && work.markers == 0) work.markers = work.marker_runs = 1;
}

Async<PartitionWork> sample_once(kafka::Client& source, SourceRange range, std::size_t partitions,
                                 kafka::Freshness freshness) {
  KafkaLog<> log(source, range.partition);
  const auto leader = co_await log.leader(freshness);
  if (freshness == kafka::Freshness::refreshed) {  // retention may have overtaken the first attempt
    const auto start = co_await log.list_offset(leader, kafka::OffsetSpec::log_start);
    range.from = std::max(range.from, start);
  }
  const LogView view{source.scheduler(), log, leader, range.is_compacted, "source"};
  // Errors average out over many partitions, except that the old part of a compacted log always has more holes.
  const std::int64_t samples = partitions > 500 && !range.is_compacted ? 1 : 3;
  const auto size = static_cast<std::int32_t>(std::clamp<std::size_t>((8 << 20) / partitions, 16 << 10, 1 << 20));
  // A short log has too few batches to extrapolate from, so it is read without gaps as far as its share allows.
  const auto gapless_bytes = range.to - range.from < 10'000 ? 16e6 / static_cast<double>(partitions) : 0;
  PartitionWork work;
  for (auto from = range.from; from < range.to;) {
    const kafka::FetchRequest request{from, kafka::FetchMode::lookup, size};
    const auto slice = co_await read_slice(view, request);
    if (slice.to == from) throw RetriableError("its last stable offset went backwards");
    const auto to = std::min(slice.to, range.to);
    const bool is_gapless = work.bytes + work.skipped_bytes + size < gapless_bytes;
    const auto next = is_gapless ? to : std::clamp(from + (range.to - range.from) / samples + 1, to, range.to);
    add_sample(work, slice, to, static_cast<double>(next - from) / static_cast<double>(to - from));
    from = next;
  }
  co_return work;
}

double seconds_since(Scheduler& scheduler, Scheduler::Time begin) {
  return std::chrono::duration<double>(scheduler.now() - begin).count();
}

}  // namespace

Async<PartitionWork> sample_work(kafka::Client& source, SourceRange range, std::size_t partitions) {
  try {
    co_return co_await source.retry(
        [&](kafka::Freshness freshness) { return sample_once(source, range, partitions, freshness); });
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::offset_out_of_range) throw;
  }
  co_return co_await sample_once(source, range, partitions, kafka::Freshness::refreshed);
}

Async<double> measure_round_trip(kafka::Client& client, std::string topic) {
  const TopicPartition partition{topic, 0};
  kafka::Leader broker;
  broker.node = client.metadata().controller;
  if (const auto& leaders = client.metadata().topic(topic).leaders; !leaders.empty()) broker = leaders.front();
  double fastest = 0;
  for (int attempt = 0; attempt < 5; ++attempt) {
    const auto begin = client.scheduler().now();
    try {
      co_await client.list_offset(partition, broker, kafka::OffsetSpec::high_watermark);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::unknown_topic_or_partition && !error.is_authorization_failure()) break;
    }
    const auto seconds = seconds_since(client.scheduler(), begin);
    fastest = attempt == 0 ? seconds : std::min(fastest, seconds);
  }
  co_return fastest;
}

Async<double> measure_link_rate(kafka::Client& source, SourceRange range, double round_trip) {
  double rate = 0, seconds = 0;
  try {
    // Growing fetches open the TCP window, and stop early on a slow link.
    for (std::int32_t size = 1 << 20; size <= 8 << 20 && seconds < 1; size *= 2) {
      const kafka::FetchRequest request{range.from, kafka::FetchMode::alone, size};
      const auto begin = source.scheduler().now();
      const auto fetched = co_await source.read(range.partition, request);
      seconds = seconds_since(source.scheduler(), begin);
      if (std::ssize(fetched.records) < size / 2) break;  // the segment ends
      if (seconds > 2 * round_trip)
        rate = std::max(rate, static_cast<double>(fetched.records.size()) / (seconds - round_trip));
      else
        rate = 0;
    }
  } catch (const kafka::Error&) {
    co_return 0;
  }
  co_return rate;
}

}  // namespace proxy::verification
