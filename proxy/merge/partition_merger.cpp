#include "proxy/merge/partition_merger.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/copy/model/errors.hpp"
#include "proxy/copy/reading/kafka_log.hpp"
#include "proxy/copy/reading/source_reader.hpp"
#include "proxy/merge/positions.hpp"
#include "proxy/merge/recognition.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;
using kafka::Freshness;
using kafka::OffsetSpec;

bool is_too_large(const kafka::Error& error) {
  return error.code() == Code::message_too_large || error.code() == Code::record_list_too_large;
}

// What the operator can do about a batch that the destination refuses.
const char* remedy_for(const kafka::Error& refusal) {
  if (is_too_large(refusal)) return ". Raise max.message.bytes or segment.bytes of the topic there";
  switch (refusal.code()) {
    case Code::invalid_timestamp:
      return ". Raise message.timestamp.before.max.ms or message.timestamp.after.max.ms of the topic there";
    case Code::invalid_record:
      return ". A compacted topic refuses records without a key; for other causes see the proxy's log";
    case Code::corrupt_message: return ". Check the source's log with kafka-dump-log.sh";
    default: return "";
  }
}

}  // namespace

PartitionMerger::PartitionMerger(MergeClusters& clusters, const TopicPartition& partition,
                                 std::shared_ptr<const TopicSettings> settings, std::int32_t first_listed)
    : clusters_(clusters),
      scheduler_(clusters.scheduler),
      link_{clusters.context(), partition, std::move(settings), nullptr, nullptr},
      route_{clusters, partition, clusters.destination_of(partition), *link_.settings},
      first_listed_(first_listed),
      source_(std::make_unique<KafkaLog<>>(clusters.source, partition)),
      destination_(std::make_unique<KafkaLog<>>(clusters.destination, route_.to)),
      progress_(link_),
      writer_(route_),
      task_(run()) {}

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
  auto details = details_;
  details.is_clean = writer_.is_clean();
  // Rounded, so that the commit of an idle partition rarely changes.
  const auto step = std::max<std::int64_t>(link_.settings->delete_retention_ms / 16, 1);
  if (link_.settings->is_source_compacted)
    details.complete_at = progress_.tombstones_complete_at().value_or(0) / step * step;
  status.commit_details = text_of(details);
  return status;
}

Async<bool> PartitionMerger::close() {
  const Finally cancel([this] { task_ = {}; });
  co_await writer_.close();
  if (!writer_.is_clean())
    log::warn(
        to_string(link_.name) + ": a batch was not acknowledged, so the partition's next owner has to look for it",
        {{"mirror", link_.context.mirror}});
  co_return writer_.is_clean();
}

Async<> PartitionMerger::run() {
  while (progress_.status().state != PartitionStatus::State::stopped) {
    try {
      const auto logs = co_await find_leaders();
      const auto tail = co_await find_position(logs);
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
    // Partitions that failed together retry together, and so share their requests.
    const auto pause = progress_.status().is_stuck ? 3000ms : progress_.failing_for() < 3s ? 100ms : 1000ms;
    co_await scheduler_.sleep_until(scheduler_.next_tick(pause));
  }
}

void PartitionMerger::handle(const std::exception_ptr& error) {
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
  } catch (const DivergedError&) {  // find_position() goes back to where the source was truncated
    progress_.retrying("the source's log was truncated");
  } catch (const BlockedError& blocked) {
    progress_.stuck(blocked.what());
  } catch (const std::exception& fatal) {  // one partition must not end the others
    progress_.stopped(fatal.what());
  }
}

Async<LogPair> PartitionMerger::find_leaders() {
  const auto freshness = std::exchange(freshness_, Freshness::refreshed);
  const auto source = co_await source_->leader(freshness);
  if (source.topic_id != link_.settings->source_id) throw RetriableError("the source topic was recreated");
  const auto topic = co_await clusters_.destination.topic(route_.to.topic, freshness);
  if (topic.partitions() <= route_.to.partition && !link_.settings->write_block.empty())
    throw BlockedError(link_.settings->write_block);
  const auto destination = co_await destination_->leader(Freshness::cached);
  if (destination.topic_id != link_.settings->destination_id)
    throw RetriableError("the destination topic was recreated");
  co_return LogPair{{scheduler_, *source_, source, link_.settings->is_source_compacted, "source"},
                    {scheduler_, *destination_, destination, false, "destination"}};
}

// Takes over from the group's commit. Nothing changes unless all requests succeed.
Async<> PartitionMerger::resume(LogPair logs, const Tail& tail) {
  auto commit = co_await read_commit(route_);
  const bool is_recreated = commit && !commit->is_for(*link_.settings);
  const auto first_partitions = co_await first_partition_count(route_, first_listed_);
  if (!commit || is_recreated) {
    auto start = clusters_.config.start;
    if (is_recreated || (start.kind == config::Start::Kind::latest && link_.name.partition >= first_partitions))
      start = {};
    const auto position = co_await start_offset(route_, logs.source, start);
    commit = MergeCommit{position};
  }
  const auto& stored = commit->details;
  const bool has_moved = stored && stored->partition != route_.to.partition;
  auto details = stored.value_or(CommitDetails());
  if (!stored || has_moved) {
    const auto offset = co_await logs.destination.log.list_offset(logs.destination.leader, OffsetSpec::high_watermark);
    const bool is_shifted = co_await needs_shift(route_);
    details = {route_.to.partition, offset, is_shifted};
  }
  details_ = {details.partition, details.offset, details.is_shifted, false, 0, first_partitions};
  batches_.emplace(route_, details.is_shifted);
  epoch_ = commit->leader_epoch;
  progress_.recovered(commit->position, tail);
  progress_.had_all_tombstones_at(stored && stored->complete_at > 0 ? stored->complete_at : scheduler_.timestamp());
  if (is_recreated)
    progress_.warn("the group's commit is for another or a recreated topic, so the partition is copied from its start",
                   0);
  if (!stored || stored->is_clean) co_return;
  if (has_moved)
    note_doubt("the partition went to another one of the destination when its last owner failed");
  else
    writer_.set_uncertain(true);
}

Async<Tail> PartitionMerger::find_position(LogPair logs) {
  const auto& source = logs.source;
  auto starting = source.log.list_offset(source.leader, OffsetSpec::log_start);
  Tail tail;
  tail.source_stable_offset = co_await source.log.list_offset(source.leader, OffsetSpec::last_stable);
  tail.source_start = co_await starting;
  if (!batches_) {
    co_await resume(logs, tail);
    // The previous owner, or `start`, may have seen a later one.
    tail.source_stable_offset = co_await source.log.list_offset(source.leader, OffsetSpec::last_stable);
  }
  const auto end = co_await source.log.list_offset(source.leader, OffsetSpec::high_watermark);
  progress_.saw_source_end(end);

  if (epoch_ >= 0 && epoch_ < source.leader.epoch) {
    const auto kept = co_await source.log.epoch_end(source.leader, epoch_);
    if (kept.offset >= 0 && kept.offset < progress_.status().position) {
      progress_.rewound(kept.offset);
      epoch_ = kept.epoch;
    }
  }
  if (progress_.status().position > end) {
    const auto log_end = co_await log_end_offset(source);
    if (progress_.status().position > log_end)
      throw beyond_log_end(clusters_.group, progress_.status().position, log_end);
  }
  if (epoch_ < 0 || progress_.status().position < tail.source_start) epoch_ = source.leader.epoch;
  if (progress_.status().position < tail.source_start) {
    progress_.source_deleted_up_to(tail.source_start);
    progress_.advanced(tail.source_start);
  }
  co_return tail;
}

Async<> PartitionMerger::recognize(LogPair logs, std::int64_t source_end) {
  Recognition recognition(route_, logs, *batches_, {progress_.status().position, source_end}, details_.offset);
  const auto before = recognized_;
  const Recognition::Found found = [this](const Write& write, std::int64_t offset) {
    recognized_ += static_cast<std::uint64_t>(codec::load<codec::RecordBatchHeader>(write.batch).record_count);
    note_stored(write);
    details_.offset = offset;
  };
  const auto result = co_await recognition.run(details_.is_shifted, writer_.last_duration(), found);
  if (recognized_ > before)
    log::info("found records at the destination, which are not sent again",
              {{"mirror", link_.context.mirror},
               {"partition", to_string(link_.name)},
               {"records", std::to_string(recognized_ - before)}});
  if (!result.doubt.empty()) note_doubt(result.doubt);
  move_destination_offset(result.end);
  writer_.set_uncertain(false);
}

void PartitionMerger::note_doubt(const std::string& reason) {
  ++doubts_;
  log::warn("records may be stored twice: " + reason, {{"mirror", link_.context.mirror},
                                                       {"partition", to_string(link_.name)},
                                                       {"from_offset", std::to_string(progress_.status().position)}});
}

// Keeps other writers' records out of the next search. It also shows that the leader is in its epoch, as a run needs.
Async<> PartitionMerger::note_destination_end(LogView destination) {
  const auto end = co_await destination.log.list_offset(destination.leader, OffsetSpec::high_watermark);
  move_destination_offset(end);
}

void PartitionMerger::move_destination_offset(std::int64_t end) {
  if (end < details_.offset)
    progress_.warn(
        "the destination's log was truncated, and may have lost merged records that it had acknowledged. To copy "
        "them again, reset the group's offsets",
        details_.offset - end);
  details_.offset = end;
}

// Ends only by an exception.
Async<> PartitionMerger::copy(LogPair logs, Tail tail) {
  SourceReader reader(logs, progress_.status().position, tail, changed_,
                      [this](const kafka::Fetched& response) { progress_.fetched(response); });
  for (auto next_look = scheduler_.next_tick(30s);;) {
    // An idle partition gets no error from a deposed leader that is cut off.
    const auto source = co_await source_->leader(Freshness::cached);
    const auto destination = co_await destination_->leader(Freshness::cached);
    if (source != logs.source.leader || destination != logs.destination.leader)
      throw RetriableError("a leader changed");
    if (auto slice = reader.next()) {
      co_await copy_slice(std::move(*slice), logs);
    } else if (scheduler_.now() >= next_look) {
      co_await note_destination_end(logs.destination);
      next_look = scheduler_.next_tick(30s);
    } else {
      co_await scheduler_.wait(changed_, scheduler_.next_tick(kafka::idle_fetch_interval));
    }
  }
}

Async<> PartitionMerger::copy_slice(LogSlice slice, LogPair logs) {
  const auto epoch = slice.last_batch.empty()
                         ? logs.source.leader.epoch
                         : codec::load<codec::RecordBatchHeader>(slice.last_batch).partition_leader_epoch.value();
  if (has_compaction_gaps(slice))
    progress_.met_compaction_gap(
        "Compare the keys of both topics, and write tombstones for those that the source lacks");
  auto plan = batches_->plan(slice);
  std::vector<Write> waiting;
  for (;;) {
    co_await await_commits();
    std::size_t size = 0;
    for (const auto& write : waiting) size += write.batch.size();
    const auto length_max = writer_.run_length_max();
    while (waiting.size() < length_max && size < RunWriter::run_size_max) {
      auto write = co_await batches_->next(plan);
      if (!write) break;
      size += waiting.emplace_back(std::move(*write)).batch.size();
    }
    if (waiting.empty()) break;
    const auto candidates = std::span(waiting).first(std::min(waiting.size(), length_max));
    const auto length = co_await writer_.prepare(candidates, logs.destination.leader);
    co_await send(candidates.first(length), logs.destination.leader);
    waiting.erase(waiting.begin(), waiting.begin() + static_cast<std::ptrdiff_t>(length));
  }
  progress_.advanced(slice.to);
  epoch_ = epoch;
}

// Nothing is sent before the next owner would know where to look for it, or while there may be a next owner.
Async<> PartitionMerger::await_commits() {
  for (;;) {
    if (!is_open_at_group_ && writer_.may_send()) is_open_at_group_ = co_await is_open_at_group(route_, details_);
    if (is_open_at_group_ && writer_.may_send()) co_return;
    progress_.retrying("commits to the group at the source do not succeed");
    const auto pause = progress_.failing_for() < 2s ? 50ms : 500ms;
    co_await scheduler_.sleep_until(scheduler_.next_tick(pause));
  }
}

// Retries with the batch at hand, because a listener refuses a producer's first batch until it has stored its salt.
// After a second it gives up the fetched records, whose memory other partitions need.
Async<> PartitionMerger::send(std::span<const Write> run, kafka::Leader leader) {
  progress_.sending(run.front());
  const auto& last = run.back();
  for (Scheduler::Duration backoff = 10ms;; backoff *= 2) {
    try {
      details_.offset = co_await writer_.write(run, leader);
      for (const auto& write : run) note_stored(write);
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
      if (!error.is_retriable() || error.code() == Code::corrupt_message)
        throw BlockedError(fmt::format("the batch at offset {}: {}{}", last.from, error.what(), remedy_for(error)));
      if (error.code() != Code::not_enough_replicas || progress_.failing_for() > 1s) throw;
      progress_.retrying(error.what());
    }
    co_await scheduler_.sleep_until(scheduler_.next_tick(backoff));
  }
}

void PartitionMerger::note_stored(const Write& write) {
  progress_.written(write);
  epoch_ = write.source_epoch;
}

}  // namespace proxy
