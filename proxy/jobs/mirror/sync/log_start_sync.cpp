#include "proxy/jobs/mirror/sync/log_start_sync.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/model/remedies.hpp"
#include "proxy/jobs/mirror/replication/recovery.hpp"
#include "proxy/jobs/mirror/verify/lost_records.hpp"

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
    co_await start_round(copied());
  }
}

Async<> LogStartSync::sync_now(const CopiedPartitions& copied) {
  tasks_.cancel_running();
  barrier_patience_ = 10s;
  is_waiting_ = false;
  co_await start_round(copied);
  co_await tasks_.wait_for_all();
}

std::uint64_t LogStartSync::held() const {
  std::uint64_t sum = 0;
  for (const auto& entry : memories_) sum += static_cast<std::uint64_t>(entry.second.held);
  return sum;
}

Async<> LogStartSync::start_round(const CopiedPartitions& copied) {
  std::erase_if(memories_, [&](const auto& entry) { return !copied.contains(entry.first); });
  delayed_.keep_only(copied);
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
  const auto& settings = *copy.settings;
  const auto index = partition.partition;
  // Most partitions need no request to the distant source.
  if (const auto known = copy.source_start < 0 ? -1 : settings.first_offset(index, copy.source_start);
      known == copy_start || (known > copy_start && !settings.follows_log_start)) {
    memories_.erase(partition);
    co_return;
  }
  std::int64_t log_start = 0;
  try {
    log_start = co_await clusters_.source.offset(partition, OffsetSpec::log_start);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition || !clusters_.is_service) throw;
    co_return;  // the topic task notices the deletion
  }
  const auto source_start = settings.first_offset(index, log_start);
  const auto note_held = [&](std::int64_t from) {
    memories_[partition].held = settings.held_offsets(index, log_start, from, copy.position);
  };
  note_held(copy_start);
  std::tuple starts(source_start, copy_start, settings.retention, settings.allows_deletion);
  if (source_start == copy_start || memories_[partition].accepted == starts) co_return;
  if (copy_start > source_start) {
    co_await check_missing(partition, copy, copy_start);
    memories_[partition].accepted = starts;
    co_return;
  }
  if (!settings.may_delete_before(index, source_start)) co_return;
  const auto delayed = co_await delayed_.due(partition, copy.settings, source_start);
  auto before = std::min(delayed, copy.position);
  if (before <= copy_start) co_return;
  const auto features = co_await clusters_.destination.platform_features();
  if (!features.has_delete_records) {  // the copy has the source's retention instead
    memories_[partition].accepted = starts;
    co_return;
  }
  if (!copy.settings->allows_deletion) {
    if (source_start > copy.settings->initial_offset(partition.partition))
      clusters_.warn(
          fmt::format("{} now begins at offset {} at the source, but records cannot be deleted from a copy with "
                      "cleanup.policy=compact. If they were erased, give the source topic retention.ms=-1, "
                      "retention.bytes=-1 and cleanup.policy=compact,delete in one change, and undo that in one change "
                      "when the copy has followed",
                      to_string(partition), source_start));
    memories_[partition].accepted = starts;
    co_return;
  }
  if (before == copy.settings->initial_offset(partition.partition)) {
    // Markers have the time of the copy. If a segment's markers are all deleted, a lookup by time still picks that
    // segment and finds nothing; with one left, it lands early.
    const auto last = co_await batch_at(clusters_.destination, destination, before - 1);
    if (last && last->is_control()) {
      std::get<1>(starts) = --before;
      memories_[partition].accepted = starts;
    }
  }
  before = co_await await_barrier(partition, settings, copy_start, before);
  if (before <= copy_start) co_return;
  const bool is_early = co_await is_within_retention(destination, copy, copy_start, before);
  co_await clusters_.destination.retry([&](kafka::Freshness) { return delete_records(partition, copy, before); });
  note_held(before);
  if (!is_early) co_return;
  deleted_within_retention_ += static_cast<std::uint64_t>(before - copy_start);
  log_.write(
      log::Level::info, "deleted records within their retention, as the source did",
      {{"partition", to_string(partition)}, {"from", std::to_string(copy_start)}, {"to", std::to_string(before)}});
}

// Returns up to where the range may be deleted now. After a failover, a group must find the input whose output has not
// arrived: the records from its offset on, or all of a topic that applications purge.
Async<std::int64_t> LogStartSync::await_barrier(const TopicPartition& partition, const TopicSettings& settings,
                                                std::int64_t from, std::int64_t to) {
  const auto needed = settings.is_purged_by_applications() ? from : groups_.lowest_offset(partition, from, to);
  if (!needed || from >= to) co_return to;
  const auto patience = *needed > from ? std::min<Scheduler::Duration>(barrier_patience_, 5s) : barrier_patience_;
  const bool has_passed = co_await finishes_within(clusters_.scheduler, patience, barrier_.pass());
  is_waiting_ = is_waiting_ || !has_passed;
  if (!has_passed) co_return *needed;
  co_await barrier_.record_overtaken();
  co_return to;
}

Async<> LogStartSync::delete_records(const TopicPartition& partition, const CopiedPartition& copy,
                                     std::int64_t before) {
  // ListOffsets and DeleteRecords go by name, so the topic ids are checked in between.
  const auto link = clusters_.link(partition, copy.settings);
  const auto logs = co_await find_leaders(link, kafka::Freshness::refreshed);
  try {
    co_await link.destination->delete_records(logs.destination.leader, before);
  } catch (const kafka::Error& error) {
    if (!error.is_unsupported()) throw;
    throw BlockedError(fmt::format(
        "{}. If the destination never deletes records on request, set follow_log_start to off, or the copy does not "
        "expire",
        error.what()));
  }
}

// Goes by the last records of the range, since reading all would double the traffic. A size limit explains their
// deletion unless nothing is left.
Async<bool> LogStartSync::is_within_retention(const TopicPartition& partition, const CopiedPartition& copy,
                                              std::int64_t from, std::int64_t to) {
  constexpr std::int64_t look_back = 100;  // the last offsets may be markers
  const auto rules = copy.settings->retention;
  if (rules.retention_bytes >= 0 && to < copy.position) co_return false;
  const verification::Log log{clusters_.destination, partition, "destination", copy.settings->is_destination_compacted};
  verification::ReadShare share{budget_};
  verification::LogScanner scanner(log, share, std::max(from, to - look_back), to);
  for (;; scanner.skip_record()) {
    const auto record = co_await scanner.find_record();
    if (!record) co_return false;
    if (!rules.is_past_retention(record->timestamp, clusters_.scheduler.timestamp())) co_return true;
  }
}

// Evidence for a size limit means reading that much of the source, so that is left to `status` and `verify`.
Async<> LogStartSync::check_missing(const TopicPartition& partition, const CopiedPartition& copy,
                                    std::int64_t copy_start) {
  auto rules = copy.settings->retention;
  rules.retention_bytes = std::min<std::int64_t>(rules.retention_bytes, 0);
  const verification::Log source{clusters_.source, partition, "source", copy.settings->is_source_compacted};
  const auto lost = co_await verification::find_lost_record(source, budget_, rules, copy_start);
  if (lost)
    throw BlockedError(fmt::format("records before offset {} were deleted from the copy, but the source has them. {}",
                                   copy_start, recopy_advice(*copy.settings)));
}

}  // namespace proxy
