#include "proxy/jobs/copy/reading/read.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/cleaned_tail.hpp"
#include "proxy/jobs/copy/reading/padding.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

LogSlice slice_of(kafka::Fetched fetched, std::int64_t from, const char* role) {
  LogSlice slice{std::move(fetched), from, from};
  auto rest = slice.fetched.records;
  std::size_t size = 0;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
    if (codec::load<codec::RecordsEntryHead>(batch).magic != 2) {
      if (slice.to > from) break;
      throw FatalError(
          fmt::format("the {}'s record at offset {} is in a format from before Kafka 0.11, which is not "
                      "copied. Raise the topic's message.format.version if it is below 0.11. Then let it expire, or "
                      "rewrite the topic",
                      role, from));
    }
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    // The CRC does not cover the base offset, so a batch counts only where it can be.
    if (header.base_offset >= slice.fetched.last_stable_offset) break;
    if (slice.to > from && header.base_offset < slice.to)
      throw FatalError(fmt::format("the {}'s log is corrupt: offsets go backwards after offset {}", role, from));
    size += batch.size();
    if (header.last_offset() < from) continue;
    slice.to = header.last_offset() + 1;
    slice.last_batch = batch;
  }
  slice.fetched.records = slice.fetched.records.first(size);
  return slice;
}

}  // namespace

Async<LogSlice> read_slice(LogView view, kafka::FetchRequest request) {
  const auto deadline = view.scheduler.now() + 10s;
  for (;;) {
    auto fetched = co_await view.log.fetch(view.leader, request);
    if (fetched.diverging_epoch) throw source_truncated(std::min(fetched.diverging_epoch->offset, request.offset));
    if (fetched.log_start_offset > request.offset) throw kafka::broker_error(kafka::Code::offset_out_of_range);
    if (fetched.last_stable_offset < 0) throw RetriableError("a Fetch response has no last stable offset");
    const bool is_empty = fetched.records.empty();
    auto slice = slice_of(std::move(fetched), request.offset, view.role);
    if (slice.to > slice.from || slice.from >= slice.fetched.last_stable_offset) co_return slice;

    if (request.mode != kafka::FetchMode::alone) {
      request.mode = kafka::FetchMode::alone;
      continue;
    }
    if (is_empty && view.is_compacted) {
      if (co_await is_cleaned_tail(view.log, view.leader, slice.from, slice.fetched.last_stable_offset)) {
        slice.to = slice.fetched.last_stable_offset;
        co_return slice;
      }
    }
    if (view.scheduler.now() > deadline)
      throw RetriableError(
          fmt::format("the {} returns no records at offset {} although its log continues; tiered "
                      "storage may be slow or unavailable",
                      view.role, slice.from));
    co_await view.scheduler.sleep(100ms);
  }
}

bool has_compaction_gaps(const LogSlice& slice) {
  auto rest = slice.fetched.records;
  auto next = slice.from;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
    const auto header = codec::load<codec::RecordBatchHeader>(batch);
    if (header.last_offset() < next) continue;
    if (header.base_offset > next || header.record_count <= header.last_offset_delta) return true;
    next = header.last_offset() + 1;
  }
  return next < slice.to;
}

Async<std::optional<BatchFacts>> batch_from(LogView view, std::int64_t offset) {
  const kafka::FetchRequest request{offset, kafka::FetchMode::lookup, 16 << 10};
  auto slice = co_await read_slice(view, request);
  const auto batch = codec::take_batch(slice.fetched.records);
  if (batch.empty()) co_return std::nullopt;
  co_return BatchFacts{codec::load<codec::RecordBatchHeader>(batch), is_padding(batch)};
}

Async<std::int64_t> log_end_offset(LogView view) {
  const auto end = co_await view.log.epoch_end(view.leader, view.leader.epoch);
  if (end.offset < 0) throw RetriableError(fmt::format("the {}'s leader does not know its log end offset", view.role));
  co_return end.offset;
}

Async<std::string> describe_producer_at(LogView view, std::int64_t offset) {
  const kafka::FetchRequest request{offset, kafka::FetchMode::lookup, 1};
  std::string unknown = "unknown producer id";
  try {
    auto slice = co_await read_slice(view, request);
    const auto batch = codec::take_batch(slice.fetched.records);
    if (batch.empty()) co_return unknown;
    co_return describe_producer(codec::load<codec::RecordBatchHeader>(batch).producer_id);
  } catch (const std::runtime_error&) {
    co_return unknown;
  }
}

std::string describe_producer(std::int64_t producer_id) {
  return producer_id < 0 ? "no producer id" : fmt::format("producer id {}", producer_id);
}

DivergedError source_truncated(std::int64_t offset) {
  return DivergedError(
      fmt::format("the source's log was truncated at or before offset {}, and lost records that were copied", offset));
}

}  // namespace proxy
