#include "proxy/jobs/merge/instance/partition_merger.hpp"

#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"

namespace proxy {

using namespace std::chrono_literals;
using kafka::Code;
using kafka::Freshness;

PartitionMerger::PartitionMerger(MergeClusters& clusters, const TopicPartition& partition,
                                 const std::shared_ptr<const MergeSettings>& settings, FirstStart first)
    : state_(clusters, partition, settings),
      source_(std::make_unique<KafkaLog<>>(clusters.source, partition)),
      destination_(std::make_unique<KafkaLog<>>(clusters.destination, state_.route.to)),
      recovery_(state_, std::move(first)),
      task_(run()),
      watching_(watch_.run()),
      checkpoints_(checkpointer_.run()) {}

std::vector<Finding> PartitionMerger::findings() const {
  std::vector<Finding> findings;
  for (auto& dated : state_.findings.all(state_.progress, state_.details)) findings.push_back(std::move(dated.finding));
  if (auto held = watch_.finding()) findings.push_back(std::move(*held));
  return findings;
}

Async<bool> PartitionMerger::close() {
  const Finally cancel([this] { task_ = {}; });
  co_await state_.writer.close();
  task_ = {};
  watching_ = {};
  checkpoints_ = {};
  co_await checkpointer_.finish();
  // An owner that has sent nothing only passes on the uncertainty that it has found.
  const bool is_acknowledged = state_.writer.is_clean() || !state_.writer.has_sent();
  if (!is_acknowledged)
    log::warn(to_string(state_.link.name) +
              ": a batch was not acknowledged, so the partition's next owner has to look for it");
  co_return is_acknowledged;
}

Async<> PartitionMerger::run() {
  const bool is_paused = state_.clusters.is_paused(state_.route.from.topic);
  for (bool has_rested = false; state_.progress.status().state != PartitionStatus::State::stopped;) {
    try {
      if (state_.must_start_over()) state_.forget_position();
      const auto logs = co_await find_leaders();
      const auto tail = co_await recovery_.run(logs);
      if (is_paused) {
        co_await rest(logs.source, has_rested);
        has_rested = true;
      } else {
        co_await sender_.run(logs, tail);
      }
    } catch (const std::exception&) {
      handle(std::current_exception());
    }
    // The pause ends at a multiple of its length, so partitions that failed together retry together and share requests.
    const auto pause = state_.progress.status().is_stuck ? 3000ms : state_.progress.failing_for() < 3s ? 100ms : 1000ms;
    co_await state_.scheduler.sleep_until(state_.scheduler.next_tick(pause));
  }
}

// A paused partition only repeats its recovery, which measures the lag and notices what the source deletes.
Async<> PartitionMerger::rest(LogView source, bool has_rested) {
  auto& progress = state_.progress;
  progress.advanced(progress.status().position);
  if (!has_rested && progress.status().lag() > 0) {
    const auto waiting = co_await batch_from(source, progress.status().position);
    if (waiting) progress.saw_waiting_batch(waiting->header.max_timestamp);
  }
  co_await state_.scheduler.sleep_until(state_.scheduler.next_tick(5s));
}

void PartitionMerger::handle(const std::exception_ptr& error) {
  state_.findings.set_obstacle(merge_found::blocked);
  note_backlog();
  if (state_.progress.source_end_age() > 2 * kafka::idle_fetch_interval) state_.progress.lost_source_end();
  try {
    std::rethrow_exception(error);
  } catch (const kafka::Error& failed) {
    if (failed.is_retriable() || failed.code() == Code::offset_out_of_range)
      state_.progress.retrying(failed.what());
    else
      state_.progress.stuck(failed.what());
  } catch (const RetriableError& retriable) {
    state_.progress.retrying(retriable.what());
  } catch (const DivergedError&) {  // the recovery goes back to where the source was truncated
    state_.progress.retrying("the source's log was truncated");
  } catch (const FindingError& finding) {
    state_.findings.set_obstacle(finding.type());
    state_.progress.stuck(finding.what(), finding.type());
  } catch (const BlockedError& blocked) {
    state_.progress.stuck(blocked.what());
  } catch (const std::exception& fatal) {  // one partition must not end the others
    state_.progress.stopped(fatal.what());
  }
}

Async<LogPair> PartitionMerger::find_leaders() {
  state_.require_permission_to_write();
  const auto freshness = std::exchange(freshness_, Freshness::refreshed);
  const auto source = co_await source_->leader(freshness);
  if (source.topic_id != state_.link.settings->source_id) throw RetriableError("the source topic was recreated");
  const auto topic = co_await state_.clusters.destination.topic(state_.route.to.topic, freshness);
  if (topic.partitions() <= state_.route.to.partition && !state_.route.settings.shortage.empty())
    throw BlockedError(state_.route.settings.shortage);
  const auto destination = co_await destination_->leader(Freshness::cached);
  if (destination.topic_id != state_.link.settings->destination_id)
    throw RetriableError("the destination topic was recreated");
  co_return LogPair{{state_.scheduler, *source_, source, state_.link.settings->is_source_compacted, "source"},
                    {state_.scheduler, *destination_, destination, false, "destination"}};
}

}  // namespace proxy
