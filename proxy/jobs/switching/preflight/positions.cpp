#include "proxy/jobs/switching/preflight/positions.hpp"

#include <algorithm>
#include <map>
#include <ranges>

#include "proxy/jobs/switching/handover/obsolete.hpp"

namespace proxy::switching {
namespace {

bool has_commit(const kafka::GroupOffsets& offsets, const TopicPartition& partition) {
  const auto found = offsets.find(partition);
  return found != offsets.end() && found->second.offset >= 0;
}

Async<> commit_starts(kafka::Client& destination, kafka::Group group, kafka::GroupOffsets offsets,
                      kafka::SendGuard guard) {
  const auto errors = co_await destination.commit_offsets(group, offsets, guard);
  if (!errors.empty()) throw kafka::Error(errors.begin()->second);
}

Async<> note_if_stale(cutover::Context& context, kafka::Group group, const std::set<std::string>& topics,
                      const std::set<TopicPartition>& obsolete, std::set<std::string>& stale) {
  const auto copied = co_await context.destination.group_offsets(group);
  const auto original = co_await context.source.group_offsets(group);
  for (const auto& entry : *copied) {
    if (!topics.contains(entry.first.topic) || entry.second.offset < 0 || obsolete.contains(entry.first)) continue;
    if (has_commit(*original, entry.first) && original->at(entry.first).offset >= entry.second.offset) continue;
    const auto start = co_await context.destination.offset(entry.first, kafka::OffsetSpec::log_start);
    if (entry.second.offset <= start) continue;
    stale.insert(group.id);
    break;
  }
}

}  // namespace

std::set<std::string> GroupPositions::at_risk() const {
  std::set<std::string> names;
  for (const auto& one : uncommitted)
    if (!one.position) names.insert(one.group.id + " in " + to_string(one.partition));
  return names;
}

Async<> PositionWatch::learn_topics(kafka::Group group) {
  auto subscription = co_await source_.subscription(group);
  auto& reader = readers_.try_emplace(group.id, Reader{group}).first->second;
  if (subscription.is_complete && !subscription.topics.empty()) reader.topics.clear();
  reader.topics.merge(subscription.topics);
  reader.is_known = reader.is_known || subscription.is_complete;
}

Async<> PositionWatch::measure(TopicPartition partition, Range& range) {
  range.start = co_await source_.offset(partition, kafka::OffsetSpec::log_start);
  range.end = co_await source_.offset(partition, kafka::OffsetSpec::high_watermark);
  if (range.start == range.end) were_empty_.insert(partition);
}

Async<std::set<std::string>> PositionWatch::learn(std::vector<kafka::Group> groups) {
  const auto is_known = [this](const kafka::Group& one) {
    return one.is_empty || one.type == kafka::GroupType::share ||
           (readers_.contains(one.id) && readers_.at(one.id).is_known);
  };
  std::erase_if(groups, is_known);
  co_await cutover::for_each(groups, [this](const kafka::Group& group) { return learn_topics(group); });
  std::set<std::string> unknown;
  for (const auto& group : groups)
    if (!is_known(group)) unknown.insert(group.id);
  co_return unknown;
}

// The offsets are read before the logs, so a commit is never ahead of the measured end because of a later record.
Async<GroupPositions> PositionWatch::look(std::vector<kafka::Group> groups, cutover::Topics topics) {
  // The sessions of held members can expire, so a group that had members stays a reader.
  std::erase_if(groups, [this](const kafka::Group& one) {
    return (one.is_empty && !readers_.contains(one.id)) || one.type == kafka::GroupType::share;
  });
  co_await cutover::for_each(groups, [this](const kafka::Group& group) { return learn_topics(group); });

  std::vector<Async<std::shared_ptr<const kafka::GroupOffsets>>> pending;
  std::set<std::string> read_topics;
  for (const auto& group : groups) {
    pending.push_back(source_.group_offsets(group));
    read_topics.insert_range(readers_.at(group.id).topics);
  }
  const auto offsets = co_await gather(std::move(pending));
  std::erase_if(topics, [&](const SelectedTopic& topic) { return !read_topics.contains(topic.name); });
  const auto partitions = cutover::partitions_of(topics);
  Ranges ranges;
  co_await cutover::for_each(partitions, [&](const TopicPartition& one) { return measure(one, ranges[one]); });

  GroupPositions positions;
  for (const auto& [group, commits] : std::views::zip(groups, offsets)) {
    const auto& reader = readers_.at(group.id);
    if (!reader.is_known) positions.unknown.insert(reader.group.id);
    for (const auto& topic : reader.topics)
      for (auto at = ranges.lower_bound({topic, 0}); at != ranges.end() && at->first.topic == topic; ++at) {
        const auto& [partition, range] = *at;
        const auto commit = has_commit(*commits, partition) ? commits->at(partition).offset : -1;
        if (commit >= range.start && commit <= range.end) continue;
        positions.uncommitted.push_back(
            {reader.group, partition, were_empty_.contains(partition) ? std::optional(range.start) : std::nullopt});
      }
  }
  co_return positions;
}

Async<> commit_positions(kafka::Client& destination, GroupPositions positions, kafka::SendGuard guard) {
  std::map<std::string, kafka::GroupOffsets> by_group;
  for (const auto& one : positions.uncommitted)
    if (one.position) by_group[one.group.id][one.partition] = {*one.position};
  co_await cutover::for_each(
      by_group, [&](const auto& entry) { return commit_starts(destination, {entry.first}, entry.second, guard); });
}

Async<std::set<std::string>> find_stale_groups(cutover::Context& context, std::vector<kafka::Group> groups,
                                               cutover::Topics topics) {
  std::set<std::string> names, stale;
  for (const auto& topic : topics) names.insert(topic.name);
  std::erase_if(groups, [](const kafka::Group& group) { return group.type == kafka::GroupType::share; });
  const Site active{context.source, context.config};
  auto obsolete = co_await find_obsolete_offsets(active, context.destination);
  co_await cutover::for_each(groups, [&](const kafka::Group& group) {
    return note_if_stale(context, group, names, obsolete[group.id], stale);
  });
  co_return stale;
}

}  // namespace proxy::switching
