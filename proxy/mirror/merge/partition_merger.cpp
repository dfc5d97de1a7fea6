#include "proxy/mirror/merge/partition_merger.hpp"

#include <fmt/format.h>

#include "codec/frame.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/mirror/lifecycle/clusters.hpp"
#include "proxy/mirror/merge/merge_plan.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/mirror/replication/source_reader.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Code;
using kafka::Freshness;
using kafka::OffsetSpec;

bool is_too_large(const kafka::Error& error) {
  return error.code() == Code::message_too_large || error.code() == Code::record_list_too_large;
}

// Other errors can follow the append, as a timeout or a lost leadership does.
bool precedes_append(const kafka::Error& error) {
  return !error.is_retriable() || error.code() == Code::not_enough_replicas || error.code() == Code::corrupt_message;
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
                                 std::shared_ptr<const TopicSettings> settings)
    : clusters_(clusters),
      scheduler_(clusters.scheduler),
      target_{clusters.destination_of(partition.topic), partition.partition},
      link_{clusters.context(), partition, std::move(settings), nullptr, nullptr},
      source_(std::make_unique<KafkaLog<>>(clusters.source, partition)),
      destination_(std::make_unique<KafkaLog<>>(clusters.destination, target_)),
      progress_(link_),
      task_(run()) {}

PartitionStatus PartitionMerger::status() const {
  auto status = progress_.status();
  status.copy = topic_pair_id(*link_.settings);
  status.leader_epoch = epoch_;
  if (progress_.failing_for() == 0s) status.waiting_for = is_in_flight_ ? Bottleneck::destination : Bottleneck::link;
  return status;
}

// The task notes an acknowledgement in the same turn in which the request ends.
Async<bool> PartitionMerger::close() {
  is_closing_ = true;
  const Finally cancel([this] { task_ = {}; });
  for (const auto deadline = scheduler_.now() + 7s; is_in_flight_ && scheduler_.now() < deadline;)
    co_await scheduler_.wait(changed_, deadline);
  if (may_be_stored_)
    log::warn(
        to_string(link_.name) + ": a batch was not acknowledged, so the partition's next owner may store it twice",
        {{"mirror", link_.context.mirror}});
  co_return !may_be_stored_;
}

Async<> PartitionMerger::run() {
  while (progress_.status().state != PartitionStatus::State::stopped) {
    try {
      const auto logs = co_await find_leaders();
      const auto tail = co_await find_position(logs.source);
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

Async<kafka::Leader> PartitionMerger::destination_leader(Freshness freshness) {
  const auto leader = co_await destination_->leader(freshness);
  if (leader.topic_id != link_.settings->destination_id) throw RetriableError("the destination topic was recreated");
  co_return leader;
}

Async<LogPair> PartitionMerger::find_leaders() {
  const auto freshness = std::exchange(freshness_, Freshness::refreshed);
  const auto source = co_await source_->leader(freshness);
  if (source.topic_id != link_.settings->source_id) throw RetriableError("the source topic was recreated");
  const auto topic = co_await clusters_.destination.topic(target_.topic, freshness);
  if (topic.partitions() <= target_.partition)
    throw BlockedError(too_few_partitions(clusters_.destination, target_.topic, topic.partitions(),
                                          clusters_.source.metadata().topics.at(link_.name.topic).partitions()));
  const auto destination = co_await destination_leader(Freshness::cached);
  co_return LogPair{{scheduler_, *source_, source, link_.settings->is_source_compacted, "source"},
                    {scheduler_, *destination_, destination, false, "destination"}};
}

Async<Tail> PartitionMerger::find_position(LogView source) {
  std::optional<std::int64_t> position = progress_.status().position;
  if (position < 0) {
    const kafka::Group group{clusters_.group};
    const auto commits = co_await clusters_.source.group_offsets(group);
    position = resume_offset(*commits, link_.name, *link_.settings);
    if (position) epoch_ = commits->at(link_.name).leader_epoch;
    if (!position && commits->contains(link_.name))
      progress_.warn(
          "the group's commit is for another or a recreated topic, so the partition is copied from its start",
          commits->at(link_.name).offset);
  }
  auto starting = source.log.list_offset(source.leader, OffsetSpec::log_start);
  auto settling = source.log.list_offset(source.leader, OffsetSpec::last_stable);
  const auto end = co_await source.log.list_offset(source.leader, OffsetSpec::high_watermark);
  Tail tail;
  tail.source_start = co_await starting;
  tail.source_stable_offset = co_await settling;
  if (progress_.status().position < 0) progress_.recovered(position.value_or(tail.source_start), tail);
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
  // With nothing to copy, no write and no early Fetch response would show that the partition has started.
  if (progress_.status().state == PartitionStatus::State::starting) progress_.advanced(progress_.status().position);
  co_return tail;
}

// Ends only by an exception.
Async<> PartitionMerger::copy(LogPair logs, Tail tail) {
  SourceReader reader(logs, progress_.status().position, tail, changed_,
                      [this](const kafka::Fetched& response) { progress_.fetched(response); });
  for (;;) {
    // An idle partition gets no error from a deposed leader that is cut off.
    const auto leader = co_await source_->leader(Freshness::cached);
    if (leader != logs.source.leader) throw RetriableError("the source's leader changed");
    if (auto slice = reader.next())
      co_await copy_slice(std::move(*slice), leader.epoch);
    else
      co_await scheduler_.wait(changed_, scheduler_.next_tick(kafka::idle_fetch_interval));
  }
}

// `epoch` is the leader's.
Async<> PartitionMerger::copy_slice(LogSlice slice, std::int32_t epoch) {
  if (!slice.last_batch.empty()) epoch = codec::load<codec::RecordBatchHeader>(slice.last_batch).partition_leader_epoch;
  MergePlan plan(slice, batch_size_max_);
  for (auto write = plan.next(); write; write = plan.next()) {
    progress_.sending(*write);
    co_await send(*write);
  }
  progress_.advanced(slice.to);
  epoch_ = epoch;
}

// Retries with the batch at hand, because the proxy refuses a producer's first batch until it has stored its salt.
// After a second it gives up the fetched records, whose memory other partitions need.
Async<> PartitionMerger::send(const Write& write) {
  auto freshness = Freshness::cached;
  for (Scheduler::Duration backoff = 10ms;; backoff *= 2) {
    try {
      co_await produce(write, freshness);
      co_return;
    } catch (const kafka::Error& error) {
      if (is_too_large(error) && codec::load<codec::RecordBatchHeader>(write.batch).record_count > 1) {
        batch_size_max_ = write.batch.size() / 2;
        progress_.warn(
            "batches are split, because the destination topic's max.message.bytes is lower than the source's",
            write.to - write.from);
        throw RetriableError(error.what());
      }
      if (!error.is_retriable() || error.code() == Code::corrupt_message)
        throw BlockedError(fmt::format("the batch at offset {}: {}{}", write.from, error.what(), remedy_for(error)));
      if (progress_.failing_for() > 1s) throw;
      progress_.retrying(error.what());
      freshness = error.code() == Code::not_enough_replicas ? Freshness::cached : Freshness::refreshed;
    }
    co_await scheduler_.sleep_until(scheduler_.next_tick(backoff));
  }
}

Async<> PartitionMerger::produce(const Write& write, Freshness freshness) {
  const auto leader = co_await destination_leader(freshness);
  const auto may_send = [this] { return !is_closing_ && link_.context.lease().has_value(); };
  while (!may_send()) {
    progress_.retrying("commits to the group at the source do not succeed");
    co_await scheduler_.sleep_until(scheduler_.next_tick(20ms));
  }
  const kafka::SendGuard guard = [&] {
    const bool sends = may_send();
    may_be_stored_ = may_be_stored_ || sends;
    return sends;
  };
  const bool was_in_doubt = may_be_stored_;
  is_in_flight_ = true;
  const Finally notify([this] {
    is_in_flight_ = false;
    changed_.notify();
  });
  try {
    co_await clusters_.destination.produce(target_, leader, write.batch, guard);
  } catch (const kafka::Error& error) {
    if (precedes_append(error)) may_be_stored_ = was_in_doubt;
    throw;
  }
  may_be_stored_ = false;
  progress_.written(write);
  epoch_ = write.source_epoch;
}

}  // namespace proxy
