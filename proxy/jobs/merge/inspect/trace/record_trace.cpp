#include "proxy/jobs/merge/inspect/trace/record_trace.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/merge/matching/matcher.hpp"
#include "proxy/jobs/merge/model/id_mapper.hpp"
#include "proxy/jobs/merge/model/labels.hpp"

namespace proxy::inspect {
namespace {

using kafka::OffsetSpec;

struct Found {
  codec::RecordBatchHeader header;
  HashedRecord record;
};
using IsSought = std::function<bool(const HashedRecord&)>;

// The first such record in the range, which must be within the log.
Async<std::optional<Found>> find_record(kafka::Client& cluster, TopicPartition partition, OffsetRange range,
                                        IsSought is_sought) {
  KafkaLog<> log(cluster, partition);
  const auto leader = co_await log.leader(kafka::Freshness::refreshed);
  const LogView view{cluster.scheduler(), log, leader, true, cluster.cluster().role().c_str()};
  for (auto offset = range.from; offset < range.to;) {
    auto slice = co_await read_slice(view, {offset, kafka::FetchMode::lookup, 128 << 10});
    if (slice.to == slice.from) break;
    auto& rest = slice.fetched.records;
    for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
      if (codec::load<codec::RecordsEntryHead>(batch).magic != 2) continue;
      const auto header = codec::load<codec::RecordBatchHeader>(batch);
      if (header.base_offset >= range.to) co_return std::nullopt;
      if (header.is_control()) continue;
      for (const auto& record : hash_records(batch, schemas::all_parts))
        if (range.contains(record.offset) && is_sought(record)) co_return Found{header, record};
    }
    offset = slice.to;
  }
  co_return std::nullopt;
}

Async<OffsetRange> log_range(kafka::Client& cluster, TopicPartition partition) {
  auto starting = cluster.offset(partition, OffsetSpec::log_start);
  const auto end = co_await cluster.offset(partition, OffsetSpec::last_stable);
  const auto start = co_await starting;
  co_return OffsetRange{start, end};
}

}  // namespace

Async<StoredRecord> RecordTracer::trace(TopicPartition partition, std::int64_t offset) {
  if (destination_.metadata().brokers.empty()) co_await destination_.refresh_metadata();
  const auto topic = destination_.metadata().topic(partition.topic);
  if (partition.partition >= topic.partitions())
    throw FatalError(
        "the destination has no such partition, or it may not be described. Name the record as the destination has it");
  const auto log = co_await log_range(destination_, partition);
  if (!log.contains(offset))
    throw FatalError(fmt::format("the partition has committed records from offset {} to before {}", log.from, log.to));
  const auto found = co_await destination_.retry([&](kafka::Freshness) {
    return find_record(destination_, partition, {offset, offset + 1}, [](const HashedRecord&) { return true; });
  });
  if (!found) throw FatalError("the offset has a transaction marker, or compaction has removed its record");

  StoredRecord stored{partition, topic.id, found->header, found->record};
  const mapping::ProducerId id{found->header.producer_id};
  if (id.value >= mapping::no_producer_id.value) co_return stored;
  auto reading = positions_.refresh();
  co_await origin_.require_readable();
  co_await reading;
  stored.producer = origin_.table().producer_of(topic.id, partition.partition, id);
  if (!stored.producer) co_return stored;
  for (const auto& [key, position] :
       positions_.sources_of(partition.topic, topic.id, PositionStore::Detail::partitions)) {
    const auto details = parse_commit(position.commit).details;
    if (natural_source(key.source_id).cluster_id != stored.producer->source_id || !details ||
        details->partition != partition.partition)
      continue;
    stored.merge = position.merge;
    stored.origins.push_back(key.source);
  }
  co_return stored;
}

Async<std::optional<OriginalRecord>> find_original(kafka::Client& source, const StoredRecord& stored) {
  const auto span = JoinedSpan::of(stored.header);
  if (!span) co_return std::nullopt;
  co_await source.refresh_metadata();
  for (const auto& partition : stored.origins) {
    if (partition.partition >= source.metadata().topic(partition.topic).partitions()) continue;
    const auto log = co_await log_range(source, partition);
    const auto first = log.to - sequences_between(span->sequence, sequence_of_offset(partition, log.to));
    // Each of the batch's gaps may lie before the record.
    const auto earliest = first + stored.record.offset - stored.header.base_offset;
    const OffsetRange range{std::max(earliest, log.from), std::min(earliest + span->gaps + 1, log.to)};
    const IsSought is_same = [&](const HashedRecord& one) { return is_same_record(stored.record, stored.header, one); };
    const auto found =
        co_await source.retry([&](kafka::Freshness) { return find_record(source, partition, range, is_same); });
    if (found) co_return OriginalRecord{partition, found->record.offset, {found->header.producer_id}};
  }
  co_return std::nullopt;
}

}  // namespace proxy::inspect
