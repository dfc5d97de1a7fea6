#include "proxy/jobs/merge/model/groups.hpp"

#include <fmt/format.h>

#include "config/patterns.hpp"
#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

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

Async<std::optional<MergeCommit>> commit_of(const MergeRoute& route, std::string group) {
  const auto commits = co_await commits_of(route, std::move(group));
  co_return find_commit(*commits, route.from);
}

std::optional<std::string> other_default_group(const MergeRoute& route) {
  const auto& clusters = route.clusters;
  if (!clusters.config.group.empty() || route.from.topic != route.to.topic) return std::nullopt;
  const auto by_name = clusters.default_group("");
  return clusters.group == by_name ? clusters.default_group(route.to.topic) : by_name;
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

RetriableError merged_in(const std::string& group) {
  return RetriableError(fmt::format("another merge copies it in the group {}: stop one of the two", group));
}

Async<> require_stopped(const MergeRoute& route, std::string group) {
  if (co_await has_subscriber(route, group)) throw merged_in(group);
}

// Nothing also if the group may not be described.
Async<std::optional<MergeCommit>> commit_at(kafka::Client& cluster, std::string name, TopicPartition partition) {
  try {
    const auto commits = co_await cluster.group_offsets({std::move(name)});
    co_return find_commit(*commits, partition);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return std::nullopt;
  }
}

}  // namespace

Async<std::optional<MergeCommit>> read_commit(const MergeRoute& route) {
  auto pending = commit_of(route, route.clusters.group);
  std::optional<MergeCommit> other;
  if (const auto group = other_default_group(route)) other = co_await commit_of(route, *group);
  const auto own = co_await pending;
  const bool is_superseded = other && supersedes(*other, own, route.settings);
  co_return is_superseded ? other : own;
}

// If both default groups have members, the merge with the higher committed offset continues. The other one commits
// nothing while it waits, so it cannot get ahead and stop the first.
Async<> require_no_other_merge(const MergeRoute& route) {
  const auto group = other_default_group(route);
  co_await route.clusters.positions.refresh();
  route.clusters.positions.require_readable();
  const auto stored = route.clusters.positions.find(route.key());
  if (stored && stored->group != route.clusters.group && stored->group != group)
    co_await require_stopped(route, stored->group);
  // Each merge stores its group before it joins that, so of two that begin together at least one sees the other.
  if (!stored || stored->group != route.clusters.group) {
    const auto started = route.clusters.positions.groups_of(route.clusters.source_id);
    for (const auto& entry : started) {
      if (entry.first == route.clusters.group || entry.first == group) continue;
      if (merged_name(entry.second, route.from.topic) == route.to.topic) co_await require_stopped(route, entry.first);
    }
  }
  if (!group) co_return;
  if (!co_await has_subscriber(route, *group)) co_return;
  const auto other = co_await commit_of(route, *group);
  const auto own = co_await commit_of(route, route.clusters.group);
  if (!own || (other && own->position <= other->position)) throw merged_in(*group);
}

Async<bool> is_being_merged(const MergeRoute& route) {
  bool has_members = co_await has_subscriber(route, route.clusters.group);
  if (const auto group = other_default_group(route); group && !has_members)
    has_members = co_await has_subscriber(route, *group);
  co_return has_members;
}

Async<std::vector<MergeCommit>> read_former_commits(const MergeRoute& route, std::string cluster_id,
                                                    std::string topic) {
  std::vector<MergeCommit> found;
  std::vector names{std::string(), topic};
  if (route.clusters.renaming) names.push_back(route.clusters.config.into);
  for (const auto& into : names) {
    const auto commits = co_await commits_of(route, merge_group(cluster_id, into));
    if (auto commit = find_commit(*commits, route.from); commit && commit->pair) found.push_back(std::move(*commit));
  }
  co_return found;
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
  // Only `keep` promises the producers' own sequences, at the risk that another merge begins at the same time.
  if (config.batches == config::Batches::join) co_return true;
  const auto& topics = route.clusters.source.metadata().topics;
  const auto namesake = topics.find(route.to.topic);
  const bool is_alone = config.topics.size() == 1 && config::as_topic_name(config.topics[0]) == route.from.topic &&
                        route.from.partition == route.to.partition &&
                        (namesake == topics.end() || namesake->second.partitions() == 0);
  // A merge finds the unshifted partitions of other merges only in default groups that are named after a topic (see
  // find_unshifted_peer()). With a `group` of its own or a template this one would go unnoticed, so it must shift.
  if (!is_alone || !config.group.empty() || route.clusters.renaming) co_return true;
  const auto peer = co_await find_unshifted_peer(route);
  co_return peer.has_value();
}

Async<std::optional<MergeCommit>> opposite_commit(MergeClusters& clusters, TopicPartition partition,
                                                  TopicRecord::Upstream target) {
  const auto &name = target.topic, &original = partition.topic;
  std::vector names{name};
  if (name == original) names.emplace_back();
  for (auto at = name.find(original); at != std::string::npos && name != original; at = name.find(original, at + 1))
    names.push_back(std::string(name).replace(at, original.size(), config::topic_placeholder));
  std::optional<MergeCommit> furthest;
  for (const auto& into : names) {
    const auto commit = co_await commit_at(clusters.destination, merge_group(target.cluster_id, into), partition);
    if (commit && commit->pair && (!furthest || commit->position > furthest->position)) furthest = commit;
  }
  co_return furthest;
}

Async<OnwardCopies> onward_copies(const MergeRoute& route) {
  auto& destination = route.clusters.destination;
  const auto listing = co_await destination.list_groups();
  for (const auto& error : listing.errors)
    if (error.is_retriable()) throw RetriableError(error.what());
  OnwardCopies copies;
  for (const auto& group : listing.groups) {
    if (!group.id.starts_with(mirror_group_prefix)) continue;
    const auto commit = co_await commit_at(destination, group.id, route.to);
    if (!commit) continue;
    if (!group.id.starts_with(merge_group("", ""))) {
      copies.is_mirrored = true;
      continue;
    }
    const auto details = commit->details.value_or(CommitDetails());
    copies.source_ids.insert(details.source_id.empty() ? destination.metadata().cluster_id : details.source_id);
    copies.former_ids.insert_range(details.former_ids);
  }
  co_return copies;
}

Async<std::optional<Finding>> judge_group(MergeClusters& clusters) {
  if (clusters.config.group.empty()) co_return std::nullopt;
  const kafka::Group group{clusters.group};
  kafka::GroupDescription description;
  auto commits = std::make_shared<const kafka::GroupOffsets>();
  try {
    description = co_await clusters.source.describe_group(group);
    commits = co_await clusters.source.group_offsets(group);
  } catch (const kafka::Error& error) {
    // Other errors are ignored: a merge that may not describe the group cannot join it either, so it cannot harm it.
    if (error.is_retriable()) throw;
  }
  const auto remedy =
      fmt::format("{} names the merge's own group: leave it out, or choose an unused name{}", clusters.setting("group"),
                  clusters.config.is_from_file() ? ". The key for groups that follow the merge is `groups`" : "");
  for (const auto& member : description.members)
    if (member.client_id != kafka::mirror_member_id)
      co_return Finding{
          &merge_found::foreign_group,
          Severity::problem,
          {},
          fmt::format(
              "the group {} has an application's member at the source, which would share the partitions with the merge",
              group.id),
          remedy};
  const auto is_for_merge = [](const auto& entry) {
    const auto commit = parse_commit(entry.second);
    return commit.pair || commit.is_imported;
  };
  if (commits->empty() || std::ranges::any_of(*commits, is_for_merge)) co_return std::nullopt;
  co_return Finding{&merge_found::foreign_group,
                    Severity::warning,
                    {},
                    fmt::format("the group {} has offsets at the source that no merge has committed. The merge begins "
                                "at them, and overwrites them",
                                group.id),
                    "If they are an application's, stop the merge. " + remedy};
}

Async<bool> is_open_at_group(const MergeRoute& route, CommitDetails details) {
  const auto commits = co_await commits_of(route, route.clusters.group);
  const auto commit = find_commit(*commits, route.from);
  if (!commit || !commit->details || !commit->is_for(route.settings)) co_return false;
  const auto& stored = *commit->details;
  co_return !stored.is_clean && stored.partition == details.partition && stored.is_shifted == details.is_shifted &&
      stored.source_id == details.source_id && stored.is_joining == details.is_joining &&
      (details.watches.empty() || std::ranges::contains(stored.watches, details.watches.back()));
}

}  // namespace proxy
