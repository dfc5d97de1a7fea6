#include "proxy/merge/positions.hpp"

#include <fmt/format.h>

#include "config/patterns.hpp"

namespace proxy {
namespace {

using Commits = std::shared_ptr<const kafka::GroupOffsets>;

// The principal cannot have used a group that it may not describe.
Async<Commits> commits_of(const MergeRoute& route, std::string name) {
  const kafka::Group group{std::move(name)};
  try {
    co_return co_await route.clusters.source.group_offsets(group);
  } catch (const kafka::Error& error) {
    if (!error.is_authorization_failure() || group.id == route.clusters.group) throw;
    co_return std::make_shared<const kafka::GroupOffsets>();
  }
}

Async<bool> has_subscriber(const MergeRoute& route, std::string group) {
  std::vector<kafka::GroupMember> members;
  try {
    members = co_await route.clusters.source.members(group);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  co_return std::ranges::any_of(
      members, [&](const auto& member) { return !member.topics || member.topics->contains(route.from.topic); });
}

}  // namespace

Async<std::optional<MergeCommit>> read_commit(const MergeRoute& route) {
  const auto& clusters = route.clusters;
  if (!clusters.config.group.empty() || route.from.topic != route.to.topic) {
    const auto commits = co_await commits_of(route, clusters.group);
    co_return find_commit(*commits, route.from);
  }
  const auto by_name = clusters.default_group("");
  const auto other_group = clusters.group == by_name ? clusters.default_group(route.to.topic) : by_name;
  // Before the commits, which then are the last ones of a merge that has ended.
  const auto has_members = co_await has_subscriber(route, other_group);
  auto pending = commits_of(route, clusters.group);
  const auto others = co_await commits_of(route, other_group);
  const auto commits = co_await pending;
  const auto own = find_commit(*commits, route.from), other = find_commit(*others, route.from);
  // The merge that is ahead keeps running, and the other one commits nothing while it waits.
  const bool is_ahead = own && (!other || own->position > other->position);
  if (has_members && !is_ahead)
    throw RetriableError(fmt::format("another merge copies it in the group {}: stop one of the two", other_group));
  co_return other&& supersedes(*other, own, route.settings) ? other : own;
}

Async<std::int32_t> first_partition_count(const MergeRoute& route, std::int32_t listed) {
  const auto commits = co_await commits_of(route, route.clusters.group);
  const auto first = find_commit(*commits, {route.from.topic, 0});
  const bool is_known = first && first->details && first->is_for(route.settings);
  co_return is_known ? first->details->first_partitions : listed;
}

Async<std::int64_t> start_offset(const MergeRoute& route, LogView source, config::Start start) {
  using Kind = config::Start::Kind;
  const auto spec = start.kind == Kind::earliest ? kafka::OffsetSpec::log_start : kafka::OffsetSpec::last_stable;
  const auto bound = co_await source.log.list_offset(source.leader, spec);
  if (start.kind != Kind::time) co_return bound;
  const auto offset = co_await route.clusters.source.offset_at(route.from, source.leader, start.timestamp);
  co_return offset < 0 ? bound : offset;
}

Async<std::optional<TopicPartition>> find_unshifted_peer(const MergeRoute& route) {
  const auto is_peer = [&](const kafka::GroupOffsets& commits, const TopicPartition& partition) {
    if (partition == route.from || partition.partition != route.to.partition) return false;
    const auto commit = find_commit(commits, partition);
    return commit && !(commit->details && commit->details->is_shifted);
  };
  const auto renamed = co_await commits_of(route, route.clusters.default_group(route.to.topic));
  for (const auto& entry : *renamed)
    if (is_peer(*renamed, entry.first)) co_return entry.first;
  if (route.from == route.to) co_return std::nullopt;
  const auto by_name = co_await commits_of(route, route.clusters.default_group(""));
  co_return is_peer(*by_name, route.to) ? std::optional(route.to) : std::nullopt;
}

Async<bool> needs_shift(const MergeRoute& route) {
  if (route.from == route.to) co_return false;
  const auto& config = route.clusters.config;
  const auto& topics = route.clusters.source.metadata().topics;
  const auto namesake = topics.find(route.to.topic);
  const bool is_alone = config.topics.size() == 1 && config::as_topic_name(config.topics[0]) == route.from.topic &&
                        route.from.partition == route.to.partition &&
                        (namesake == topics.end() || namesake->second.partitions() == 0);
  // Other merges find only those in the default groups.
  if (!is_alone || !config.group.empty()) co_return true;
  const auto peer = co_await find_unshifted_peer(route);
  co_return peer.has_value();
}

Async<bool> has_opposite_merge(const MergeRoute& route) {
  const auto& clusters = route.clusters;
  const std::array names{std::string(), route.from.topic};
  for (const auto& into : names) {
    const kafka::Group group{merge_group(clusters.source.metadata().cluster_id, into)};
    try {
      const auto commits = co_await clusters.destination.group_offsets(group);
      const auto commit = find_commit(*commits, route.to);
      if (commit && commit->pair == topic_pair_id(route.settings)) co_return true;
    } catch (const kafka::Error& error) {
      if (error.is_retriable()) throw;
    }
  }
  co_return false;
}

Async<bool> is_open_at_group(const MergeRoute& route, CommitDetails details) {
  const auto commits = co_await commits_of(route, route.clusters.group);
  const auto commit = find_commit(*commits, route.from);
  if (!commit || !commit->details || !commit->is_for(route.settings)) co_return false;
  const auto& stored = *commit->details;
  co_return !stored.is_clean && stored.partition == details.partition && stored.is_shifted == details.is_shifted;
}

}  // namespace proxy
