#include "proxy/jobs/mirror/replication/partition_replicator.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/source_reader.hpp"
#include "proxy/jobs/mirror/replication/gap_filler.hpp"
#include "proxy/jobs/mirror/replication/hole_density.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;
using kafka::Freshness;

constexpr auto idle_check_interval = 4s;
constexpr int invalid_count_max = 5;

}  // namespace

PartitionReplicator::PartitionReplicator(PartitionLink link, EpochMark last_sent)
    : link_(std::move(link)),
      scheduler_(link_.context.scheduler),
      progress_(link_),
      id_(link_.context.region),
      last_sent_(last_sent),
      task_(run()),
      watcher_(watch_source_end()) {}

Async<> PartitionReplicator::close() {
  task_ = {};
  watcher_ = {};
  measuring_ = {};
  return close_writer();
}

Async<> PartitionReplicator::run() {
  for (auto state = State::recovering; state != State::stopped;) {
    std::exception_ptr error;
    try {
      state = co_await run(state);
      continue;
    } catch (const std::exception&) {
      error = std::current_exception();
    }
    const bool was_filling = state == State::skipping_deleted || (writer_ && writer_->is_writing_markers());
    co_await close_writer();
    state = status().has_diverged() ? State::stopped : handle(error, was_filling);
  }
}

Async<PartitionReplicator::State> PartitionReplicator::run(State state) {
  switch (state) {
    case State::recovering: return recover_position();
    case State::awaiting_lease: return await_lease();
    case State::copying: return copy();
    case State::skipping_deleted: return skip_deleted();
    case State::awaiting_seed_phase: return await_seed_phase();
    case State::awaiting_outputs: return await_outputs();
    case State::backing_off: return pause(progress_.failing_for() < 3s ? 100ms : 1000ms);
    case State::blocked: return pause(3s);
    case State::stopped: break;
  }
  throw std::logic_error("a stopped replicator does not run");
}

PartitionReplicator::State PartitionReplicator::handle(const kafka::Error& error, bool was_filling) {
  if (error.is_authorization_failure() || error.code() == Code::unsupported_api) {
    progress_.blocked(error.what());
    return State::blocked;
  }
  const auto verdict = refusals_.note(error, was_filling, scheduler_.now());
  if (verdict == Refusals::Verdict::stuck) {
    progress_.stuck(error.what());
    return State::blocked;
  }
  if (verdict == Refusals::Verdict::lasting) {
    const auto remedy = refusals_.remedy();
    progress_.stopped(refusals_.reason(error, status().position), remedy ? text_of(*remedy, link_.context.origin) : "");
    return State::stopped;
  }
  const bool is_invalid = error.code() == Code::corrupt_message || error.code() == Code::invalid_record;
  // Another instance may have ended the writing phase, and a compacted topic refuses null records.
  const bool may_be_outdated = error.code() == Code::invalid_record && link_.settings->seed_phase == SeedPhase::writing;
  if (is_invalid && invalid_count_ == 0) link_.settings->is_doubted = true;
  if (!is_invalid || may_be_outdated || ++invalid_count_ <= invalid_count_max || link_.settings->is_doubted) {
    progress_.retrying(error.what());
    return State::backing_off;
  }
  // Of what a source holds, a compacted topic refuses only records without a key.
  if (error.code() == Code::invalid_record && link_.settings->is_destination_compacted) {
    progress_.stuck(fmt::format(
        "the source has a record without a key from before it was compacted, which the compacted copy refuses. The "
        "copy continues when the source's log cleaner has removed it. To hasten that, lower max.compaction.lag.ms at "
        "the source, and write a record to the partition afterwards ({})",
        error.what()));
    return State::blocked;
  }
  progress_.stopped(error.what());
  return State::stopped;
}

PartitionReplicator::State PartitionReplicator::handle(const std::exception_ptr& error, bool was_filling) {
  try {
    std::rethrow_exception(error);
  } catch (const kafka::Error& failed) {
    return handle(failed, was_filling);
  } catch (const MarkersRefused& refusal) {
    if (refusals_.note(refusal) == Refusals::Verdict::passing) {
      progress_.retrying(refusal.what());
      return State::backing_off;
    }
    progress_.stopped(refusal.what());
  } catch (const RetriableError& retriable) {
    progress_.retrying(retriable.what());
    return State::backing_off;
  } catch (const BlockedError& blocked) {
    progress_.blocked(blocked.what());
    return State::blocked;
  } catch (const DivergedError& divergence) {
    diverged(divergence);
  } catch (const FatalError& fatal) {
    progress_.stopped(fatal.what());
  } catch (const std::exception& unexpected) {  // one partition must not end the others
    progress_.stopped(std::string("internal error: ") + unexpected.what());
  }
  return State::stopped;
}

// Why a pipelined write may have landed at a wrong offset, as the beginning of a reason. Null if none can have.
const char* PartitionReplicator::misplacement_risk() const {
  if (!last_pipelined_) return nullptr;
  if (last_pipelined_->may_have_skipped_markers)
    return "a write failed during the backfill, which can misplace records (`backfill: never` prevents that), and ";
  // A broker needs two elections to lose its leadership and regain it.
  if (destination_epoch_ < last_pipelined_->destination_epoch + 2 || scheduler_.now() >= last_pipelined_->time + 10min)
    return nullptr;
  return "the destination's leader changed twice during pipelining, which can misplace a write (`pipelining: off` "
         "prevents that), and ";
}

void PartitionReplicator::diverged(const DivergedError& error) {
  const auto* risk = misplacement_risk();
  progress_.diverged(std::string(risk == nullptr ? "" : risk) + error.what(),
                     text_of(remedies::resolve_divergence, link_.context.origin));
}

// Partitions that failed together retry together, and so share their requests.
Async<PartitionReplicator::State> PartitionReplicator::pause(Scheduler::Duration duration) {
  co_await scheduler_.sleep_until(scheduler_.next_tick(duration));
  co_return State::recovering;
}

Async<PartitionReplicator::State> PartitionReplicator::recover_position() {
  const auto logs = co_await find_leaders(link_, std::exchange(metadata_, Freshness::refreshed));
  // A deposed leader's short log would pass for lost records. The time limit is for a cluster restored from a backup.
  if (logs_ && logs.destination.leader.epoch < logs_->destination.leader.epoch && progress_.failing_for() < 30s)
    throw RetriableError("the destination's metadata names a former leader");
  destination_epoch_ = logs.destination.leader.epoch;
  std::optional<Checkpoint> checkpoint = Checkpoint{status().position, status().copy};
  if (status().position < 0) checkpoint = co_await load_checkpoint(link_);
  co_await check_truncation(logs.source, last_sent_);
  const auto end = co_await find_stable_end(link_, logs.destination);
  // A failover changes the record and then fences the producer id, so one of the two stops this replicator.
  if (!co_await link_.destination->is_still_mirrored()) throw RetriableError("the topic is no longer mirrored");
  const auto uncompacted = misplacement_risk() != nullptr ? last_pipelined_->offsets : OffsetRange();
  tail_ = co_await compare_tails(link_, logs, end.offset, checkpoint, uncompacted);
  if (last_pipelined_) {
    last_pipelined_->may_have_skipped_markers = false;
    // What was not written may be read again from a replica that has compacted it.
    last_pipelined_->offsets.to = std::min(last_pipelined_->offsets.to, end.offset);
  }
  if (tail_.ends_with_padding) {
    co_await check_padding(link_, logs.destination, end.offset);
    co_await link_.destination->delete_records(logs.destination.leader, end.offset);
    // An adopted copy has no initial offset that tells padding from lost records.
    if (link_.settings->is_adopted) progress_.expect_padding_deletion();
  }
  if (tail_.source_epoch.offset > last_sent_.offset) last_sent_ = tail_.source_epoch;
  id_.take_over(end.producers, end.offset);
  logs_.emplace(logs);
  outputs_arrived_for_ = 0;  // the source may have been truncated
  if (end.offset != status().position) refusals_.moved();
  progress_.recovered(end.offset, tail_);
  co_return State::awaiting_lease;
}

// Another owner may write until the lease begins. The writer checks the log end offset before its first write.
Async<PartitionReplicator::State> PartitionReplicator::await_lease() {
  const auto deadline = scheduler_.now() + 10s;
  auto era = link_.context.lease();
  for (; !era; era = link_.context.lease()) {
    if (scheduler_.now() > deadline) throw BlockedError("commits to the mirror's group at the source do not succeed");
    co_await scheduler_.sleep_until(scheduler_.next_tick(50ms));
  }
  writer_.emplace(link_, logs_->destination, id_, status().position, *era, changed_, totals_,
                  [this](const Write& write) {
                    invalid_count_ = 0;
                    refusals_.written(write.kind == Write::Kind::markers);
                    progress_.written(write);
                  });
  co_return State::copying;
}

Async<PartitionReplicator::State> PartitionReplicator::copy() {
  if (writer_->end() >= write_limit()) co_return State::awaiting_seed_phase;
  if (writer_->end() < link_.settings->first_offset(link_.name.partition, 0)) co_return State::skipping_deleted;
  std::optional<SourceReader> reader;
  reader.emplace(*logs_, writer_->end(), tail_, changed_,
                 [this](const kafka::Fetched& response) { progress_.fetched(response); });
  for (auto idle_check = scheduler_.next_tick(idle_check_interval);;) {
    writer_->poll();
    std::optional<LogSlice> slice;
    try {
      slice = reader->next();
    } catch (const kafka::Error& error) {
      if (error.code() != Code::offset_out_of_range) throw;
      co_return State::skipping_deleted;
    } catch (const FatalError&) {
      if (writer_->is_idle() && !writer_->is_holding())
        throw;  // otherwise it is thrown again after the records before it are written
    }
    if (slice && writer_->end() >= released_end()) co_return State::awaiting_outputs;
    if (slice) {
      const auto resume_at = co_await write_slice(std::move(*slice));
      if (!resume_at) continue;
      reader.reset();  // frees the records that would wait in memory meanwhile
      co_await fill_with_markers(*writer_, *resume_at);
      co_return State::copying;
    }
    if (writer_->is_holding()) {
      co_await writer_->send_held();
    } else if (scheduler_.now() < idle_check) {
      co_await scheduler_.wait(changed_, idle_check);
    } else {
      idle_check = scheduler_.next_tick(idle_check_interval);
      if (writer_->is_idle()) co_await check_idle_logs();
    }
  }
}

// A batch that is misplaced into a gap that compaction left would pass for a record that was removed since.
bool PartitionReplicator::needs_pipelining(const WritePlan& plan, const Write& write) const {
  const bool is_needed = link_.settings->backfilled.contains(link_.name.partition) ||
                         pace_.needs_pipelining(status().source_stable - write.from);
  return link_.context.may_pipeline && is_needed && !plan.has_compaction_gaps() && write_limit() == INT64_MAX;
}

DestinationWriter::Path PartitionReplicator::begin_pipelined(const Write& write) {
  using enum DestinationWriter::Path;
  const bool is_backfilled = link_.settings->backfilled.contains(link_.name.partition);
  if (!last_pipelined_ && !is_backfilled)
    link_.context.log(log::Level::info, "pipelining holes, because the partition would fall behind",
                      {{"partition", to_string(link_.name)}});
  const bool continues = last_pipelined_ && last_pipelined_->offsets.to == write.from;
  last_pipelined_ = {
      {continues ? last_pipelined_->offsets.from : write.from, write.to}, destination_epoch_, scheduler_.now()};
  return is_backfilled ? backfill : pipelined;
}

// Ends early at the write limit or at a hole that takes several requests, and then returns the offset to resume at.
Async<std::optional<std::int64_t>> PartitionReplicator::write_slice(LogSlice slice) {
  const auto limit = std::min(write_limit(), released_end());
  const bool is_seeding = link_.settings->seed_phase == SeedPhase::writing;
  WritePlan plan(slice, link_.settings->batch_size_max,
                 is_seeding ? WritePlan::Filler::null_records : WritePlan::Filler::markers, limit,
                 link_.settings->has_share_group ? WritePlan::SmallBatches::kept : WritePlan::SmallBatches::joined);
  // A merge can begin at any time, and would outrun a periodic check of the topic.
  if (link_.settings->refuses_merged_batches && plan.has_mapped_batch())
    throw BlockedError(
        "the source has records of a merge or a copying tool, which a reversed mirror does not send on. Name the topic "
        "in `topics`, or exclude it");
  if (plan.has_compaction_gaps() && progress_.is_too_late_for_tombstones()) {
    // First, because nothing shows it once the copy has passed the gap.
    if (link_.context.before_missing_tombstones) co_await link_.context.before_missing_tombstones(link_.name.topic);
    progress_.met_compaction_gap("The standby is not Ready until `mirrorpid verify` passes. " +
                                 recopy_advice(*link_.settings));
  }
  for (auto write = plan.next(); write; write = plan.next()) {
    progress_.sending(*write);
    const auto previous = last_sent_;
    if (write->source_epoch >= 0 && write->to > last_sent_.offset) last_sent_ = {write->source_epoch, write->to};
    if (write->kind == Write::Kind::markers && write->to - write->from > DestinationWriter::markers_max)
      co_return write->to;
    try {
      bool pipelines = needs_pipelining(plan, *write);
      if (pipelines && link_.context.allows_pipelining)
        pipelines = co_await link_.context.allows_pipelining(link_.name.topic, logs_->destination.leader);
      const auto path = pipelines ? begin_pipelined(*write) : DestinationWriter::Path::replicated;
      co_await writer_->send(std::move(*write), path);
    } catch (const std::exception&) {
      last_sent_ = previous;  // send() throws only before it sends
      throw;
    }
  }
  if (writer_->end() >= limit) co_return writer_->end();
  if (plan.obstacle() == WritePlan::Obstacle::none) co_return std::nullopt;
  co_await writer_->flush();
  if (plan.obstacle() == WritePlan::Obstacle::corrupt_batch)
    throw FatalError(fmt::format("the source's batch at offset {} is corrupt", writer_->end()));
  progress_.expect_padding_deletion();
  throw RetriableError(fmt::format(
      "the source has another mirror's padding at offset {}, and that mirror has not removed it yet. If none will, "
      "delete it with kafka-delete-records.sh",
      writer_->end()));
}

Async<PartitionReplicator::State> PartitionReplicator::skip_deleted() {
  co_await writer_->flush();
  const auto log_start = co_await link_.source->list_offset(logs_->source.leader, kafka::OffsetSpec::log_start);
  const auto start = link_.settings->first_offset(link_.name.partition, log_start);
  if (start <= writer_->end())
    throw RetriableError(fmt::format("offset {} is out of range at the source", writer_->end()));
  co_await find_leaders(link_, Freshness::refreshed);  // ListOffsets goes by name: this checks the topic id
  if (link_.context.was_processed && link_.settings->is_purged_by_applications() &&
      log_start > link_.settings->initial_offset(link_.name.partition)) {
    if (co_await link_.context.was_processed(link_.name, log_start)) progress_.application_purged_up_to(log_start);
  }
  progress_.source_deleted_up_to(log_start);
  const auto target = std::min(start, write_limit());
  if (constexpr std::int64_t noticeable = 1'000'000; target - writer_->end() > noticeable)
    link_.context.log(log::Level::info, "advancing the copy to the source's log start offset",
                      {{"partition", to_string(link_.name)}, {"offsets", std::to_string(target - writer_->end())}});
  const auto deletable_at = scheduler_.now() + link_.settings->log_start_delay;
  // Records without a timestamp would expire with the padding's segment, unless a marker's timestamp rolls that.
  auto padded_end = target;
  if (!link_.settings->may_be_emptied && link_.settings->retention.retention_ms >= 0 && target == start) {
    const auto first = co_await batch_from(logs_->source, start);
    if (first && first->header.max_timestamp < 0) --padded_end;
  }
  // Until the output of the purged records has arrived, markers advance the copy, which deletes nothing.
  Async<> outputs;
  if (link_.context.before_emptying && link_.settings->is_purged_by_applications() &&
      writer_->end() > link_.settings->initial_offset(link_.name.partition))
    outputs = link_.context.before_emptying();
  for (bool has_warned = false; writer_->end() < padded_end;) {
    const bool may_empty = outputs.is_done() && link_.settings->may_be_emptied && scheduler_.now() >= deletable_at &&
                           link_.settings->may_delete_before(link_.name.partition, start);
    const bool is_slow = co_await advance_to_log_start(link_, logs_->destination, *writer_, padded_end, may_empty);
    progress_.advanced(writer_->end());
    if (is_slow && writer_->end() < start && !std::exchange(has_warned, true))
      progress_.warn(
          "a consumer group at the destination would receive padding, so markers advance the copy to the "
          "source's log start offset. Stop the group to make that much faster",
          start - writer_->end());
  }
  co_await fill_with_markers(*writer_, target);
  tail_.source_start = log_start;
  tail_.source_batch.reset();
  co_return State::copying;
}

Async<PartitionReplicator::State> PartitionReplicator::await_seed_phase() {
  co_await writer_->flush();
  progress_.advanced(writer_->end());
  for (auto idle_check = scheduler_.next_tick(idle_check_interval); writer_->end() >= write_limit();) {
    co_await scheduler_.sleep_until(scheduler_.next_tick(100ms));
    if (scheduler_.now() < idle_check) continue;
    idle_check = scheduler_.next_tick(idle_check_interval);
    co_await check_idle_logs();
  }
  co_return State::copying;
}

std::int64_t PartitionReplicator::released_end() const {
  const bool waits = link_.settings->may_have_connector_offsets && link_.context.before_connector_offsets;
  return waits ? outputs_arrived_for_ : INT64_MAX;
}

// The records are read again afterwards, because the other partitions may need their memory meanwhile.
Async<PartitionReplicator::State> PartitionReplicator::await_outputs() {
  const auto end = status().source_stable;
  co_await writer_->flush();
  progress_.set_held(true);
  const Finally release([this] { progress_.set_held(false); });
  co_await link_.context.before_connector_offsets();
  outputs_arrived_for_ = end;
  co_return State::copying;
}

Bottleneck PartitionReplicator::waiting_for() const {
  if (!writer_ || status().is_held || writer_->end() >= write_limit()) return Bottleneck::none;
  if (writer_->is_writing_markers() || (!writer_->is_idle() && pace_.is_limited_by_holes())) return Bottleneck::markers;
  const auto first = link_.settings->first_offset(link_.name.partition, tail_.source_start);
  return !writer_->is_idle() || writer_->end() < first ? Bottleneck::destination : Bottleneck::link;
}

// An idle partition gets no error from a deposed leader that is cut off, or from a changed destination.
Async<> PartitionReplicator::check_idle_logs() {
  const auto current = co_await find_leaders(link_, Freshness::cached);
  if (current.source.leader != logs_->source.leader || current.destination.leader != logs_->destination.leader)
    throw RetriableError("a leader changed");
  co_await writer_->check_log_end();
}

Async<> PartitionReplicator::close_writer() {
  if (!writer_) co_return;
  try {
    co_await writer_->close();
  } catch (const DivergedError& divergence) {
    diverged(divergence);
  }
  if (last_pipelined_) last_pipelined_->may_have_skipped_markers = writer_->may_have_skipped_markers();
  writer_.reset();
  measuring_ = {};
  progress_.measured(std::nullopt);
}

Async<> PartitionReplicator::measure_pace() {
  const auto now = scheduler_.now();
  const auto backlog = status().source_stable - status().position;
  if (const auto window =
          pace_.observe({now, writer_->totals(), status().source_end, now - progress_.source_end_age(), backlog})) {
    auto density = window->holes_per_offset;
    try {
      // A backlog can have more holes than what producers are writing now.
      if (window->is_strained())
        density = co_await newest_hole_density(logs_->source, window->new_offsets, link_.context.comparisons);
    } catch (const std::runtime_error&) {
      co_return;  // the reader meets whatever is wrong with the source
    }
    pace_.judge(*window, density);
  }
  progress_.measured(pace_.rates());
}

// Keeps the lag current while no fetch does: when the partition is blocked, throttled, padding or stopped.
Async<> PartitionReplicator::watch_source_end() {
  constexpr auto interval = 2s;
  for (;;) {
    const bool is_tailing = waiting_for() == Bottleneck::link && status().position >= status().source_stable;
    const auto age_max = is_tailing ? kafka::idle_fetch_interval + interval : interval / 2;
    if (status().source_end < 0 || progress_.source_end_age() >= age_max) {
      if (is_tailing) progress_.lost_source_end();  // its fetch is overdue
      const auto requested_at = scheduler_.now();
      std::optional<std::int64_t> end;
      try {
        const auto leader = co_await link_.source->leader(Freshness::cached);
        end = co_await link_.source->list_offset(leader, kafka::OffsetSpec::high_watermark);
      } catch (const std::exception&) {
        if (progress_.source_end_age() >= interval) progress_.lost_source_end();
      }
      // A Fetch response that arrived meanwhile may be newer.
      const auto elapsed = scheduler_.now() - requested_at;
      if (end && progress_.source_end_age() >= elapsed) progress_.saw_source_end(*end);
    }
    if (writer_ && status().source_end >= 0 && measuring_.is_done()) measuring_ = measure_pace();
    if (measuring_.is_done()) measuring_ = {};  // an idle partition keeps no frame
    co_await scheduler_.sleep_until(scheduler_.next_tick(interval));
  }
}

}  // namespace proxy
