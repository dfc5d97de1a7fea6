#include "tests/switching/group_ledger.hpp"

#include <fmt/format.h>

namespace switch_simulation {

bool has_records(const memory::Cluster& cluster, const proxy::kafka::TopicPartition& partition, std::int64_t from,
                 std::int64_t to) {
  const auto is_between = [&](const memory::Stored& record) { return record.offset >= from && record.offset < to; };
  return from < to && std::ranges::any_of(cluster.read(partition), is_between);
}

int GroupLedger::assign(std::int32_t partition) {
  if (++entries_[partition].owners > 1) disturb(fmt::format("partition {} has two owners", partition));
  return ++entries_[partition].last_owner;
}

void GroupLedger::resume(const memory::Cluster& cluster, std::int32_t partition, std::int64_t position, bool is_reset) {
  auto& entry = entries_[partition];
  const auto reached = entry.position.value_or(position);
  if (!std::exchange(entry.is_orphaned, false) && has_records(cluster, {topic, partition}, position, reached))
    disturb(fmt::format("partition {} is read again from {} to {}", partition, position, reached));
  if (has_records(cluster, {topic, partition}, reached, position)) {
    // Any rebalance within a cluster does that to a group without a commit, and so does a cancelled switch.
    if (is_reset && entry.cluster == &cluster) {
      ++oracle_.counts["skips of groups without a commit"];
      excuse();
    } else {
      oracle_.report_unless_failed_over(
          fmt::format("group {} has skipped offset {} of partition {}", group, reached, partition));
    }
  }
  advance(cluster, partition, position);
}

void GroupLedger::advance(const memory::Cluster& cluster, std::int32_t partition, std::int64_t position) {
  entries_[partition].position = position;
  entries_[partition].cluster = &cluster;
}

void GroupLedger::check_commits(const memory::Cluster& cluster) const {
  if (!has_owners()) return;
  for (proxy::kafka::TopicPartition partition{topic, 0}; partition.partition < partitions; ++partition.partition) {
    const auto start = cluster.log_start(partition);
    if (cluster.committed(group, partition) < start &&
        has_records(cluster, partition, start, cluster.log_end(partition)))
      oracle_.report_unless_failed_over(
          fmt::format("group {} has no offset within the log of partition {}", group, partition.partition));
  }
}

void GroupLedger::disturb(const std::string& what) {
  const auto text = fmt::format("in group {}, {}", group, what);
  world_.note(text);
  if (disturbance_.empty() && !oracle_.has_failed_over) disturbance_ = text;
}

void GroupLedger::judge() {
  if (!disturbance_.empty() && is_excused_) ++oracle_.counts["groups disturbed with an excuse"];
  if (!disturbance_.empty() && !is_excused_) oracle_.report(disturbance_);
  disturbance_.clear();
  is_excused_ = false;
}

bool GroupLedger::has_owners() const {
  return std::ranges::count_if(entries_, [](const auto& entry) { return entry.second.owners == 1; }) == partitions;
}

}  // namespace switch_simulation
