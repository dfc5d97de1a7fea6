#include "proxy/jobs/mirror/sync/backfill_end.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using State = TopicRecord::State;

// A running mirror restores a backfilled copy's replicas within this time. After it, BackfillWatch does so itself.
constexpr auto replicating_patience = 30s;
constexpr auto replicating_max = 30min;

// False: the copy was deleted, and perhaps created again.
Async<bool> is_record_current(kafka::Client& destination, std::string copy, mapping::TopicId id) {
  try {
    const auto topic = co_await destination.topic(copy, kafka::Freshness::refreshed);
    co_return topic.id == id;
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
    co_return false;
  }
}

}  // namespace

void warn_of_early_end(const std::string& topic, std::string_view reason) {
  log::warn(fmt::format("topic {}: the backfill ends early, because {}", topic, reason));
}

// Waits for `backfill_request_age_max` before it adds the followers, because two kinds of request of other instances
// may still be in flight. A reassignment would remove the followers again. And once min.insync.replicas is above 1, the
// broker would refuse the markers of a backfill's write but take its records.
Async<> end_backfill(kafka::Client& destination, TopicRecords& records, std::string copy, std::string reason) {
  auto& scheduler = destination.scheduler();
  for (std::optional<Scheduler::Time> safe_at;; co_await scheduler.sleep(1s)) {
    co_await records.refresh();
    const auto record = records.find(copy);
    if (!record || !is_backfill(record->state)) co_return;
    if (!co_await is_record_current(destination, copy, record->destination_topic_id)) co_return;
    auto next = State::replicating;
    if (record->state == State::backfilling) {
      warn_of_early_end(record->source_topic, reason);
    } else {
      if (!safe_at) safe_at = scheduler.now() + backfill_request_age_max;
      if (scheduler.now() < *safe_at) continue;
      const auto replicas = record->replicas.value_or(TopicRecord::Replicas());
      const auto missing = co_await restore_replicas(destination, copy, replicas, records.guard(copy));
      if (!missing.empty()) continue;
      next = State::mirroring;
    }
    const auto stored = co_await records.replace(copy, record, in_state(*record, next));
    if (stored == TopicRecords::Stored::refused)
      throw RetriableError("its topic record is refused: " + records.refusal());
    if (stored == TopicRecords::Stored::yes && next == State::mirroring)
      log::info("backfill", {{"topic", record->source_topic}, {"phase", "done"}});
  }
}

Async<> BackfillWatch::run() {
  for (auto pause = 10s;;) {
    co_await destination_.scheduler().sleep(pause);
    try {
      const bool is_readable = co_await records_.refresh();
      pause = is_readable ? 10s : 300s;  // brokers log each denied request
      co_await look();
    } catch (const std::runtime_error& error) {
      log::debug(std::string("cannot look for backfills: ") + error.what());
    }
  }
}

Async<> BackfillWatch::look() {
  std::map<std::string, TopicRecord> backfills;
  for (const auto& [copy, record] : records_.all())
    if (record && is_backfill(record->state)) backfills.emplace(copy, *record);
  std::erase_if(watched_, [&](const auto& entry) { return !backfills.contains(entry.first); });
  std::erase_if(stuck_, [&](const std::string& copy) { return !backfills.contains(copy); });
  std::vector<Async<>> watching;
  watching.reserve(backfills.size());
  for (const auto& [copy, record] : backfills) watching.push_back(watch(copy, record));
  for (auto& one : watching) co_await one;
  ends_.sweep();
}

Async<> BackfillWatch::watch(std::string copy, TopicRecord record) {
  const auto now = destination_.scheduler().now();
  kafka::TopicMetadata topic;
  std::int64_t copied = 0;
  try {
    topic = co_await destination_.topic(copy, kafka::Freshness::refreshed);
    for (TopicPartition partition{copy, 0}; partition.partition < topic.partitions(); ++partition.partition)
      if (const auto leader = topic.leaders[static_cast<std::size_t>(partition.partition)]; leader.node >= 0) {
        const auto end = co_await destination_.list_offset(partition, leader, kafka::OffsetSpec::high_watermark);
        copied += end;
      }
  } catch (const kafka::Error& error) {
    log::debug(error.what(), {{"topic", copy}});
    // Without metadata nothing is known of the copy, so it stays stuck if it was.
    if (topic.partitions() == 0 && error.code() != kafka::Code::unknown_topic_or_partition) co_return;
  }
  if (topic.id != record.destination_topic_id) {
    stuck_.erase(copy);
    co_return;
  }
  auto& seen = watched_.try_emplace(copy, Watched{record.state, now}).first->second;
  const bool is_writing = record.state == State::backfilling;
  if (std::exchange(seen.state, record.state) != record.state || (is_writing && copied > seen.copied))
    seen.advanced_at = now;
  seen.copied = std::max(seen.copied, copied);

  const auto waited = now - seen.advanced_at;
  const auto name = "the backfill of " + copy;
  const bool lacks_leader = std::ranges::any_of(topic.leaders, [](const auto& leader) { return leader.node < 0; });
  if (!is_writing &&
      (waited > replicating_max || (waited > backfill_stall_max && (lacks_leader || ends_.has_failed(name))))) {
    if (stuck_.insert(copy).second)
      log::warn(fmt::format("topic {}: its backfill cannot end, because its replicas do not get in sync. {}", copy,
                            lacks_leader ? lost_replica_remedy : "Check its brokers, and their replication throttles"));
  }
  if (waited > (is_writing ? Scheduler::Duration(backfill_stall_max) : replicating_patience))
    ends_.start(name, [&] { return end_backfill(destination_, records_, copy, "it does not advance"); });
}

}  // namespace proxy
