#include "proxy/jobs/merge/inspect/verify/single_batches.hpp"

#include "codec/frame.hpp"

namespace proxy::inspect {

Async<std::optional<codec::RecordBatchHeader>> header_at(kafka::Client& cluster, TopicPartition partition,
                                                         std::int64_t offset) {
  auto fetched = co_await cluster.read(partition, {offset, kafka::FetchMode::alone, 1 << 10});
  const auto batch = codec::take_batch(fetched.records);
  if (batch.empty() || codec::load<codec::RecordsEntryHead>(batch).magic != 2) co_return std::nullopt;
  co_return codec::load<codec::RecordBatchHeader>(batch);
}

Async<std::optional<std::int64_t>> first_undeleted_offset(MergeClusters& clusters, const SurveyedPartition& partition,
                                                          const Counts& counts) {
  const bool has_copy = counts.last_found >= partition.start();
  if (partition.position() || (has_copy && counts.expired == 0)) co_return std::nullopt;
  // Later copies make it likely that the first ones were there too, so the clocks and the lag of the topic's other
  // writers get a margin.
  const std::int64_t margin = has_copy ? 3'600'000 : 0;
  const auto start = co_await clusters.destination.offset(partition.to, kafka::OffsetSpec::log_start);
  const auto oldest = co_await header_at(clusters.destination, partition.to, start);
  if (!oldest || oldest->max_timestamp <= 0 || oldest->max_timestamp > INT64_MAX - margin) co_return std::nullopt;
  const auto leader = co_await clusters.source.leader(partition.from, kafka::Freshness::cached);
  const auto offset = co_await clusters.source.offset_at(partition.from, leader, oldest->max_timestamp + margin);
  co_return offset < 0 ? partition.stable_end : offset;
}

}  // namespace proxy::inspect
