#include "proxy/jobs/mirror/cutover/drain.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/model/remedies.hpp"
#include "proxy/jobs/mirror/replication/recovery.hpp"
#include "proxy/jobs/mirror/sync/log_start_sync.hpp"
#include "proxy/jobs/mirror/verify/group_comparison.hpp"

namespace proxy::cutover {

using namespace std::chrono_literals;

Async<> require_settable(kafka::Client& destination, const GroupComparison& compared, config::Origin origin) {
  const auto listing = co_await destination.list_groups();
  for (const auto& difference : compared.differences) {
    const auto there = std::ranges::find(listing.groups, difference.group, &kafka::Group::id);
    if (difference.destination < difference.source && there != listing.groups.end() && !there->is_empty)
      throw RetriableError(
          "group " + difference.group +
          " has members at the destination, so its offsets cannot be set: " + text_of(remedies::stop_members, origin));
  }
}

void Drain::add(const assessment::TopicFacts& topic) {
  settings_[topic.topic.name] = std::make_shared<const TopicSettings>(
      topic_settings(topic.topic, topic.destination.record, topic.source.config, topic.destination.config));
}

Async<bool> Drain::add_partitions() {
  std::vector<Async<bool>> pending;
  pending.reserve(topics_.size());
  for (auto& topic : topics_) pending.push_back(add_partitions(topic));
  const auto results = co_await gather(std::move(pending));
  co_return std::ranges::contains(results, true);
}

Async<bool> Drain::add_partitions(SelectedTopic& topic) {
  const auto source = co_await clusters_.source.topic(topic.name, kafka::Freshness::refreshed);
  if (source.id != topic.id) throw FatalError("topic " + topic.name + " was recreated meanwhile");
  if (source.partitions() <= topic.destination_partitions) co_return false;
  co_await clusters_.destination.create_partitions(topic.destination_name, source.partitions(),
                                                   clusters_.records.guard(topic.destination_name));
  topic.partitions = topic.destination_partitions = source.partitions();
  co_return true;
}

Async<std::int64_t> Drain::inspect(const TopicPartition& partition) {
  const auto link = clusters_.link(partition, settings_.at(partition.topic));
  try {
    const auto end = co_await clusters_.source.retry([&link](kafka::Freshness) { return inspect_copy(link); });
    inspected_ends_[link.name] = end;
    co_return end;
  } catch (const DivergedError& error) {
    throw FatalError(to_string(link.name) + " is not a copy: " + error.what() + ". " +
                     text_of(remedies::resolve_divergence, clusters_.config.origin));
  }
}

Async<Drain::Offsets> Drain::copy_ends() {
  std::vector<Async<std::int64_t>> pending;
  for (const auto& partition : partitions_of(topics_))
    pending.push_back(
        clusters_.destination.offset(clusters_.at_destination(partition), kafka::OffsetSpec::high_watermark));
  return gather(std::move(pending));
}

Async<> Drain::catch_up() {
  const auto partitions = partitions_of(topics_);
  std::vector<Async<std::int64_t>> pending;
  pending.reserve(partitions.size());
  for (const auto& partition : partitions)
    pending.push_back(clusters_.source.offset(partition, kafka::OffsetSpec::last_stable));
  const auto targets = co_await gather(std::move(pending));
  co_await await_ends(targets);
}

Async<> Drain::await_ends(const Offsets& targets) {
  const auto partitions = partitions_of(topics_);
  for (const auto deadline = clusters_.scheduler.now() + 2s;;) {
    const auto ends = co_await copy_ends();
    const auto i =
        static_cast<std::size_t>(std::ranges::mismatch(ends, targets, std::greater_equal()).in1 - ends.begin());
    if (i == ends.size()) co_return;
    if (clusters_.scheduler.now() > deadline) {
      co_await stand_in_.start_if_needed(topics_);
      throw RetriableError(fmt::format("{} is {} offsets behind", to_string(partitions[i]), targets[i] - ends[i]));
    }
    co_await clusters_.scheduler.sleep(20ms);
  }
}

Async<> Drain::inspect_copies() {
  const auto partitions = partitions_of(topics_);
  const auto copied = co_await copy_ends();
  std::vector<Async<std::int64_t>> pending;
  for (std::size_t i = 0; i < partitions.size(); ++i)
    if (copied[i] != inspected_ends_[partitions[i]]) pending.push_back(inspect(partitions[i]));
  co_await gather(std::move(pending));
}

Async<> Drain::require_level(const Offsets& ends) {
  const auto partitions = partitions_of(topics_);
  const auto copied = co_await copy_ends();
  std::vector<Async<std::int64_t>> pending;
  for (std::size_t i = 0; i < partitions.size(); ++i)
    if (copied[i] >= ends[i] && copied[i] != inspected_ends_[partitions[i]]) pending.push_back(inspect(partitions[i]));
  co_await gather(std::move(pending));
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (copied[i] == ends[i] && inspected_ends_[partitions[i]] == ends[i]) continue;
    co_await stand_in_.start_if_needed(topics_);
    throw RetriableError(
        fmt::format("{} ends at offset {}, and its copy at {}", to_string(partitions[i]), ends[i], copied[i]));
  }
}

std::set<std::string> Drain::names() const {
  std::set<std::string> all;
  for (const auto& topic : topics_) all.insert(topic.name);
  return all;
}

Async<CopiedPartitions> Drain::positions() {
  const auto ends = co_await copy_ends();
  co_return positions_at(ends);
}

CopiedPartitions Drain::positions_at(const Offsets& ends) const {
  const auto partitions = partitions_of(topics_);
  CopiedPartitions copied;
  for (std::size_t i = 0; i < partitions.size(); ++i)
    copied[partitions[i]] = {ends[i], settings_.at(partitions[i].topic)};
  return copied;
}

Async<> Drain::sync_log_starts() {
  const auto copied = co_await positions();
  LogStartSync task(clusters_, barrier_, groups_);
  co_await task.sync_now(copied);
  require_none(task.problem());  // first, so that a deletion that has failed still counts as waiting
  has_waiting_deletions_ = task.is_waiting();
}

void Drain::end_holds(Applications applications) {
  if (applications == Applications::held) awaited_.leave_out_moving();
  if (clusters_.holds_offsets()) barrier_.set_limit(1s);
  groups_.wait_for_barrier(10s);
}

Async<> Drain::close_gaps() {
  co_await barrier_.store().refresh();
  if (!barrier_.gaps().empty()) co_await barrier_.review({}, 0s);
}

Async<> Drain::sync_groups() {
  auto copied = co_await positions();
  co_await groups_.sync_now(std::move(copied));
  awaited_.require_all_awaited();
  require_none(groups_.problem());
  require_no_own_commits();
}

// A switch has refusals of its own for such groups.
void Drain::require_no_own_commits() {
  if (clusters_.config.is_of_switch()) return;
  for (const auto& [group, action] : groups_.left_groups()) {
    const bool is_ahead = action == OffsetAction::leave_ahead;
    const auto& kind = is_ahead ? assessment::kinds::group_ahead : assessment::kinds::group_behind;
    if (!clusters_.accepts(kind, group))
      throw FatalError(
          with_offer(fmt::format("group {} has committed at the destination, so it would {} there. Delete it there",
                                 log::printable(group), is_ahead ? "skip records" : "read records again"),
                     "To let it keep its offsets", accept_text(kind, {group}, AcceptPlace::option)));
  }
}

// A transaction's marker can reach the topics before it reaches the group's coordinator.
Async<> Drain::require_no_pending_offsets(const kafka::Group& group) {
  if (group.type == kafka::GroupType::share || !matches(clusters_.config.groups, group.id)) co_return;
  const auto topics = co_await clusters_.source.topics_with_pending_offsets(group);
  for (const auto& topic : topics)
    if (settings_.contains(topic)) throw RetriableError("group " + group.id + " has offsets in an open transaction");
}

Async<> Drain::require_no_pending_offsets() {
  const auto listing = co_await clusters_.source.list_groups();
  if (!listing.errors.empty()) throw kafka::Error(listing.errors.front());
  co_await for_each(listing.groups, [this](const kafka::Group& group) { return require_no_pending_offsets(group); });
}

Async<> Drain::sync_held_groups(const Offsets& ends) {
  co_await require_no_pending_offsets();
  co_await groups_.sync_changes(positions_at(ends));
  require_none(groups_.problem());
  const auto differs = [](const GroupStatus& group) { return group.differs_since != 0; };
  const auto began_late = [](const auto& entry) { return !entry.second->retention.start_offsets.empty(); };
  if (std::ranges::any_of(groups_.statuses(), differs) || std::ranges::any_of(settings_, began_late))
    co_await sync_final_groups(Applications::held);
}

Async<> Drain::sync_final_groups(Applications applications) {
  co_await require_no_pending_offsets();
  auto surveying = find_active_groups(clusters_.source, names(), clusters_.group);
  co_await sync_groups();
  if (groups_.is_held()) throw RetriableError("group offsets still wait for the records from before their commits");
  if (has_waiting_deletions_) co_await sync_log_starts();
  for (const auto& [key, entry] : barrier_.store().entries())
    for (const auto& [name, gap] : entry.gaps)
      if (gap == Gap::overtaken && !settings_.contains(name) && awaited_.is_listed(name))
        report_.warn(assessment::kinds::overtaken, {name},
                     "the final group offsets have overtaken its records, so a failover could skip input",
                     "The standby is Ready again when the mirror has copied them");
  const auto topics = names();
  StartOffsets starts;
  for (const auto& [name, settings] : settings_) starts[name] = late_start_of(*settings);
  const auto compared =
      co_await compare_groups(clusters_.config, clusters_.source, clusters_.destination, topics, 0s, starts);
  const auto active = co_await surveying;
  if (!compared.before_start.empty())
    throw FatalError(fmt::format("group {} has gone back to before the late start of {}: let it catch up, or reset it",
                                 compared.before_start.front().group,
                                 to_string(compared.before_start.front().partition)));
  report_.active_groups = active.all();
  co_await require_settable(clusters_.destination, compared, clusters_.config.origin);
  const auto left = groups_.left_groups();
  for (const auto& difference : compared.differences) {
    const auto& id = difference.group;
    if (difference.destination > difference.source) {
      const auto start = co_await clusters_.destination.offset(difference.partition, kafka::OffsetSpec::log_start);
      if (difference.destination <= start) continue;  // no record is skipped
      if (applications == Applications::held)
        throw FatalError("group " + id + " has committed further at the destination, so its consumers would skip " +
                         "records of " + to_string(difference.partition) + ": delete the group there");
      report_.warn(found::group_ahead, {id}, "has committed further at the destination, and keeps those offsets");
      continue;
    }
    if (difference.destination >= inspected_ends_[difference.partition]) continue;
    if (applications == Applications::running && left.contains(id)) continue;  // that is accepted
    // A group that runs may have committed again since the sync.
    if (applications == Applications::held || !std::ranges::contains(report_.active_groups, id))
      throw RetriableError(
          fmt::format("group {} is behind at the destination on {}", id, to_string(difference.partition)));
  }
}

Async<> Drain::presync_groups() {
  co_await sync_groups();
  const auto compared = co_await compare_groups(clusters_.config, clusters_.source, clusters_.destination, names());
  co_await require_settable(clusters_.destination, compared, clusters_.config.origin);
}

}  // namespace proxy::cutover
