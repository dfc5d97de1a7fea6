#include "proxy/jobs/mirror/trial/scratch_log.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/replication/destination_writer.hpp"

namespace proxy::trial {

using kafka::Freshness;

Async<LogView> ScratchLog::view(Freshness freshness) {
  const auto leader = co_await log_.leader(freshness);
  co_return LogView{client_.scheduler(), log_, leader, false, "destination"};
}

Async<> ScratchLog::take_over() {
  return client_.retry([this](Freshness freshness) { return recover(freshness); });
}

Async<> ScratchLog::recover(Freshness freshness) {
  const auto at = co_await view(freshness);
  const auto producers = co_await client_.describe_producers(partition_, at.leader);
  end_ = co_await log_end_offset(at);
  id_.take_over(producers, end_);
}

ScratchLog::Batch ScratchLog::signed_batch(Batch batch, std::int32_t skipped) const {
  auto id = id_;
  id.take_sequence(skipped);
  sign_batch(batch, id);
  return batch;
}

Async<> ScratchLog::append(Batch batch) {
  sign_batch(batch, id_);
  co_await client_.retry([&](Freshness freshness) { return produce(batch, freshness); });
  end_ += codec::load<codec::RecordBatchHeader>(batch).record_count;
}

Async<> ScratchLog::produce(const Batch& batch, Freshness freshness) {
  const auto leader = co_await log_.leader(freshness);
  const auto produced = co_await client_.produce(partition_, leader, batch, nullptr);
  if (produced.base_offset != end_)
    throw FatalError(fmt::format("the batch for offset {} was written at {}", end_, produced.base_offset));
  // The response to a retry has a timestamp if the first attempt was appended.
  if (produced.log_append_time != -1 && freshness == Freshness::cached)
    throw FatalError("the broker replaces the records' timestamps");
}

Async<kafka::Markers> ScratchLog::append_markers(std::int32_t count) {
  return client_.retry([this, count](Freshness freshness) { return write_markers(count, freshness); });
}

Async<kafka::Markers> ScratchLog::write_markers(std::int32_t count, Freshness freshness) {
  if (freshness == Freshness::refreshed) co_await recover(freshness);  // the last attempt may have been appended
  const auto at = co_await view(freshness);
  auto markers = id_.take_markers(end_, count, 0);
  if (!markers) markers = id_.take_markers(end_, count, 0);  // it has tried every epoch, and begins again
  co_await client_.write_markers(partition_, at.leader, *markers, nullptr);
  const auto producers = co_await client_.describe_producers(partition_, at.leader);
  const auto end = co_await log_end_offset(at);
  if (end != end_ + count) throw FatalError(fmt::format("{} markers took {} offsets", count, end - end_));
  if (!lists_producer(producers, markers->producer_id)) throw FatalError(forgotten_markers);
  id_.markers_written(end_ = end);
  co_return *markers;
}

Async<> ScratchLog::delete_before(std::int64_t offset) {
  return client_.retry([this, offset](Freshness freshness) { return delete_records(offset, freshness); });
}

Async<> ScratchLog::delete_records(std::int64_t offset, Freshness freshness) {
  const auto leader = co_await log_.leader(freshness);
  co_await client_.delete_records(partition_, leader, offset, nullptr);
  const auto start = co_await log_.list_offset(leader, kafka::OffsetSpec::log_start);
  if (start != offset)
    throw RetriableError(fmt::format("the log begins at offset {} after a deletion up to {}", start, offset));
}

Async<ScratchLog::Batch> ScratchLog::read(std::int64_t offset) {
  const kafka::FetchRequest request{offset};
  auto fetched = co_await client_.read(partition_, request);
  const auto batch = codec::take_batch(fetched.records);
  if (batch.size() < sizeof(codec::RecordBatchHeader) ||
      codec::load<codec::RecordBatchHeader>(batch).base_offset != offset)
    throw FatalError(fmt::format("a Fetch at offset {} does not return the batch that was written there", offset));
  co_return Batch(batch.begin(), batch.end());
}

// Brokers refuse such requests with various codes, so the log decides.
template <typename T>
Async<bool> ScratchLog::grows_by(Async<T> request) {
  try {
    co_await request;
  } catch (const kafka::Error& error) {
    if (error.code() == kafka::Code::no_response || error.code() == kafka::Code::not_leader_or_follower ||
        error.code() == kafka::Code::not_enough_replicas)
      throw;
  }
  const auto at = co_await view(Freshness::cached);
  const auto end = co_await log_end_offset(at);
  co_return end != end_;
}

Async<bool> ScratchLog::is_appended(Batch batch) {
  const auto leader = co_await log_.leader(Freshness::cached);
  co_return co_await grows_by(client_.produce(partition_, leader, batch, nullptr));
}

Async<bool> ScratchLog::is_appended(kafka::Markers markers) {
  const auto leader = co_await log_.leader(Freshness::cached);
  co_return co_await grows_by(client_.write_markers(partition_, leader, markers, nullptr));
}

}  // namespace proxy::trial
