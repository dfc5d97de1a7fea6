#include "proxy/jobs/merge/sending/run_writer.hpp"

#include "codec/frame.hpp"
#include "codec/record_batch.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/jobs/merge/matching/destination_scan.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;

constexpr std::chrono::milliseconds short_pause = 100ms, long_pause = 2s;

// Other errors can follow the append, as a timeout or a lost leadership does.
bool precedes_append(const kafka::Error& error) {
  return !error.is_retriable() || error.code() == Code::not_enough_replicas || error.code() == Code::corrupt_message;
}

std::int64_t producer_of(const Write& write) {
  return codec::load<codec::RecordBatchHeader>(write.batch).producer_id;
}

std::int64_t records_of(const Write& write) {
  return codec::load<codec::RecordBatchHeader>(write.batch).record_count;
}

// Produce carries no leader epoch, and removing a replica raises the epoch under the same leader. A mark with the old
// one looks truncated. A search of the destination clears that up, but only if the batch's ID is known.
Async<bool> is_in_epoch(LogView destination) {
  try {
    co_await destination.log.list_offset(destination.leader, kafka::OffsetSpec::high_watermark);
    co_return true;
  } catch (const kafka::Error&) {
    co_return false;
  }
}

}  // namespace

std::size_t size_of(std::span<const Write> run) {
  std::size_t size = 0;
  for (const auto& write : run) size += write.batch.size();
  return size;
}

RunLimit RunWriter::limit(const DestinationBroker& broker) const {
  const auto now = scheduler_.now();
  auto limit = pace_.limit();
  if (!route_.clusters.may_pipeline || now > written_at_ + long_pause || broker.allowance.is_throttled(now))
    limit.length = 1;
  return limit;
}

// Before Kafka 4.1, a topic can be recreated during a short pause, and would take the next batch without an error.
// After a long pause, a search for that batch would have to read all that other producers have written meanwhile.
bool RunWriter::has_paused(const DestinationBroker& broker) const {
  return scheduler_.now() > written_at_ + (broker.checks_topic_ids ? long_pause : short_pause);
}

bool RunWriter::is_slow() const {
  return is_uncertain_ && (is_in_flight_ ? scheduler_.now() - sent_at_ : unconfirmed_for_) > 10s;
}

std::size_t RunWriter::allowed_length(std::span<const Write> run, const DestinationBroker& broker) const {
  if (run.size() == 1) return 1;
  auto room = broker.allowance.available(scheduler_.now());
  std::size_t length = 0;
  for (; length < run.size() && run[length].batch.size() <= room; ++length) room -= run[length].batch.size();
  return std::max<std::size_t>(length, 1);
}

Async<std::size_t> RunWriter::prepare(std::span<const Write> batches, kafka::Leader leader) {
  source_ids_.clear();
  stored_ids_.clear();
  const bool maps_ids = route_.clusters.mapper != nullptr;
  // Without epochs nothing would confirm a run.
  if (leader.epoch < 0) batches = batches.first(1);
  if (!maps_ids && batches.size() == 1 && are_ids_named_) co_return 1;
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
    are_ids_named_ = stored_id.has_value();
    if (!stored_id) co_return std::max<std::size_t>(index, 1);
    source_ids_.push_back(producer_of(batches[index]));
    stored_ids_.push_back(*stored_id);
  }
  co_return batches.size();
}

void RunWriter::set_ids(std::span<const Write> run, std::span<const std::int64_t> ids) const {
  if (!route_.clusters.mapper) return;  // a listener maps them
  for (std::size_t index = 0; index < run.size(); ++index) {
    auto header = codec::load<codec::RecordBatchHeader>(run[index].batch);
    codec::rewrite_producer_id(header, ids[index]);
    codec::store(run[index].batch, header);
  }
}

Async<RunWriter::Stored> RunWriter::write(std::span<const Write> run, LogView destination, std::int64_t from) {
  auto& broker = route_.clusters.destination_broker(destination.leader.node);
  // A run can wait for its connection, and the broker can begin to throttle meanwhile.
  const kafka::SendGuard guard = [this, &broker, is_single = run.size() == 1] {
    if (!may_send() || (!is_single && broker.allowance.is_throttled(scheduler_.now()))) return false;
    is_uncertain_ = has_sent_ = true;
    sent_at_ = scheduler_.now();
    return true;
  };
  set_ids(run, stored_ids_);
  kafka::BatchRun batches;
  batches.reserve(run.size());
  for (const auto& write : run) batches.emplace_back(write.batch);
  auto began_at = scheduler_.now();
  const auto length_max = limit(broker).length;
  const auto size = size_of(run);
  pace_.restart();  // unless this run succeeds
  is_in_flight_ = true;
  broker.allowance.note_queued({run.size(), size});
  const Finally notify([&] {
    broker.allowance.note_finished({run.size(), size});
    broker.finished.notify();
    unconfirmed_for_ = is_uncertain_ ? scheduler_.now() - sent_at_ : Scheduler::Duration();
    is_in_flight_ = false;
    landed_.notify();
  });
  for (; run.size() == 1 && broker.allowance.must_wait(began_at); began_at = scheduler_.now())
    co_await scheduler_.wait(broker.finished);
  kafka::Produced produced;
  try {
    produced =
        co_await route_.clusters.destination.produce_run(route_.to, destination.leader, std::move(batches), guard);
  } catch (const kafka::Error& error) {
    if (run.size() == 1 && precedes_append(error)) is_uncertain_ = false;
    // The batches can be prepared again, and the state topic would take a mapped ID for that of a chained merge.
    set_ids(run, source_ids_);
    throw;
  }
  const RunPace::Run sent{run.size(), size, scheduler_.now() - began_at};
  broker.checks_topic_ids = produced.is_by_topic_id;
  if (produced.is_throttled()) broker.allowance.note_throttled(scheduler_.now() + produced.throttle_time);
  const OffsetRange span{from, produced.base_offset + records_of(run.back())};
  Stored stored{1, {run.back().to, span.to, destination.leader.epoch}, span.to};
  // A mark with a stale leader epoch looks truncated later, and only a search could show that it is not.
  if (run.size() == 1 && !are_ids_named_) stored.is_epoch_known = co_await is_in_epoch(destination);
  if (run.size() > 1) stored = co_await check(run, destination, span);
  is_uncertain_ = false;
  written_at_ = scheduler_.now();
  if (!produced.is_throttled()) broker.allowance.note_accepted(size, sent_at_);
  pace_.note_run(sent, length_max);
  co_return stored;
}

// Nobody acknowledges the batches before the last. The offsets show a lost one unless other writers fill its place, and
// never show swapped ones, so the run is read back. Each request carries the leader epoch, because a broker that lost
// and regained the leadership during the run may have truncated its first batches.
Async<RunWriter::Stored> RunWriter::check(std::span<const Write> run, LogView destination, OffsetRange span) {
  auto alone_from = span.to;  // where the run begins if nobody else has written into it
  for (const auto& write : run) alone_from -= records_of(write);
  const auto fetch_size = static_cast<std::int32_t>(std::max<std::size_t>(size_of(run), 16 << 10));
  const auto memory = co_await route_.clusters.context().comparisons.acquire(static_cast<std::size_t>(fetch_size));
  for (auto from = std::max(alone_from, span.from);; from = span.from) {
    DestinationScan scan(destination, from, Evidence::ids, schemas::no_parts, fetch_size);
    scan.extend_to(span.to);
    std::size_t length = 0;
    for (; length < run.size(); ++length) {
      const auto found = co_await scan.find(run[length].batch, stored_ids_[length]);
      if (found != records_of(run[length])) break;
    }
    if (length < run.size() && !scan.obstacle().empty()) throw RetriableError(scan.obstacle());
    if (length == run.size() || from == span.from)
      co_return Stored{length, {length > 0 ? run[length - 1].to : 0, scan.found_to(), scan.found_epoch()}, span.to};
  }
}

// Waiting for the run in flight is enough to make the position final: the caller of write() records the acknowledgement
// in the same turn of the scheduler, before this coroutine resumes. A run that is only queued will not pass its guard.
Async<> RunWriter::close() {
  is_closing_ = true;
  // A quota holds a run back for one window, and the broker's last pause can last as long again.
  const auto deadline = std::max(scheduler_.now() + 7s, sent_at_ + 2 * RunAllowance::window);
  while (is_in_flight_ && is_uncertain_ && scheduler_.now() < deadline) co_await scheduler_.wait(landed_, deadline);
}

}  // namespace proxy
