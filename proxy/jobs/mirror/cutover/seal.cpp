#include "proxy/jobs/mirror/cutover/seal.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/mirror/replication/destination_writer.hpp"
#include "proxy/jobs/mirror/replication/log_cursor.hpp"

namespace proxy::cutover {
namespace {

// Above the limit of OwnId, so that a mirror continues under the next id if the topic becomes a copy again.
constexpr std::int16_t seal_epoch = INT16_MAX - 1;

enum class Writer { mirror, seal, application };

// Who wrote the first batch at or after the offset.
Async<Writer> writer_at(LogView view, std::int64_t offset) {
  const kafka::FetchRequest request{offset, kafka::FetchMode::lookup, 16 << 10};
  auto slice = co_await read_slice(view, request);
  const auto batch = codec::take_batch(slice.fetched.records);
  // Mirrors open no transactions, and a hole that compaction left at the end is older than any failover.
  if (batch.empty()) co_return slice.to == slice.from ? Writer::application : Writer::mirror;
  const auto header = codec::load<codec::RecordBatchHeader>(batch);
  if (!OwnId::is_one(header.producer_id)) co_return Writer::application;
  co_return header.producer_epoch == seal_epoch ? Writer::seal : Writer::mirror;
}

// That of an earlier seal, or else the one that seal() would take.
std::int64_t sealing_id(std::span<const ProducerState> producers, mapping::Region source, std::int64_t end) {
  OwnId id(source);
  id.take_over(producers, end);
  const auto sealed = std::ranges::find_if(producers, [source](const ProducerState& one) {
    return OwnId::is_one(one.producer_id) && OwnId::region_of(one.producer_id) == source &&
           one.producer_epoch == seal_epoch;
  });
  return sealed != producers.end() ? sealed->producer_id : id.producer_id();
}

// Returns why the broker would still take late writes, or empty.
Async<std::string> write_seal(kafka::Client& destination, TopicPartition partition, kafka::Leader leader,
                              kafka::Markers marker, kafka::SendGuard guard) {
  try {
    co_await destination.write_markers(partition, leader, marker, guard);
  } catch (const kafka::Error& error) {
    if (error.code() == kafka::Code::unsupported_api) co_return "the destination does not offer WriteTxnMarkers";
    if (!error.is_authorization_failure() && !error.is_unsupported()) throw;
    co_return error.what();
  }
  const auto producers = co_await destination.describe_producers(partition, leader);
  co_return lists_producer(producers, marker.producer_id) ? "" : forgotten_markers;
}

}  // namespace

Async<> delete_padding(kafka::Client& destination, TopicPartition partition, std::int64_t end, kafka::SendGuard guard,
                       Report& report) {
  KafkaLog<> log(destination, partition);
  const auto leader = co_await log.leader(kafka::Freshness::cached);
  const LogView view{destination.scheduler(), log, leader, true, "destination"};
  const auto start = co_await log.list_offset(leader, kafka::OffsetSpec::log_start);
  if (start >= end) co_return;
  const auto last = co_await batch_from(view, end - 1);
  if (!last || !last->is_padding) co_return;
  const auto warn = [&](std::string_view reason) {
    report.warn(found::padding_left, {to_string(partition)},
                fmt::format("has null records before offset {}: {}", end, reason));
  };
  LogCursor cursor(view, start, end);
  const auto record = co_await cursor.next_record(start);
  if (record < end) warn(fmt::format("deleting them would delete the record at offset {}", record));
  try {
    co_await destination.delete_records(partition, leader, std::min(record, end), guard);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    warn(error.what());
  }
}

Async<std::int64_t> seal(kafka::Client& destination, TopicPartition partition, const TopicRecord& record,
                         kafka::SendGuard guard, Report& report) {
  KafkaLog<> log(destination, partition);
  const auto leader = co_await log.leader(kafka::Freshness::cached);
  const LogView view{destination.scheduler(), log, leader, true, "destination"};
  const auto start = co_await log.list_offset(leader, kafka::OffsetSpec::log_start);
  auto low = std::max(start, offset_of(record.reversed_at.offsets, partition.partition));
  auto high = co_await log.list_offset(leader, kafka::OffsetSpec::high_watermark);
  auto last = Writer::mirror;
  if (high > low) last = co_await writer_at(view, high - 1);
  if (last != Writer::seal) {
    // A marker that timed out may be in the log. Repeating it at once would fill a log whose followers are down.
    const auto end = co_await log_end_offset(view);
    const auto producers = co_await destination.describe_producers(partition, leader);
    high = co_await log.list_offset(leader, kafka::OffsetSpec::high_watermark);
    if (high < end) throw RetriableError("the followers of " + to_string(partition) + " lag");
    OwnId id(region_of(record.source_cluster_id));
    id.take_over(producers, end);
    const kafka::Markers marker{id.producer_id(), seal_epoch, INT32_MAX, 0, 1};
    const auto weakness = co_await write_seal(destination, partition, leader, marker, guard);
    if (!weakness.empty())
      report.warn(found::unsealed, {},
                  "a mirror's write that is delayed in the network could still be appended: " + weakness);
    high = co_await log.list_offset(leader, kafka::OffsetSpec::high_watermark);
  }
  // If another tool began the copy, its producer ids cannot be told from those of applications.
  auto first = Writer::mirror;
  if (record.is_adopted && low < high) first = co_await writer_at(view, low);
  // Applications may have moved before the command ran. The search gallops backwards, and then bisects.
  for (std::int64_t stride = 1; low < high; stride = std::min(high, 2 * stride)) {
    const auto middle = std::max(high - stride, low + (high - low) / 2);
    const auto writer = co_await writer_at(view, middle);
    const bool is_foreign = writer == Writer::application && first != Writer::application;
    // An adopted topic may have been the live one before.
    const bool is_inherited = record.is_adopted && middle < offset_of(record.first_ends, partition.partition);
    if (is_foreign && !is_inherited)
      report.warn(found::foreign_records, {partition.topic}, "already has records that no mirror wrote");
    if (is_foreign || writer == Writer::seal)
      high = middle;
    else
      low = middle + 1;
  }
  co_return high;
}

Async<std::int64_t> extend_seal(kafka::Client& destination, TopicPartition partition, mapping::Region source,
                                std::int64_t bound, kafka::SendGuard guard) {
  KafkaLog<> log(destination, partition);
  const auto leader = co_await log.leader(kafka::Freshness::cached);
  const LogView view{destination.scheduler(), log, leader, true, "destination"};
  const auto end = co_await log_end_offset(view);
  const auto replicated = co_await log.list_offset(leader, kafka::OffsetSpec::high_watermark);
  if (replicated < end || end >= bound) co_return replicated;
  const auto producers = co_await destination.describe_producers(partition, leader);
  const auto count = static_cast<std::int32_t>(std::min(bound - end, DestinationWriter::markers_max));
  const kafka::Markers markers{sealing_id(producers, source, end), seal_epoch, INT32_MAX, 0, count};
  co_await destination.write_markers(partition, leader, markers, guard);
  co_return co_await log.list_offset(leader, kafka::OffsetSpec::high_watermark);
}

}  // namespace proxy::cutover
