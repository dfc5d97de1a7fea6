#pragma once
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// What the groups say about a partition of a merge.
namespace proxy {

// The commit to continue at, which may be for a recreated topic. A topic that keeps its name has two default groups,
// depending on the other topics in the command, and the position counts in both.
Async<std::optional<MergeCommit>> read_commit(const MergeRoute& route);

// Throws RetriableError while the partition is merged in another group. The commits that are read afterwards
// are the last ones of that merge.
Async<> require_no_other_merge(const MergeRoute& route);

// Whether an instance has subscribed to the topic, in either group.
Async<bool> is_being_merged(const MergeRoute& route);

// The commits that the default groups had while they wrote to the topic of this name at another cluster.
Async<std::vector<MergeCommit>> read_former_commits(const MergeRoute& route, std::string cluster_id, std::string topic);

// Where a partition begins that has no position.
Async<std::int64_t> start_offset(const MergeRoute& route, LogView source, config::Start start);

// Another partition of the source that sends unshifted batches to the same one at the destination.
Async<std::optional<TopicPartition>> find_unshifted_peer(const MergeRoute& route);

// Whether the partition's sequences must be shifted, because it is not, or may not remain, the only one of its source
// that writes to its destination.
Async<bool> needs_shift(const MergeRoute& route);

// The commit with which a default group at the destination has merged `partition` into a topic of another cluster.
Async<std::optional<MergeCommit>> opposite_commit(MergeClusters& clusters, TopicPartition partition,
                                                  TopicRecord::Upstream target);

// Who copies a partition of the destination elsewhere, in a default group.
struct OnwardCopies {
  std::set<std::string> source_ids, former_ids;  // of merges
  bool is_mirrored = false;
};
Async<OnwardCopies> onward_copies(const MergeRoute& route);

// A finding if `group` names an application's group: a problem while it has members, and otherwise a warning.
Async<std::optional<Finding>> judge_group(MergeClusters& clusters);

// Whether the group's commit would make the next owner look for the batches that are sent from now on.
Async<bool> is_open_at_group(const MergeRoute& route, CommitDetails details);

}  // namespace proxy
