#include "proxy/merge/run_writer.hpp"

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "proxy/base/finally.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;

// Other errors can follow the append, as a timeout or a lost leadership does.
bool precedes_append(const kafka::Error& error) {
  return !error.is_retriable() || error.code() == Code::not_enough_replicas || error.code() == Code::corrupt_message;
}

// A slow run would still be appended long after its connection has failed.
std::size_t next_length_max(std::size_t length_max, std::size_t length, Scheduler::Duration duration,
                            bool is_throttled) {
  constexpr std::size_t ceiling = 2000, growth = 8;
  if (is_throttled || duration > 1s) return std::max<std::size_t>(length / 2, 1);
  return std::clamp(length * (duration < 100ms ? growth : duration < 500ms ? 2 : 1), length_max, ceiling);
}

std::int64_t producer_of(const Write& write) {
  return codec::load<codec::RecordBatchHeader>(write.batch).producer_id;
}

}  // namespace

std::size_t RunWriter::run_length_max() const {
  return scheduler_.now() > written_at_ + 2s ? 1 : run_length_max_;
}

Async<std::size_t> RunWriter::prepare(std::span<const Write> batches, kafka::Leader leader) {
  const bool maps_ids = route_.clusters.mapper != nullptr;
  // Without epochs nothing would confirm a run.
  if (leader.epoch < 0) batches = batches.first(1);
  if (!maps_ids && batches.size() == 1) co_return 1;
  std::map<std::int64_t, Async<std::optional<std::int64_t>>> pending;
  for (const auto& write : batches)
    if (const auto id = producer_of(write); !pending.contains(id)) pending[id] = route_.stored_id(leader, id);
  std::map<std::int64_t, std::optional<std::int64_t>> stored_ids;
  for (auto& entry : pending) {
    const auto stored_id = co_await entry.second;
    stored_ids[entry.first] = stored_id;
  }
  for (std::size_t index = 0; index < batches.size(); ++index) {
    const auto stored_id = stored_ids.at(producer_of(batches[index]));
    if (!stored_id) co_return std::max<std::size_t>(index, 1);
    if (!maps_ids) continue;
    auto header = codec::load<codec::RecordBatchHeader>(batches[index].batch);
    codec::rewrite_producer_id(header, *stored_id);
    codec::store(batches[index].batch, header);
  }
  co_return batches.size();
}

Async<std::int64_t> RunWriter::write(std::span<const Write> run, kafka::Leader leader) {
  auto& destination = route_.clusters.destination;
  const kafka::SendGuard guard = [this] {
    const bool sends = may_send();
    is_uncertain_ = is_uncertain_ || sends;
    return sends;
  };
  kafka::BatchRun batches;
  for (const auto& write : run) batches.emplace_back(write.batch);
  const auto began_at = scheduler_.now();
  const auto length_max = run_length_max();
  run_length_max_ = 1;  // unless this run succeeds
  is_in_flight_ = true;
  const Finally notify([&] {
    last_duration_ = scheduler_.now() - began_at;
    is_in_flight_ = false;
    landed_.notify();
  });
  kafka::Produced produced;
  try {
    produced = co_await destination.produce_run(route_.to, leader, batches, guard);
  } catch (const kafka::Error& error) {
    if (run.size() == 1 && precedes_append(error)) is_uncertain_ = false;
    throw;
  }
  // A broker that lost and regained the leadership during the run may have truncated its first batches.
  if (run.size() > 1) co_await destination.list_offset(route_.to, leader, kafka::OffsetSpec::high_watermark);
  is_uncertain_ = false;
  written_at_ = scheduler_.now();
  run_length_max_ = next_length_max(length_max, run.size(), written_at_ - began_at, produced.is_throttled);
  co_return produced.base_offset + codec::load<codec::RecordBatchHeader>(run.back().batch).record_count;
}

// The partition notes an acknowledgement in the same turn in which the run ends.
Async<> RunWriter::close() {
  is_closing_ = true;
  for (const auto deadline = scheduler_.now() + 7s; is_in_flight_ && scheduler_.now() < deadline;)
    co_await scheduler_.wait(landed_, deadline);
}

}  // namespace proxy
