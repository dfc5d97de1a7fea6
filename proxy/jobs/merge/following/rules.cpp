#include "proxy/jobs/merge/following/rules.hpp"

namespace proxy::following {
namespace {

bool is_foreign(const PartitionFacts& facts, const GroupPartition& group) {
  if (!group.commit || group.followed) return false;
  return group.has_leader_epoch || *group.commit > facts.adopted_to;
}

// What keeps a commit from rising to the target of `read`.
Cause obstacle_to(const PartitionFacts& facts, std::int64_t commit, std::int64_t read) {
  const auto& marks = facts.marks;
  if (marks.empty()) return Cause::unreleased;
  if (marks.newest().offset - commit > marks.alone()) return Cause::shared_log;
  if (commit < marks.oldest().offset && read < marks.oldest().position) return Cause::before_import;
  return Cause::none;
}

Stamp next_stamp(const PartitionFacts& facts, const GroupPartition& group, std::int64_t released, Stamp stamp) {
  stamp.offset = group.commit.value_or(0);
  stamp.followed = group.followed.value_or(group.commit ? group.at_source : 0);
  if (group.at_source < stamp.followed) {
    const auto mark = facts.marks.up_to(&Mark::position, group.at_source).value_or(Mark());
    stamp.offset = std::min(stamp.offset, mark.offset);
    stamp.followed = mark.position;
  }
  stamp.offset = std::max(stamp.offset, facts.log_start);
  const auto read = std::min(group.at_source, released);
  if (obstacle_to(facts, stamp.offset, read) == Cause::none) {
    stamp.offset = std::max(stamp.offset, target_offset(facts.marks, read));
    stamp.followed = std::max(stamp.followed, read);
  }
  return stamp;
}

Cause judge_partition(const PartitionFacts& facts, const GroupPartition& group, std::int64_t noted) {
  const auto due = std::min(group.at_source, noted);
  if (is_foreign(facts, group))
    return *group.commit < target_offset(facts.marks, due) ? Cause::foreign_commit : Cause::none;
  if (!group.followed || *group.commit < facts.log_start || group.at_source < *group.followed)
    return Cause::uncommitted;
  if (*group.followed >= due) return Cause::none;
  return std::max(obstacle_to(facts, *group.commit, due), Cause::unreleased);
}

}  // namespace

SourceOffsets source_offsets(const kafka::GroupOffsets& commits, const std::string& topic,
                             std::span<const std::int64_t> ends, std::size_t count) {
  SourceOffsets offsets(count);
  for (auto at = commits.lower_bound({topic, 0}); at != commits.end() && at->first.topic == topic; ++at)
    if (const auto index = static_cast<std::size_t>(at->first.partition);
        index < std::min(count, ends.size()) && at->second.offset <= ends[index])
      offsets[index] = std::max<std::int64_t>(at->second.offset, 0);
  return offsets;
}

std::vector<GroupPartition> group_partitions(const GroupFacts& group, const std::string& name,
                                             const TopicFacts& topic) {
  std::vector<GroupPartition> partitions;
  partitions.reserve(topic.partitions.size());
  for (const auto offset : source_offsets(*group.at_source, name, topic.ends, topic.partitions.size()))
    partitions.push_back({offset});
  const auto& commits = *group.at_destination;
  for (auto at = commits.lower_bound({topic.destination, 0});
       at != commits.end() && at->first.topic == topic.destination; ++at) {
    const auto& commit = at->second;
    if (std::cmp_greater_equal(at->first.partition, partitions.size()) || commit.offset < 0) continue;
    auto& one = partitions[static_cast<std::size_t>(at->first.partition)];
    one.commit = commit.offset;
    one.has_leader_epoch = commit.leader_epoch >= 0;
    if (const auto stamp = parse_stamp(commit);
        stamp && (stamp->pair == topic.pair || stamp->pair == topic.former_pair))
      one.followed = stamp->followed;
  }
  return partitions;
}

// Counting forwards from a mark would skip a record for each source offset that has no copy.
std::int64_t target_offset(const Marks& marks, std::int64_t read) {
  std::int64_t target = 0;
  for (const auto& mark : marks.all())
    target = std::max(target, mark.offset - std::max<std::int64_t>(mark.position - read, 0));
  return target;
}

bool has_foreign_commit(const TopicFacts& topic, std::span<const GroupPartition> group) {
  for (std::size_t index = 0; index < group.size(); ++index)
    if (is_foreign(topic.partitions[index], group[index])) return true;
  return false;
}

std::vector<Stamp> decide(const TopicFacts& topic, std::span<const GroupPartition> group,
                          const SourceOffsets& released) {
  std::vector<Stamp> stamps;
  if (has_foreign_commit(topic, group)) return stamps;
  stamps.reserve(group.size());
  for (std::size_t index = 0; index < group.size(); ++index)
    stamps.push_back(next_stamp(topic.partitions[index], group[index], released[index], {topic.pair}));
  return stamps;
}

bool prevents_skipping(const PartitionFacts& facts, const GroupPartition& group, const Stamp& stamp) {
  return !group.commit || *group.commit < facts.log_start || *group.commit > stamp.offset;
}

Cause judge(const TopicFacts& topic, std::span<const GroupPartition> group, const SourceOffsets& noted) {
  auto cause = Cause::none;
  for (std::size_t index = 0; index < group.size(); ++index)
    cause = std::max(cause, judge_partition(topic.partitions[index], group[index], noted[index]));
  return cause != Cause::none && has_foreign_commit(topic, group) ? Cause::foreign_commit : cause;
}

}  // namespace proxy::following
