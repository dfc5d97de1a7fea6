#include "proxy/jobs/mirror/instance/reporter.hpp"

namespace proxy {

using namespace std::chrono_literals;

Reporter::Reporter(MirrorClusters& clusters, const Assignment& assignment, const GroupSync& groups,
                   const GapStore& stored)
    : clusters_(clusters),
      assignment_(assignment),
      groups_(groups),
      stored_(stored),
      topic_(report_topic(clusters.destination)),
      observed_at_(clusters.scheduler.timestamp()),
      report_task_(run()) {}

void Reporter::note_rebalance() {
  rebalanced_at_ = clusters_.scheduler.now();
}

// Many partitions are reported less often, which bounds the cost.
Async<> Reporter::run() {
  auto& scheduler = clusters_.scheduler;
  for (auto renewed_at = scheduler.now();;) {
    const auto count = std::ssize(partition_reports_);
    const auto interval = std::clamp<Scheduler::Duration>(count * 3ms, 2s, 5s);
    co_await scheduler.sleep(interval);
    const bool renews = scheduler.now() >= renewed_at + std::clamp<Scheduler::Duration>(count * 50ms, 20s, 60s);
    if (renews) renewed_at = scheduler.now();
    observe_partitions(renews);
    co_await store();
  }
}

void Reporter::observe_partitions(bool renews) {
  const auto previous = std::exchange(observed_at_, clusters_.scheduler.timestamp());
  const auto rereads =
      groups_.is_held() ? groups_.rereads(assignment_.copied()) : std::map<TopicPartition, std::int64_t>();
  const auto missing = groups_.missing_groups(), held = groups_.held_groups();
  const bool is_throttled = clusters_.source.cluster().fetch_pressure() == kafka::FetchPressure::quota;
  inherited_groups_.clear();
  auto next = partition_reports_.begin();
  assignment_.for_each([&](const TopicPartition& partition, const PartitionStatus& status) {
    if (next == partition_reports_.end() || next->first != partition) {
      const auto found = partition_reports_.try_emplace(partition, Report{.is_stored = true}).first;
      if (next != partition_reports_.end() && next->first < partition) partition_reports_.erase(next, found);
      next = found;
    }
    auto& report = (next++)->second;
    if (status.source_end < 0 && status.state != PartitionStatus::State::stopped) return;
    auto known = report.known;
    if (status.has_diverged())
      known.source_end = -1;
    else if (status.source_end >= 0)
      known.source_end = std::max(status.source_end, status.position);
    known.reached_timestamp = status.reached_timestamp;
    known.problem = status.reason;
    known.remedy = status.remedy;
    known.holes = status.holes;
    const auto reread = rereads.empty() ? rereads.end() : rereads.find(clusters_.at_destination(partition));
    known.reread = reread == rereads.end() ? 0 : reread->second;
    const auto groups = missing.empty() ? missing.end() : missing.find(clusters_.at_destination(partition));
    known.missing_groups = groups == missing.end() ? std::set<std::string>() : groups->second;
    // The last owner's groups count until this instance has had the time to look at them.
    if (clusters_.holds_offsets() && clusters_.scheduler.now() < rebalanced_at_ + 20s) {
      const auto copy = clusters_.at_destination(partition);
      const auto last = stored_.report_of(copy, status.copy).value_or(LastKnown());
      for (const auto& group : last.missing_groups)
        if (!groups_.has_synced(group, copy)) known.missing_groups.insert(group);
    }
    for (const auto& group : stored_.inherited_groups(partition)) {
      if (groups_.has_synced(group, clusters_.at_destination(partition))) continue;
      known.missing_groups.insert(group);
      inherited_groups_.insert(group);
    }
    const auto waiting = held.empty() ? held.end() : held.find(clusters_.at_destination(partition));
    known.held_groups = waiting == held.end() ? std::set<std::string>() : waiting->second;
    observe_transaction(partition, status, known);
    known.is_stuck = status.is_stuck;
    known.is_throttled = is_throttled && status.lag() != 0;
    known.is_stopped = status.state == PartitionStatus::State::stopped;
    // An end offset stays in the status while a request to the source hangs, so only evidence advances the time.
    const bool has_moved = known.source_end != report.known.source_end || status.copy != report.copy;
    if (has_moved) known.timestamp = previous;
    const bool is_idle = status.lag() == 0;
    if (is_idle) known.timestamp = std::max(known.timestamp, status.reached_timestamp);
    const bool has_news = known.problem != report.known.problem || known.holes != report.known.holes ||
                          known.is_stopped != report.known.is_stopped || known.reread != report.known.reread ||
                          known.is_stuck != report.known.is_stuck || known.held_groups != report.known.held_groups ||
                          known.missing_groups != report.known.missing_groups;
    if (has_moved || has_news || ((renews || !is_idle) && known != report.known))
      report = {status.copy, std::move(known)};
  });
  partition_reports_.erase(next, partition_reports_.end());
}

// A transaction keeps the age that an earlier owner of the partition has reported.
void Reporter::observe_transaction(const TopicPartition& partition, const PartitionStatus& status,
                                   LastKnown& known) const {
  const bool waits = status.position >= status.source_stable && status.source_stable < status.source_end;
  const auto offset = waits ? status.source_stable : -1;
  if (offset >= 0 && offset == known.awaited_offset && known.stable_at > 0) return;
  known.awaited_offset = offset;
  known.stable_at = status.has_open_transaction ? status.stable_at : 0;
  const auto last = offset < 0 ? std::nullopt : stored_.report_of(clusters_.at_destination(partition), status.copy);
  if (last && last->awaited_offset == offset && last->stable_at > 0) known.stable_at = last->stable_at;
}

void Reporter::date_transactions(MirrorStatus& status) const {
  for (const auto& [partition, report] : partition_reports_) {
    if (report.known.awaited_offset < 0 || report.known.stable_at == 0) continue;
    const auto found = status.partitions.find(partition);
    if (found != status.partitions.end() && found->second.source_stable == report.known.awaited_offset)
      found->second.stable_at = report.known.stable_at;
  }
}

Async<> Reporter::store() {
  if (clusters_.scheduler.now() < refused_until_) co_return;
  Async<bool> pending;  // one flush takes all of them
  for (const auto& [partition, report] : partition_reports_)
    if (!report.is_stored)
      pending =
          topic_.put(report_key(clusters_.at_destination(partition)), partition_report(report.copy, report.known));
  if (pending.is_done()) co_return;
  try {
    const bool is_stored = co_await pending;
    if (!is_stored) {
      refused_until_ = clusters_.scheduler.now() + 1min;  // brokers log each denied request
      co_return;
    }
    for (auto& entry : partition_reports_) entry.second.is_stored = true;
  } catch (const std::runtime_error& error) {
    log_.write(log::Level::warn, std::string("cannot store the progress report: ") + error.what(), {});
  }
}

Async<> Reporter::close() {
  report_task_ = {};
  observe_partitions(true);
  if (!co_await finishes_within(clusters_.scheduler, 5s, store()))
    clusters_.warn("cannot store the last progress report: the destination does not respond");
}

}  // namespace proxy
