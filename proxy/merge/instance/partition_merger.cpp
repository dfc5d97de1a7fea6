#include "proxy/merge/instance/partition_merger.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/copy/model/errors.hpp"
#include "proxy/copy/model/invariant.hpp"
#include "proxy/copy/reading/checkpoint.hpp"
#include "proxy/copy/reading/kafka_log.hpp"
#include "proxy/merge/model/groups.hpp"
#include "proxy/merge/position/takeover.hpp"
#include "proxy/merge/recovery/recognition.hpp"
#include "proxy/merge/sending/refusals.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;
using kafka::Freshness;
using kafka::OffsetSpec;

Finding joining_would_help(const MergeClusters& clusters) {
  return {&merge_found::small_batches,
          Severity::warning,
          {},
          "it is behind, because each of its small batches takes a request at the destination",
          fmt::format("Set {} to join, or linger.ms at the producers", clusters.setting("batches"))};
}

std::size_t count_joinable(std::span<const Write> run) {
  return static_cast<std::size_t>(std::ranges::count_if(
      run, [](const Write& write) { return can_be_joined(codec::load<codec::RecordBatchHeader>(write.batch)); }));
}

}  // namespace

PartitionMerger::PartitionMerger(MergeClusters& clusters, const TopicPartition& partition,
                                 std::shared_ptr<const MergeSettings> settings, std::int32_t first_listed)
    : clusters_(clusters),
      scheduler_(clusters.scheduler),
      link_{clusters.context(), partition, settings, nullptr, nullptr},
      route_{clusters, partition, clusters.destination_of(partition), *settings},
      first_listed_(first_listed),
      source_(std::make_unique<KafkaLog<>>(clusters.source, partition)),
      destination_(std::make_unique<KafkaLog<>>(clusters.destination, route_.to)),
      progress_(link_),
      findings_(route_),
      writer_(route_),
      position_copy_(route_),
      task_(run()),
      care_(look_after()) {}

PartitionStatus PartitionMerger::status() const {
  auto status = progress_.status();
  status.copy = topic_pair_id(*link_.settings);
  status.leader_epoch = epoch_;
  status.recognized = recognized_;
  status.doubts = doubts_;
  if (progress_.failing_for() == 0s)
    status.waiting_for = writer_.is_in_flight() ? Bottleneck::destination : Bottleneck::link;
  if (!batches_) return status;
  status.returning = batches_->returning();
  auto details = current_details();
  // Rounded, so that the commit of an idle partition rarely changes.
  const auto step = std::max<std::int64_t>(link_.settings->delete_retention_ms / 16, 1);
  if (link_.settings->is_source_compacted)
    details.complete_at = progress_.tombstones_complete_at().value_or(0) / step * step;
  status.commit_details = text_of(details);
  return status;
}

CommitDetails PartitionMerger::current_details() const {
  auto details = details_;
  details.is_clean = writer_.is_clean();
  // The last owner's form counts until its batches are found.
  details.is_joining =
      clusters_.config.batches == config::Batches::join || (details.is_joining && writer_.is_uncertain());
  for (const auto& late : late_batches_) details.watches.push_back(late->watch());
  return details;
}

std::vector<Finding> PartitionMerger::findings() const {
  std::vector<Finding> findings;
  for (auto& dated : findings_.all(progress_.status())) findings.push_back(std::move(dated.finding));
  return findings;
}

Async<bool> PartitionMerger::close() {
  const Finally cancel([this] { task_ = {}; });
  co_await writer_.close();
  task_ = {};
  care_ = {};
  try {
    co_await finishes_within(scheduler_, 2s, look_for_late_batches());
    co_await finishes_within(scheduler_, 3s, store_position());
  } catch (const std::runtime_error& error) {  // the group has the position, and the last copy is only older
    log::debug("the last position is not stored at the destination", {{"reason", error.what()}});
  }
  // An owner that has sent nothing only passes on the uncertainty that it has found.
  const bool is_acknowledged = writer_.is_clean() || !writer_.has_sent();
  if (!is_acknowledged)
    log::warn(
        to_string(link_.name) + ": a batch was not acknowledged, so the partition's next owner has to look for it",
        {{"mirror", link_.context.mirror}});
  co_return is_acknowledged;
}

Async<> PartitionMerger::run() {
  while (progress_.status().state != PartitionStatus::State::stopped) {
    try {
      const auto logs = co_await find_leaders();
      const auto tail = co_await check_source(logs);
      if (writer_.is_uncertain())
        co_await recognize(logs, tail.source_stable_offset);
      else
        co_await note_destination_end(logs.destination);
      // With nothing to copy, no write and no early Fetch response would show that the partition has started.
      if (progress_.status().state == PartitionStatus::State::starting) progress_.advanced(progress_.status().position);
      co_await copy(logs, tail);
    } catch (const std::exception&) {
      handle(std::current_exception());
    }
    // The pause ends at a multiple of its length, so partitions that failed together retry together and share requests.
    const auto pause = progress_.status().is_stuck ? 3000ms : progress_.failing_for() < 3s ? 100ms : 1000ms;
    co_await scheduler_.sleep_until(scheduler_.next_tick(pause));
  }
}

void PartitionMerger::handle(const std::exception_ptr& error) {
  findings_.set_obstacle(merge_found::blocked);
  if (progress_.source_end_age() > 2 * kafka::idle_fetch_interval) progress_.lost_source_end();
  try {
    std::rethrow_exception(error);
  } catch (const kafka::Error& failed) {
    if (failed.is_retriable() || failed.code() == Code::offset_out_of_range)
      progress_.retrying(failed.what());
    else
      progress_.stuck(failed.what());
  } catch (const RetriableError& retriable) {
    progress_.retrying(retriable.what());
  } catch (const DivergedError&) {  // check_source() goes back to where the source was truncated
    progress_.retrying("the source's log was truncated");
  } catch (const FindingError& finding) {
    findings_.set_obstacle(finding.type());
    progress_.stuck(finding.what());
  } catch (const BlockedError& blocked) {
    progress_.stuck(blocked.what());
  } catch (const std::exception& fatal) {  // one partition must not end the others
    progress_.stopped(fatal.what());
  }
}

Async<LogPair> PartitionMerger::find_leaders() {
  require_permission_to_write();
  const auto freshness = std::exchange(freshness_, Freshness::refreshed);
  const auto source = co_await source_->leader(freshness);
  if (source.topic_id != link_.settings->source_id) throw RetriableError("the source topic was recreated");
  const auto topic = co_await clusters_.destination.topic(route_.to.topic, freshness);
  if (topic.partitions() <= route_.to.partition && !route_.settings.shortage.empty())
    throw BlockedError(route_.settings.shortage);
  const auto destination = co_await destination_->leader(Freshness::cached);
  if (destination.topic_id != link_.settings->destination_id)
    throw RetriableError("the destination topic was recreated");
  co_return LogPair{{scheduler_, *source_, source, link_.settings->is_source_compacted, "source"},
                    {scheduler_, *destination_, destination, false, "destination"}};
}

// Nothing changes unless all requests succeed.
Async<> PartitionMerger::resume(LogPair logs, const Tail& tail) {
  auto takeover = co_await take_over(route_, logs, first_listed_);
  std::vector<std::shared_ptr<LateBatches>> late_batches;
  const auto watches = std::exchange(takeover.details.watches, {});
  for (const auto& watch : watches) {
    const OffsetRange offsets{std::max(watch.position, tail.source_start), tail.source_stable_offset};
    auto batches = co_await first_batches(route_, logs, takeover.details.is_shifted, offsets);
    late_batches.push_back(std::make_shared<LateBatches>(route_, watch, std::move(batches)));
  }
  late_batches_ = std::move(late_batches);
  details_ = std::move(takeover.details);
  batches_.emplace(route_, details_.is_shifted);
  epoch_ = takeover.leader_epoch;
  progress_.recovered(takeover.position, tail);
  const auto complete_at = std::exchange(details_.complete_at, 0);
  progress_.had_all_tombstones_at(complete_at > 0 ? complete_at : scheduler_.timestamp());
  if (takeover.is_recreated)
    progress_.warn("the group's commit is for another or a recreated topic, so the partition is copied from its start",
                   0);
  if (const auto stored = clusters_.positions.find(route_.key()); stored && !takeover.is_recreated)
    for (const auto& dated : stored->findings)
      if (dated.until > 0) findings_.restore(dated);
  for (auto& finding : takeover.findings) findings_.add(std::move(finding));
  note_recognized(takeover.recognized);
  if (!takeover.doubt.empty()) note_doubt(takeover.doubt);
  writer_.set_uncertain(takeover.is_uncertain);
  details_.is_joining = details_.is_joining && takeover.is_uncertain;
}

Async<Tail> PartitionMerger::check_source(LogPair logs) {
  const auto& source = logs.source;
  auto starting = source.log.list_offset(source.leader, OffsetSpec::log_start);
  Tail tail;
  tail.source_stable_offset = co_await source.log.list_offset(source.leader, OffsetSpec::last_stable);
  tail.source_start = co_await starting;
  if (!batches_) {
    co_await resume(logs, tail);
    // Reads the last stable offset again, because the previous owner or `start` may have seen a higher one meanwhile.
    // The search for that owner's batches ends at this offset, so with a stale one the rest would be sent twice.
    tail.source_stable_offset = co_await source.log.list_offset(source.leader, OffsetSpec::last_stable);
  }
  const auto end = co_await source.log.list_offset(source.leader, OffsetSpec::high_watermark);
  progress_.saw_source_end(end);

  if (epoch_ >= 0 && epoch_ < source.leader.epoch) {
    const auto kept = co_await source.log.epoch_end(source.leader, epoch_);
    if (kept.offset >= 0 && kept.offset < progress_.status().position) {
      findings_.add(source_truncation(progress_.status().position - kept.offset));
      progress_.rewound(kept.offset);
      epoch_ = kept.epoch;
      ++details_.serial;
      late_batches_.clear();
      for (auto& mark : details_.marks) mark.position = std::min(mark.position, kept.offset);
    }
  }
  if (progress_.status().position > end) {
    const auto log_end = co_await log_end_offset(source);
    if (progress_.status().position > log_end)
      throw beyond_log_end(clusters_.group, progress_.status().position, log_end);
  }
  co_await check_destination(logs.destination);
  if (epoch_ < 0 || progress_.status().position < tail.source_start) epoch_ = source.leader.epoch;
  if (progress_.status().position < tail.source_start) {
    findings_.add_logged(source_deletion(progress_.status().position, tail.source_start));
    progress_.source_deleted_up_to(tail.source_start);
    progress_.advanced(tail.source_start);
  }
  co_return tail;
}

// After an unclean election the partition goes back to a mark that the log still has, and searches on from there.
Async<> PartitionMerger::check_destination(LogView destination) {
  auto& marks = details_.marks;
  const auto kept = co_await last_kept_mark(destination, marks);
  if (kept == marks.size() - 1) co_return;
  const auto end = co_await log_end_offset(destination);
  const auto permissions = co_await clusters_.destination.topic_permissions(route_.to.topic);
  const bool can_search = !permissions.lacks(kafka::Permission::read);
  if (!kept || !can_search) findings_.add(unrepaired_truncation(route_));
  ++details_.serial;
  late_batches_.clear();
  const auto position = progress_.status().position;
  auto mark = can_search ? marks[kept.value_or(0)] : Mark{position, end};
  if (!kept) mark = {mark.position, std::min(mark.offset, end)};
  marks.resize(can_search ? kept.value_or(0) : 0);
  marks.push_back(mark);
  details_.offset = mark.offset;
  if (!can_search) co_return;
  rewound_from_ = rewound_from_.value_or(position);
  progress_.rewound(mark.position);
  if (precedes_move(route_, mark))
    note_doubt("the destination has lost records soon after a move, and the earlier ones have other producer IDs");
  writer_.set_uncertain(true);
}

Async<> PartitionMerger::recognize(LogPair logs, std::int64_t source_end) {
  Recognition recognition(route_, logs, *batches_, {progress_.status().position, source_end},
                          {details_.offset, INT64_MAX}, Evidence::ids);
  std::uint64_t records = 0;
  const Finally count([&] { note_recognized(records); });
  const Recognition::Found found = [&](std::int32_t count_found, std::int32_t source_epoch, const Mark& mark) {
    records += static_cast<std::uint64_t>(count_found);
    progress_.advanced(mark.position);
    epoch_ = source_epoch;
    details_.offset = mark.offset;
    add_mark(details_.marks, mark);
  };
  auto result = co_await recognition.run(details_.is_shifted, writer_.last_duration(), found);
  if (const auto position = progress_.status().position;
      position < std::exchange(rewound_from_, std::nullopt).value_or(0))
    findings_.add({&merge_found::destination_truncated,
                   Severity::warning,
                   {},
                   fmt::format("the destination's log was truncated. What it has lost is copied again from offset {}",
                               position)});
  if (!result.doubt.empty()) note_doubt(result.doubt);
  if (!result.unseen.empty()) {
    if (late_batches_.size() == watches_max) late_batches_.erase(late_batches_.begin());
    const Watch watch{progress_.status().position, result.end, scheduler_.timestamp() + LateBatches::duration.count()};
    late_batches_.push_back(std::make_shared<LateBatches>(route_, watch, std::move(result.unseen)));
    is_announced_ = false;
  }
  details_.offset = result.end;
  details_.is_joining = false;
  writer_.set_uncertain(false);
}

void PartitionMerger::note_recognized(std::uint64_t records) {
  recognized_ += records;
  if (records > 0)
    log::info(
        "found records at the destination, which are not sent again",
        {{"mirror", link_.context.mirror}, {"partition", to_string(link_.name)}, {"records", std::to_string(records)}});
}

void PartitionMerger::note_doubt(const std::string& reason) {
  ++doubts_;
  ++details_.doubts;
  log::warn("records may be stored twice: " + reason, {{"mirror", link_.context.mirror},
                                                       {"partition", to_string(link_.name)},
                                                       {"from_offset", std::to_string(progress_.status().position)}});
}

// Keeps other writers' records out of the next search. It also shows that the leader is in its epoch, as a run needs.
Async<> PartitionMerger::note_destination_end(LogView destination) {
  const auto began_at = scheduler_.now();
  const auto end = co_await destination.log.list_offset(destination.leader, OffsetSpec::high_watermark);
  writer_.pace().note_round_trip(scheduler_.now() - began_at);
  if (end < newest_mark(details_.marks).offset) throw RetriableError("the destination's log has become shorter");
  details_.offset = end;
}

// Ends only by an exception.
Async<> PartitionMerger::copy(LogPair logs, Tail tail) {
  SourceReader reader(logs, progress_.status().position, tail, changed_,
                      [this](const kafka::Fetched& response) { progress_.fetched(response); });
  BatchQueue queue(*batches_);
  JoinAdvice advice;
  for (auto next_look = scheduler_.next_tick(30s);;) {
    // An idle partition gets no error from a deposed leader that is cut off.
    const auto source = co_await source_->leader(Freshness::cached);
    const auto destination = co_await destination_->leader(Freshness::cached);
    if (source != logs.source.leader || destination != logs.destination.leader)
      throw RetriableError("a leader changed");
    require_permission_to_write();
    if (scheduler_.now() >= next_look) {
      co_await note_destination_end(logs.destination);
      next_look = scheduler_.next_tick(30s);
    }
    if (queue.is_idle()) take_slice(reader, queue, logs.source);
    if (queue.is_idle())
      co_await scheduler_.wait(changed_, scheduler_.next_tick(kafka::idle_fetch_interval));
    else
      co_await copy_run(reader, queue, advice, logs);
    if (progress_.status().position >= progress_.status().source_stable) advice.note_caught_up();
    if (advice.applies() != findings_.has_condition())
      findings_.set_condition(advice.applies() ? std::optional(joining_would_help(clusters_)) : std::nullopt);
  }
}

void PartitionMerger::take_slice(SourceReader& reader, BatchQueue& queue, LogView source) {
  const auto slice = reader.next();
  if (!slice) return;
  const auto* remedy = "Compare the keys of both topics, and write tombstones for those that the source lacks";
  if (has_compaction_gaps(*slice) && progress_.met_compaction_gap(remedy))
    findings_.add_logged({&merge_found::records_deleted,
                          Severity::warning,
                          {},
                          "the source may have removed tombstones before they were merged",
                          remedy});
  queue.add(*slice, slice->last_batch.empty()
                        ? source.leader.epoch
                        : codec::load<codec::RecordBatchHeader>(slice->last_batch).partition_leader_epoch.value());
}

Async<> PartitionMerger::copy_run(SourceReader& reader, BatchQueue& queue, JoinAdvice& advice, LogPair logs) {
  co_await await_commits();
  const auto limit = writer_.limit();
  co_await queue.fill(limit);
  if (queue.is_short_of(limit) && reader.has_slice()) {
    take_slice(reader, queue, logs.source);
    co_await queue.fill(limit);
  }
  const auto candidates = queue.next_run(limit);
  if (candidates.empty()) {
    const auto end = queue.finish();
    progress_.advanced(end.position);
    epoch_ = end.source_epoch;
    co_return;
  }
  const auto joinable = clusters_.config.batches == config::Batches::keep ? count_joinable(candidates) : 0;
  const auto began_at = scheduler_.now();
  const auto position = progress_.status().position;
  // Before Kafka 4.1, a Produce request would reach a recreated topic.
  if (writer_.has_paused()) co_await note_destination_end(logs.destination);
  const auto length = co_await writer_.prepare(candidates, logs.destination.leader);
  co_await send(candidates.first(length), logs.destination);
  const auto& status = progress_.status();
  advice.note_run({candidates.size(), joinable, status.position - position, scheduler_.now() - began_at},
                  status.source_stable - status.position, scheduler_.now());
  queue.remove(length);
  reader.fetch_at_least(writer_.pace().fetch_size());
}

void PartitionMerger::require_permission_to_write() const {
  if (!route_.settings.write_block.empty()) throw BlockedError(route_.settings.write_block);
  if (!batches_) return;
  if (const auto departure = departure_of(route_, details_.serial)) throw source_has_moved(route_, *departure);
}

// Nothing is sent before the next owner would know where to look for it, or while there may be a next owner.
Async<> PartitionMerger::await_commits() {
  for (const auto usual_until = scheduler_.now() + 2s;;) {
    require_permission_to_write();
    if (!is_announced_ && writer_.may_send()) {
      co_await store_position();
      // For a departure that was stored meanwhile: see stop_former_source().
      co_await clusters_.positions.refresh();
      require_permission_to_write();
      is_announced_ = co_await is_open_at_group(route_, current_details());
    }
    if (is_announced_ && writer_.may_send()) co_return;
    const bool is_late = scheduler_.now() > usual_until;
    if (is_late) progress_.retrying("commits to the group at the source do not succeed");
    const auto pause = is_late ? 500ms : 50ms;
    co_await scheduler_.sleep_until(scheduler_.next_tick(pause));
  }
}

// Retries with the batch at hand, because a listener refuses a producer's first batch until it has stored its salt.
// After a second it gives up the fetched records, whose memory other partitions need.
Async<> PartitionMerger::send(std::span<const Write> run, LogView destination) {
  const auto position = progress_.status().position;
  ensure(run.front().from >= position, "no record from before the position is sent");
  ensure(newest_mark(details_.marks).position <= position, "no mark is ahead of the position");
  progress_.sending(run.front());
  const auto& last = run.back();
  for (Scheduler::Duration backoff = 10ms;; backoff *= 2) {
    try {
      const auto stored = co_await writer_.write(run, destination, details_.offset);
      note_stored(run, stored);
      co_return;
    } catch (const kafka::Error& error) {
      if (writer_.is_uncertain()) throw RetriableError(error.what());
      if (run.size() == 1 && is_too_large(error) &&
          codec::load<codec::RecordBatchHeader>(last.batch).record_count > 1) {
        batches_->split_below(last.batch.size());
        progress_.warn(
            "batches are split, because the destination topic's max.message.bytes is lower than the source's",
            last.to - last.from);
        throw RetriableError(error.what());
      }
      if (!error.is_retriable() || error.code() == Code::corrupt_message) {
        // The records before a refused one still have to arrive, and the message has to name its batch.
        if (is_about_records(error) && batches_->isolate(last)) throw RetriableError(error.what());
        throw BlockedError(fmt::format("the batch at offset {}: {}{}{}", last.from, error.what(), remedy_for(error),
                                       is_too_large(error) && !clusters_.config.origin_header.empty()
                                           ? ", which needs room for the origin header"
                                           : ""));
      }
      if (error.code() != Code::not_enough_replicas) throw;
      if (progress_.failing_for() > 1s) {
        batches_->isolate_first(last);
        throw;
      }
      progress_.retrying(error.what());
    }
    co_await scheduler_.sleep_until(scheduler_.next_tick(backoff));
  }
}

// Throws unless the whole run is stored. The partition then goes on behind the part that is.
void PartitionMerger::note_stored(std::span<const Write> run, const RunWriter::Stored& stored) {
  if ((stored.length > 0 ? stored.mark.offset : stored.end) <= newest_mark(details_.marks).offset) {
    note_doubt("the destination's topic was recreated or truncated during a write");
    throw RetriableError("the destination's log has become shorter");
  }
  for (const auto& write : run.first(stored.length)) {
    progress_.written(write);
    epoch_ = write.source_epoch;
  }
  if (stored.length > 0) add_mark(details_.marks, stored.mark);
  details_.offset = stored.end;
  if (!writer_.read_refusal().empty())
    findings_.add(
        {&merge_found::runs_unchecked,
         Severity::warning,
         {},
         "batches with acks=0 cannot be read back, so one that is lost or reordered on the way can go unnoticed",
         fmt::format("Set {} to off, or remove the cause: {}", clusters_.setting("pipelining"),
                     writer_.read_refusal())});
  if (stored.length == run.size()) return;
  clusters_.may_pipeline = false;
  findings_.add({&merge_found::run_damaged,
                 Severity::warning,
                 {},
                 "a request with acks=0 was lost or reordered on its way to the broker. The batches from there on are "
                 "sent again, and this instance sends no more such requests",
                 fmt::format("Set {} to off while a gateway does that", clusters_.setting("pipelining"))});
  note_doubt("a run of batches did not arrive as it was sent");
  throw RetriableError("a run was damaged");
}

// Beside the copying, which must not wait for these. What fails is tried again in the next round.
Async<> PartitionMerger::look_after() {
  for (;;) {
    co_await scheduler_.sleep_until(scheduler_.next_tick(5s));
    if (!batches_) continue;
    try {
      co_await clusters_.positions.refresh();
      if (const auto conflict = position_copy_.detect_other_merge()) note_doubt(*conflict);
      if (clusters_.context().lease()) co_await store_position();
      co_await look_for_late_batches();
    } catch (const std::runtime_error& error) {
      log::debug("the position is not stored at the destination", {{"reason", error.what()}});
    }
  }
}

// The list can change during a request.
Async<> PartitionMerger::look_for_late_batches() {
  const auto watches = late_batches_;
  for (const auto& watch : watches) {
    const bool is_doubled = co_await watch->look();
    if (is_doubled) note_doubt("a request has arrived after its batches were sent again");
    if (watch->is_over()) std::erase(late_batches_, watch);
  }
}

Async<> PartitionMerger::store_position() {
  const auto checkpoint = batches_ ? checkpoint_of(status()) : std::nullopt;
  if (!checkpoint) co_return;
  const kafka::CommittedOffset commit{checkpoint->offset, metadata_of(*checkpoint), epoch_};
  co_await position_copy_.store(commit, findings_.all(progress_.status()));
}

}  // namespace proxy
