#include "proxy/jobs/merge/inspect/check/sample.hpp"

#include "codec/frame.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/merge/sending/merge_plan.hpp"

namespace proxy::inspect {
namespace {

std::vector<std::span<const std::byte>> committed_batches(const LogSlice& slice) {
  std::vector<std::span<const std::byte>> batches;
  CommittedFilter filter(slice.fetched.aborted);
  auto rest = slice.fetched.records;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest))
    if (filter.classify(batch) == CommittedFilter::Kind::committed &&
        codec::load<codec::RecordBatchHeader>(batch).last_offset() >= slice.from)
      batches.emplace_back(batch);
  return batches;
}

// A partition that begins at its end is tried with its newest batch, which a marker may follow.
std::int64_t first_sampled(const SurveyedPartition& partition) {
  return std::max(partition.log_start,
                  partition.position().value_or(partition.start() < partition.stable_end ? partition.start()
                                                                                         : partition.stable_end - 2));
}

Async<LogSlice> read_at(MergeClusters& clusters, const SurveyedPartition& partition, std::int64_t offset,
                        kafka::Freshness freshness) {
  KafkaLog<> log(clusters.source, partition.from);
  const auto leader = co_await log.leader(freshness);
  const LogView source{clusters.scheduler, log, leader, partition.settings->is_source_compacted, "source"};
  co_return co_await read_slice(source, {offset, kafka::FetchMode::lookup, 16 << 10});
}

}  // namespace

std::int64_t backlog_of(const SurveyedPartition& partition) {
  const auto next = std::max(partition.position().value_or(partition.start()), partition.log_start);
  return std::max<std::int64_t>(partition.stable_end - next, 0);
}

Async<std::optional<Sample>> read_sample(MergeClusters& clusters, std::span<const SurveyedPartition> partitions) {
  int fetches_left = 8;  // for markers and aborted batches
  for (const auto& partition : partitions)
    for (auto offset = first_sampled(partition); offset < partition.stable_end && fetches_left-- > 0;) {
      auto slice =
          co_await clusters.source.retry(std::bind_front(read_at, std::ref(clusters), std::cref(partition), offset));
      if (!committed_batches(slice).empty()) co_return Sample{&partition, std::move(slice)};
      offset = slice.to;
    }
  co_return std::nullopt;
}

bool has_only_longs(const LogSlice& slice, schemas::Part part) {
  for (const auto batch : committed_batches(slice))
    for (codec::RecordReader reader(batch); const auto head = reader.next();) {
      if (head->content_size > codec::RecordReader::whole_content_max) continue;
      const auto content = codec::RecordContent::parse(reader.read_content()).value_or(codec::RecordContent());
      const auto size = (part == schemas::Part::key ? content.key_bytes : content.value_bytes).size();
      if (size != 0 && size != sizeof(std::int64_t)) return false;
    }
  return true;
}

std::int64_t count_small_batches(const LogSlice& slice, std::int64_t offsets) {
  const auto batches = committed_batches(slice);
  const auto small = std::ranges::count_if(batches, [](auto batch) {
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    return is_small(header) && !is_chained(header);
  });
  if (5 * small < 4 * std::ssize(batches)) return 0;
  return offsets / std::max<std::int64_t>((slice.to - slice.from) / std::ssize(batches), 1);
}

}  // namespace proxy::inspect
