#include "proxy/mirror/sync/log_start_sync.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "proxy/mirror/replication/recovery.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::OffsetSpec;

// Empty if the offset has been deleted or is a hole.
Async<std::optional<codec::RecordBatchHeader>> batch_at(kafka::Client& client, const TopicPartition& partition,
                                                        std::int64_t offset) {
  const kafka::FetchRequest request{offset, kafka::FetchMode::lookup, 16 << 10};
  try {
    auto fetched = co_await client.read(partition, request);
    const auto batch = codec::take_batch(fetched.records);
    if (batch.size() < sizeof(codec::RecordBatchHeader)) co_return std::nullopt;
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    if (header.magic == 2 && header.base_offset <= offset) co_return header;
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::offset_out_of_range) throw;
  }
  co_return std::nullopt;
}

}  // namespace

Async<> LogStartSync::run(std::function<CopiedPartitions()> copied) {
  for (;;) {
    co_await clusters_.scheduler.sleep(15s);
    const auto partitions = copied();
    co_await start_round(partitions);
  }
}

Async<> LogStartSync::sync_now(const CopiedPartitions& copied) {
  tasks_.cancel_running();
  co_await start_round(copied);
  co_await tasks_.wait_for_all();
}

Async<> LogStartSync::start_round(const CopiedPartitions& copied) {
  std::erase_if(accepted_, [&](const auto& entry) { return !copied.contains(entry.first); });
  // Starting the partitions in slices keeps the memory of most of them free.
  const auto slice = std::max<std::size_t>(500, copied.size() / 10);
  std::size_t started = 0;
  for (const auto& entry : copied) {
    if (entry.second.position == 0 || !clusters_.records.may_change(clusters_.at_destination(entry.first).topic))
      continue;
    tasks_.start("log start of " + to_string(entry.first), [&] { return sync(entry.first, entry.second); });
    if (++started % slice == 0) co_await clusters_.scheduler.sleep(100ms);
  }
  tasks_.sweep();
}

Async<> LogStartSync::sync(TopicPartition partition, CopiedPartition copy) {
  const auto destination = clusters_.at_destination(partition);
  // In this order, so that the copy never starts later merely because it followed the source meanwhile.
  const auto copy_start = co_await clusters_.destination.offset(destination, OffsetSpec::log_start);
  // Most partitions need no request to the distant source.
  if (copy.source_start == copy_start || (copy.source_start > copy_start && !copy.settings->follows_log_start))
    co_return;
  const auto source_start = co_await clusters_.source.offset(partition, OffsetSpec::log_start);
  const std::pair starts(source_start, copy_start);
  if (source_start == copy_start || accepted_[partition] == starts) co_return;
  if (copy_start > source_start) {
    co_await check_expired(partition, copy, copy_start);
    accepted_[partition] = starts;
    co_return;
  }
  auto before = std::min(source_start, copy.position);
  if (!copy.settings->follows_log_start || before <= copy_start) co_return;
  if (!copy.settings->allows_deletion) {
    if (source_start > copy.settings->initial_offset(partition.partition))
      clusters_.warn(
          fmt::format("{} now begins at offset {} at the source, but records cannot be deleted from a copy with "
                      "cleanup.policy=compact. If they were erased, give the source topic the delete policy too until "
                      "the copy has followed",
                      to_string(partition), source_start));
    accepted_[partition] = starts;
    co_return;
  }
  if (before == copy.settings->initial_offset(partition.partition)) {
    // Markers have the time of the copy. If a segment's markers are all deleted, a lookup by time still picks that
    // segment and finds nothing; with one left, it lands early.
    const auto last = co_await batch_at(clusters_.destination, destination, before - 1);
    if (last && last->is_control()) accepted_[partition] = {source_start, --before};
  }
  auto pending = clusters_.destination.retry([&](kafka::Freshness) { return delete_records(partition, copy, before); });
  co_await pending;
}

Async<> LogStartSync::delete_records(const TopicPartition& partition, const CopiedPartition& copy,
                                     std::int64_t before) {
  // ListOffsets and DeleteRecords go by name, so the topic ids are checked in between.
  const auto link = clusters_.link(partition, copy.settings);
  const auto logs = co_await find_leaders(link, kafka::Freshness::refreshed);
  co_await link.destination->delete_records(logs.destination.leader, before);
}

// Segments end at other offsets than the source's, so retention may delete a record from the copy first.
Async<> LogStartSync::check_expired(const TopicPartition& partition, const CopiedPartition& copy,
                                    std::int64_t copy_start) {
  constexpr std::chrono::milliseconds clock_skew_max = 1min;
  const auto retention_ms = copy.settings->assured_retention_ms - clock_skew_max.count();
  if (retention_ms <= 0) co_return;
  const auto last = co_await batch_at(clusters_.source, partition, copy_start - 1);
  if (last && last->max_timestamp > clusters_.scheduler.timestamp() - retention_ms)
    throw BlockedError(
        fmt::format("records before offset {} were deleted from the copy, but the source has them and "
                    "they are within the retention. To copy them again, delete the topic at the "
                    "destination",
                    copy_start));
}

}  // namespace proxy
