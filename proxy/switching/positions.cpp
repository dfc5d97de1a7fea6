#include "proxy/switching/positions.hpp"

#include <algorithm>
#include <map>

namespace proxy::switching {
namespace {

bool has_commit(const kafka::GroupOffsets& offsets, const TopicPartition& partition) {
  const auto found = offsets.find(partition);
  return found != offsets.end() && found->second.offset >= 0;
}

Async<UncommittedPartition> measure_uncommitted(kafka::Client& source, UncommittedPartition one) {
  auto start = source.offset(one.partition, kafka::OffsetSpec::log_start);
  one.end = co_await source.offset(one.partition, kafka::OffsetSpec::high_watermark);
  one.start = co_await start;
  co_return one;
}

Async<std::vector<UncommittedPartition>> find_uncommitted_of(kafka::Client& source, kafka::Group group,
                                                             const cutover::Topics& topics) {
  const auto subscription = co_await source.subscription(group);
  const auto offsets = co_await source.group_offsets(group);
  std::vector<Async<UncommittedPartition>> pending;
  for (const auto& topic : topics) {
    if (!subscription.topics.contains(topic.name)) continue;
    for (TopicPartition partition{topic.name, 0}; partition.partition < topic.partitions; ++partition.partition)
      if (!has_commit(*offsets, partition)) pending.push_back(measure_uncommitted(source, {group, partition}));
  }
  co_return co_await gather(std::move(pending));
}

Async<> commit_starts(kafka::Client& destination, kafka::Group group, kafka::GroupOffsets offsets,
                      kafka::SendGuard guard) {
  const auto errors = co_await destination.commit_offsets(group, offsets, guard);
  if (!errors.empty()) throw kafka::Error(errors.begin()->second);
}

Async<> note_if_stale(cutover::Context& context, kafka::Group group, const std::set<std::string>& topics,
                      std::set<std::string>& stale) {
  const auto copied = co_await context.destination.group_offsets(group);
  const auto original = co_await context.source.group_offsets(group);
  for (const auto& entry : *copied) {
    if (!topics.contains(entry.first.topic) || entry.second.offset < 0) continue;
    if (has_commit(*original, entry.first) && original->at(entry.first).offset >= entry.second.offset) continue;
    const auto start = co_await context.destination.offset(entry.first, kafka::OffsetSpec::log_start);
    if (entry.second.offset <= start) continue;
    stale.insert(group.id);
    break;
  }
}

}  // namespace

Async<std::vector<UncommittedPartition>> find_uncommitted(kafka::Client& source, std::vector<kafka::Group> groups,
                                                          cutover::Topics topics) {
  std::vector<Async<std::vector<UncommittedPartition>>> pending;
  for (const auto& group : groups)
    if (!group.is_empty) pending.push_back(find_uncommitted_of(source, group, topics));
  const auto found = co_await gather(std::move(pending));
  std::vector<UncommittedPartition> all;
  for (const auto& some : found) all.insert(all.end(), some.begin(), some.end());
  co_return all;
}

Async<> commit_empty_partitions(kafka::Client& destination, std::vector<UncommittedPartition> partitions,
                                kafka::SendGuard guard) {
  std::map<std::string, kafka::GroupOffsets> by_group;
  for (const auto& one : partitions)
    if (one.is_empty()) by_group[one.group.id][one.partition] = {one.start};
  auto committing = cutover::for_each(
      by_group, [&](const auto& entry) { return commit_starts(destination, {entry.first}, entry.second, guard); });
  co_await committing;
}

Async<std::set<std::string>> find_stale_groups(cutover::Context& context, std::vector<kafka::Group> groups,
                                               cutover::Topics topics) {
  std::set<std::string> names, stale;
  for (const auto& topic : topics) names.insert(topic.name);
  std::erase_if(groups, [](const kafka::Group& group) { return group.type == kafka::GroupType::share; });
  auto checking =
      cutover::for_each(groups, [&](const kafka::Group& group) { return note_if_stale(context, group, names, stale); });
  co_await checking;
  co_return stale;
}

}  // namespace proxy::switching
