#include "proxy/jobs/copy/reading/log_scanner.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/reading/cleaned_tail.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"

namespace proxy::verification {
namespace {

using namespace std::chrono_literals;
using codec::RecordBatchHeader;

constexpr std::int32_t small_fetch_size = 64 << 10, large_fetch_size = 1 << 20;
constexpr int small_fetches_max = 3;
constexpr auto progress_timeout = 30s;

bool is_legacy(std::span<const std::byte> batch) {
  return codec::load<codec::RecordsEntryHead>(batch).magic != 2;
}

// The records from the first whole batch that reaches `offset`. Empty if there is none.
std::span<std::byte> records_from(std::span<std::byte> records, std::int64_t offset) {
  for (auto rest = records;; records = rest) {
    const auto batch = codec::take_batch(rest);
    if (batch.empty()) return {};
    if (is_legacy(batch) || codec::load<RecordBatchHeader>(batch).last_offset() >= offset) return records;
  }
}

}  // namespace

UnreadableLog::UnreadableLog(const Log& log, std::int64_t offset, std::string_view reason)
    : std::runtime_error(fmt::format("{} cannot be read at offset {} of the {}: {}", to_string(log.partition), offset,
                                     log.role, reason)) {}

bool LogScanner::advance() {
  while (batch_.empty() && position_ < to_) {
    const auto batch = codec::take_batch(fetched_.records);
    if (batch.empty()) return false;
    accept(batch);
  }
  return true;
}

void LogScanner::accept(std::span<const std::byte> batch) {
  if (is_legacy(batch)) throw UnreadableLog(log_, position_, "it has records in a format from before Kafka 0.11");
  const auto header = codec::load<RecordBatchHeader>(batch);
  // The CRC does not cover the base offset.
  if (header.base_offset >= fetched_.high_watermark || (!is_first_batch_ && header.base_offset < position_))
    throw UnreadableLog(log_, position_, "the offsets of its batches are out of order");
  is_first_batch_ = false;
  has_gaps_ = has_gaps_ || header.base_offset > position_ || header.record_count <= header.last_offset_delta;
  batch_from_ = std::max<std::int64_t>(position_, header.base_offset);
  position_ = header.last_offset() + 1;
  if (batch_from_ >= to_) return;
  bytes_ += header.size();
  const auto kind = filter_.classify(batch);
  const bool is_committed = kind == CommittedFilter::Kind::committed;
  if (kind == CommittedFilter::Kind::corrupt || (is_committed && reader_.emplace(batch).failed()))
    throw UnreadableLog(log_, batch_from_, "the batch is corrupt");
  if (!is_committed) return;
  if (!padding_offset_ && has_seed_padding(batch)) padding_offset_ = batch_from_;
  if (is_padding(batch)) {
    if (!padding_offset_) padding_offset_ = batch_from_;
    return skip_batch();
  }
  batch_ = batch;
  is_whole_ = header.base_offset == batch_from_ && position_ <= to_;
}

std::int64_t LogScanner::producer_id() const {
  return header().producer_id;
}

RecordBatchHeader LogScanner::header() const {
  return codec::load<RecordBatchHeader>(batch_);
}

void LogScanner::skip_batch() {
  batch_ = {};
  reader_.reset();
  record_.reset();
}

const RecordDigest* LogScanner::record() {
  is_whole_ = false;
  while (reader_ && !record_) {
    record_ = next_digest(*reader_);
    if (reader_->failed()) throw UnreadableLog(log_, batch_from_, "the batch is corrupt");
    if (!record_)
      skip_batch();
    else if (record_->offset < batch_from_ || record_->offset >= to_)
      skip_record();
  }
  return record_ ? &*record_ : nullptr;
}

Async<std::optional<RecordDigest>> LogScanner::find_record() {
  while (!is_at_end()) {
    if (!advance()) co_await fetch(fetches_ >= small_fetches_max);
    if (const auto* found = record()) co_return *found;
  }
  co_return std::nullopt;
}

Async<> LogScanner::fetch(bool is_bulk) {
  auto& scheduler = log_.client.scheduler();
  fetched_ = {};
  if (++fetches_ > small_fetches_max && !share_.large_partition)
    share_.large_partition = co_await share_.budget.large_partitions.acquire(1);
  kafka::FetchRequest request{.offset = position_, .is_bulk = is_bulk};
  auto deadline = Scheduler::Time::max();
  for (auto freshness = kafka::Freshness::cached;; freshness = kafka::Freshness::refreshed) {
    std::string problem = "the broker returns no records although the log continues; tiered storage may be slow";
    bool is_out_of_range = false;
    try {
      const bool has_progressed = co_await try_fetch(request, freshness);
      if (has_progressed) co_return;
      request.mode = kafka::FetchMode::alone;
    } catch (const kafka::Error& error) {
      is_out_of_range = error.code() == kafka::Code::offset_out_of_range;
      if (!is_out_of_range && !error.is_retriable()) throw;
      problem = error.what();
    }
    if (is_out_of_range) {
      const auto log_start = co_await log_.client.offset(log_.partition, kafka::OffsetSpec::log_start);
      if (log_start > position_) {
        position_ = start_ = log_start;
        co_return;
      }
    }
    if (scheduler.now() > deadline) throw UnreadableLog(log_, position_, problem);
    deadline = std::min(deadline, scheduler.now() + progress_timeout);
    co_await scheduler.sleep_until(scheduler.next_tick(200ms));
  }
}

Async<kafka::Fetched> LogScanner::fetch_within_budget(kafka::Leader leader, kafka::FetchRequest request) {
  for (;;) {
    request.size_max = share_.large_partition ? large_fetch_size : small_fetch_size;
    auto fetched = co_await log_.client.fetch(log_.partition, leader, request);
    share_.budget.bytes_read += fetched.records.size();
    if (share_.large_partition || std::ssize(fetched.records) <= small_fetch_size) co_return fetched;
    // A batch exceeds the requested size. Hundreds of partitions must not each hold one while they wait.
    auto permit = share_.budget.large_partitions.acquire(1);
    if (!permit.is_done()) fetched = {};
    share_.large_partition = co_await permit;
    if (!fetched.records.empty()) co_return fetched;
  }
}

// False: the response says nothing about the position.
Async<bool> LogScanner::try_fetch(kafka::FetchRequest request, kafka::Freshness freshness) {
  const auto leader = co_await log_.client.leader(log_.partition, freshness);
  auto fetched = co_await fetch_within_budget(leader, request);
  if (fetched.log_start_offset > position_) throw kafka::broker_error(kafka::Code::offset_out_of_range);
  // A new leader's last stable offset lags for a moment, so this is retried.
  if (fetched.diverging_epoch || fetched.last_stable_offset < to_)
    throw kafka::Error(kafka::Code::offset_out_of_range, "the log was truncated while it was read");
  if (!fetched.records.empty()) {
    fetched.records = records_from(fetched.records, position_);
    filter_ = CommittedFilter(std::move(fetched.aborted));
    fetched_ = std::move(fetched);
    is_first_batch_ = true;
    co_return !fetched_.records.empty();
  }
  if (!log_.is_compacted || request.mode != kafka::FetchMode::alone) co_return false;
  KafkaLog<> log(log_.client, log_.partition);
  const bool is_cleaned = co_await is_cleaned_tail(log, leader, position_, fetched.last_stable_offset);
  if (is_cleaned) position_ = to_;
  co_return is_cleaned;
}

}  // namespace proxy::verification
