#include "proxy/jobs/merge/instance/partition_sender.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/invariant.hpp"
#include "proxy/jobs/merge/sending/refusals.hpp"
#include "proxy/jobs/merge/topics/shared_topic.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;
using kafka::Freshness;

std::optional<Finding> slowness(const MergeClusters& clusters, const FindingType* cause) {
  if (cause == nullptr) return std::nullopt;
  if (cause == &merge_found::throttled)
    return Finding{
        cause,
        Severity::warning,
        {},
        "it is behind, because a quota at the destination throttles it",
        fmt::format("Raise producer_byte_rate, consumer_byte_rate or request_percentage for the merge's user or client "
                    "id there. Small batches need fewer requests if {} is join",
                    clusters.setting("batches"))};
  if (cause == &merge_found::throttled_at_source)
    return Finding{cause,
                   Severity::warning,
                   {},
                   "it is behind, because a quota at the source throttles it",
                   "Raise consumer_byte_rate or request_percentage for the merge's user or client id there"};
  if (clusters.config.batches == config::Batches::join)
    return Finding{cause,
                   Severity::warning,
                   {},
                   "it is behind, because batches that were merged into the source cannot be joined, and each takes a "
                   "request at the destination",
                   fmt::format("Raise `linger` of the first merge, or set {} to on, with which a failure can duplicate "
                               "records",
                               clusters.setting("pipelining"))};
  return Finding{cause,
                 Severity::warning,
                 {},
                 "it is behind, because each of its small batches takes a request at the destination",
                 fmt::format("Set {} to join, or linger.ms at the producers", clusters.setting("batches"))};
}

// Brokers delete segments in order, and by their highest timestamp.
std::optional<Finding> future_timestamp(const MergeRoute& route, std::span<const Write> run) {
  if (route.settings.is_stamped || route.settings.destination_retention.ms < 0) return std::nullopt;
  const auto limit = route.clusters.scheduler.timestamp() + 24h / 1ms;
  for (const auto& write : run)
    if (const std::int64_t timestamp = codec::load<codec::RecordBatchHeader>(write.batch).max_timestamp;
        timestamp > limit)
      return Finding{&merge_found::future_timestamp,
                     Severity::warning,
                     {},
                     fmt::format("the batch at offset {} has the timestamp {}, which is in the future. Until then "
                                 "retention.ms deletes no later record of {} at the destination, of any source",
                                 write.from, timestamp, to_string(route.to)),
                     "Make its producer use milliseconds, and set retention.bytes there or delete old records with "
                     "kafka-delete-records.sh"};
  return std::nullopt;
}

std::size_t count_unjoined(const MergeClusters& clusters, std::span<const Write> run) {
  return static_cast<std::size_t>(std::ranges::count_if(run, [&](const Write& write) {
    const auto header = codec::load<codec::RecordBatchHeader>(write.batch);
    if (clusters.config.batches == config::Batches::keep) return is_small(header);
    return !clusters.may_pipeline && is_chained(header);
  }));
}

}  // namespace

// Ends only by an exception.
Async<> PartitionSender::run(LogPair logs, Tail tail) {
  co_await schema_wait_.resume(state_.progress.status().position);
  SourceReader reader(logs, state_.progress.status().position, tail, changed_,
                      [this](const kafka::Fetched& response) { state_.progress.fetched(response); });
  BatchQueue queue(*state_.batches, state_.clusters);
  LagCause lag;
  for (auto next_look = state_.scheduler.next_tick(30s);;) {
    // An idle partition gets no error from a deposed leader that is cut off.
    const auto source = co_await logs.source.log.leader(Freshness::cached);
    const auto destination = co_await logs.destination.log.leader(Freshness::cached);
    if (source != logs.source.leader || destination != logs.destination.leader)
      throw RetriableError("a leader changed");
    state_.require_permission_to_write();
    if (state_.scheduler.now() >= next_look) {
      co_await state_.note_destination_end(logs.destination);
      next_look = state_.scheduler.next_tick(30s);
    }
    if (state_.progress.source_end_age() > 2 * kafka::idle_fetch_interval) co_await state_.note_source_end(logs.source);
    const bool is_live = queue.is_idle() && take_slice(reader, queue, logs.source);
    if (queue.is_idle()) {
      co_await state_.scheduler.wait(changed_, state_.scheduler.next_tick(kafka::idle_fetch_interval));
    } else {
      co_await copy_run(reader, queue, lag, logs, is_live);
      if (queue.is_sent()) finish_slice(queue);
    }
    state_.details.withheld += state_.batches->take_withheld(state_.progress.status().position);
    note_slowness(lag);
  }
}

void PartitionSender::note_slowness(LagCause& lag) {
  const auto& status = state_.progress.status();
  if (status.position >= status.source_stable)
    lag.note_caught_up();
  else
    lag.note_behind(state_.clusters.source.cluster().fetch_pressure() == kafka::FetchPressure::quota,
                    state_.scheduler.now());
  const auto* cause = lag.cause();
  if (cause != state_.findings.condition()) state_.findings.set_condition(slowness(state_.clusters, cause));
}

// Returns whether it has taken a slice that reaches the end of the source's log.
bool PartitionSender::take_slice(SourceReader& reader, BatchQueue& queue, LogView source) {
  const auto slice = reader.next();
  if (!slice) return false;
  if (state_.progress.is_too_late_for_tombstones() && has_compaction_gaps(*slice)) {
    state_.progress.met_compaction_gap(tombstone_remedy);
    state_.findings.add_logged(missed_tombstones(state_.route));
    state_.is_announced = false;  // nothing shows it once the position has passed the gap, so it is stored first
  }
  if (!state_.clusters.translator) schema_ids_.inspect(slice->fetched.records);
  const auto epoch = slice->last_batch.empty()
                         ? source.leader.epoch
                         : codec::load<codec::RecordBatchHeader>(slice->last_batch).partition_leader_epoch.value();
  queue.add(*slice, epoch, state_.writer.pace());
  return slice->to >= slice->fetched.last_stable_offset;
}

// The position also passes the markers and aborted records behind the last batch.
void PartitionSender::finish_slice(BatchQueue& queue) {
  const auto end = queue.finish();
  state_.progress.advanced(end.position);
  state_.epoch = end.source_epoch;
}

void PartitionSender::take_slice_ahead(SourceReader& reader, BatchQueue& queue, RunLimit limit, LogView source) {
  if (queue.is_short_of(limit) && reader.has_slice()) take_slice(reader, queue, source);
}

// It is repeated, because a source that translates can join the topic later.
Async<> PartitionSender::claim_schema_ids() {
  const auto problem = co_await claim_exclusive(state_.route, Exclusive::schema_ids, kafka::AdminMode::apply);
  if (problem) throw FindingError(*problem);
  next_schema_claim_ = state_.scheduler.now() + 1min;
}

// `is_live`: the queue has just got the source's newest records. A backlog's runs wait for no other partition.
Async<> PartitionSender::copy_run(SourceReader& reader, BatchQueue& queue, LagCause& lag, LogPair logs, bool is_live) {
  auto& broker = state_.clusters.destination_broker(logs.destination.leader.node);
  auto place = is_live ? broker.rounds.join() : nullptr;
  co_await checkpointer_.await_commits();
  auto limit = state_.writer.limit(broker);
  if (lag.wants_responses(state_.scheduler.now())) limit.length = 1;
  take_slice_ahead(reader, queue, limit, logs.source);
  co_await queue.fill(limit);
  take_slice_ahead(reader, queue, limit, logs.source);
  co_await queue.fill(limit);
  const auto candidates = queue.next_run(limit);
  if (const auto record = queue.untranslatable(); record && candidates.empty()) {
    co_await schema_wait_.begin(*record, state_.progress.status().position);
    co_return;
  }
  if (candidates.empty()) co_return;
  co_await checkpointer_.await_steps();
  if (schema_ids_.has_found() && state_.scheduler.now() >= next_schema_claim_) co_await claim_schema_ids();
  const auto unjoined = count_unjoined(state_.clusters, candidates);
  const auto began_at = state_.scheduler.now();
  const auto position = state_.progress.status().position;
  if (state_.writer.has_paused(broker)) co_await state_.note_destination_end(logs.destination);
  const auto length = co_await state_.writer.prepare(candidates, logs.destination.leader);
  const std::vector<Write> run(candidates.begin(), candidates.begin() + static_cast<std::ptrdiff_t>(length));
  const auto candidate_count = candidates.size();
  if (is_live) co_await broker.rounds.await_others(std::move(place), state_.writer.pace().round_trip());
  auto sending = send(run, logs.destination);
  // Joining takes about as long as the replicas do, so the next batch is joined while this run is in flight.
  if (state_.clusters.config.batches == config::Batches::join && !is_live) {
    if (!sending.is_done()) co_await state_.writer.await_response(1ms);  // for the socket
    const RunLimit next{limit.length + length, limit.size + size_of(run)};
    take_slice_ahead(reader, queue, next, logs.source);
    if (!sending.is_done() && !queue.is_short_of(next)) co_await queue.fill_ahead(next);
  }
  const auto sent = co_await sending;
  const auto& status = state_.progress.status();
  lag.note_run(
      {candidate_count, unjoined, status.position - position, state_.scheduler.now() - began_at,
       broker.allowance.is_throttled(state_.scheduler.now()), (sent > 1 ? 2 : 1) * state_.writer.pace().round_trip()},
      status.source_stable - status.position, state_.scheduler.now());
  queue.remove(sent);
  reader.fetch_at_least(state_.writer.pace().fetch_size());
}

// Retries with the batch at hand, because a listener refuses a producer's first batch until it has stored its salt.
// After a second it gives up the fetched records, whose memory other partitions need. Returns how many of the first
// batches it has sent.
Async<std::size_t> PartitionSender::send(std::span<const Write> run, LogView destination) {
  const auto position = state_.progress.status().position;
  ensure(run.front().from >= position, "no record from before the position is sent");
  ensure(state_.details.marks.newest().position <= position, "no mark is ahead of the position");
  state_.progress.sending(run.front());
  const auto& broker = state_.clusters.destination_broker(destination.leader.node);
  for (Scheduler::Duration backoff = 10ms;; backoff *= 2) {
    run = run.first(state_.writer.allowed_length(run, broker));
    const auto& last = run.back();
    try {
      const auto stored = co_await state_.writer.write(run, destination, state_.details.offset);
      note_stored(run, stored);
      co_return run.size();
    } catch (const kafka::Error& error) {
      if (state_.writer.is_uncertain()) throw RetriableError(error.what());
      // The writer has withdrawn the run, so its first batch goes alone.
      if (run.size() > 1 && broker.allowance.is_throttled(state_.scheduler.now())) continue;
      if (run.size() == 1 && is_too_large(error) &&
          codec::load<codec::RecordBatchHeader>(last.batch).record_count > 1) {
        state_.batches->split_below(last.batch.size());
        state_.progress.warn(
            "batches are split, because the destination topic's max.message.bytes is lower than the source's",
            last.to - last.from);
        throw RetriableError(error.what());
      }
      if (!error.is_retriable() || error.code() == Code::corrupt_message) {
        // The records before a refused one still have to arrive, and the message has to name its batch.
        if (is_about_records(error) && state_.batches->isolate(last)) throw RetriableError(error.what());
        throw BlockedError(fmt::format("the batch at offset {}: {}{}", last.from, error.what(),
                                       remedy_for(error, state_.route, last.batch.size())));
      }
      if (error.code() != Code::not_enough_replicas) throw;
      if (state_.progress.failing_for() > 1s) {
        state_.batches->isolate_first(last);
        throw;
      }
      state_.progress.retrying(error.what());
    }
    co_await state_.scheduler.sleep_until(state_.scheduler.next_tick(backoff));
  }
}

// Throws unless the whole run is stored. The partition then goes on behind the part that is.
void PartitionSender::note_stored(std::span<const Write> run, const RunWriter::Stored& stored) {
  if ((stored.length > 0 ? stored.mark.offset : stored.end) <= state_.details.marks.newest().offset) {
    state_.note_doubt("the destination's topic was recreated or truncated during a write");
    throw RetriableError("the destination's log has become shorter");
  }
  StoredCopies copies{stored.mark};
  for (const auto& write : run.first(stored.length)) {
    copies.last_batch = codec::load<codec::RecordBatchHeader>(write.batch).record_count;
    copies.records += copies.last_batch;
    state_.progress.written(write);
    state_.epoch = write.source_epoch;
  }
  state_.details.offset = stored.end;
  if (stored.length > 0) state_.details.last = {run[stored.length - 1].to - 1, run[stored.length - 1].source_crc};
  if (!state_.findings.has(merge_found::future_timestamp))
    if (auto finding = future_timestamp(state_.route, run)) state_.findings.add(std::move(*finding));
  if (!stored.is_epoch_known) {
    state_.unconfirmed = copies;
    throw RetriableError("the destination's leader epoch has changed");
  }
  if (stored.length > 0) state_.details.marks.add(copies);
  if (stored.length == run.size()) return;
  state_.clusters.may_pipeline = false;
  state_.findings.add(
      {&merge_found::run_damaged,
       Severity::warning,
       {},
       "a request with acks=0 was lost or reordered on its way to the broker. The batches from there on are "
       "sent again, and this instance sends no more such requests",
       fmt::format("Set {} to off while a gateway does that", state_.clusters.setting("pipelining"))});
  state_.note_doubt("a run of batches did not arrive as it was sent");
  throw RetriableError("a run was damaged");
}

}  // namespace proxy
