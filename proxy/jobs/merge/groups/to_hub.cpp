#include <fmt/format.h>
#include "proxy/jobs/merge/groups/directions.hpp"
#include "proxy/jobs/merge/groups/offset_rules.hpp"

namespace proxy::group_move {
namespace {

using CopiesByPartition = std::map<const inspect::SurveyedPartition*, CopiesByOffset>;

std::optional<Mark> mark_before(const Input& input) {
  return usable_marks(input.partition).up_to(&Mark::position, input.offset());
}

// The hub's offset before which all that the group has read is stored.
std::int64_t end_of_read(const Input& input, const Copies& read) {
  if (input.committed.value_or(0) == 0) return 0;
  const auto mark = mark_before(input);
  if (!mark) return INT64_MAX;
  const auto marks = usable_marks(input.partition);
  return std::max(read.end, std::ranges::find(marks.all(), mark->position, &Mark::position)->offset);
}

void check_records(const Input& input, const inspect::PartitionVerdict& verdict, GroupPlan& plan) {
  const auto offset = input.offset();
  if (may_have_deleted(input.partition, offset, verdict.from))
    plan.refuse(refused::records_missing,
                fmt::format("the group is at offset {} of {}, whose log now begins at {}. The destination may still "
                            "have those records, from offset {} of {} on",
                            offset, input.name(), verdict.from, mark_before(input).value_or(Mark()).offset,
                            to_string(input.partition.to)));
  if (offset <= verdict.counts.last_missing)
    plan.refuse(refused::records_missing,
                fmt::format("{} lacks unread records of {}", to_string(input.partition.to), input.name()),
                fmt::format("Let the group read past offset {} at the source", verdict.counts.last_missing));
  if (offset <= verdict.last_left_out)
    plan.refuse(refused::records_missing, fmt::format("`chained` leaves out unread records of {}", input.name()),
                fmt::format("Let the group read past offset {} at the source", verdict.last_left_out));
  if (!input.is_merge_behind()) return;
  const auto position = input.partition.position();
  plan.refuse(refused::merge_behind,
              fmt::format("the group is at offset {} of {}, and the merge {}", offset, input.name(),
                          position ? fmt::format("at {}", *position)
                                   : "has no position for " + input.partition.to.topic + ", so check `into`"),
              "Let the merge catch up");
}

// How many source topics the file merges into each topic of the hub.
std::map<std::string, int> count_writers(const std::vector<Source>& sources) {
  std::map<std::string, int> writers;
  for (const auto& source : sources)
    for (const auto& topic : source.selection.topics) ++writers[source.clusters->destination_of(topic.name)];
  return writers;
}

// The stamps of one group in the hub's topics.
class HubStamps {
 public:
  HubStamps(const MovingGroup& group, const std::map<std::string, int>& writers)
      : present_(group.states.at_hub.stamps) {
    for (const auto& input : group.inputs) {
      const auto& target = input.partition.to;
      const auto pair = topic_pair_id(*input.partition.settings);
      pairs_[target.topic].insert(pair);
      if (const auto* details = input.partition.details(); details != nullptr && details->former_pair)
        pairs_[target.topic].insert(*details->former_pair);
      if (writers.at(target.topic) != 1 || !matches(input.source.clusters->config.groups, group.plan.group)) continue;
      followed_topics_[target.topic] = pair;
      followed_[target] = input.committed.value_or(0);
    }
  }

  // Whether one of the merges has made the group's present commit.
  bool is_stamped(const TopicPartition& partition) const {
    const auto found = present_.find(partition);
    return found != present_.end() && pairs_.at(partition.topic).contains(found->second.pair);
  }
  // Nothing: the file does not let the group follow, or has several sources for the topic.
  std::optional<following::Stamp> next(const TopicPartition& partition, std::int64_t offset) const {
    if (!followed_topics_.contains(partition.topic)) return std::nullopt;
    const auto followed = followed_.contains(partition) ? followed_.at(partition) : 0;
    return following::Stamp{followed_topics_.at(partition.topic), followed, offset};
  }

 private:
  const std::map<TopicPartition, following::Stamp>& present_;
  std::map<std::string, std::set<mapping::TopicId>> pairs_;
  std::map<std::string, mapping::TopicId> followed_topics_;
  std::map<TopicPartition, std::int64_t> followed_;
};

// Every partition of a topic gets an offset, because auto.offset.reset could skip what arrives in the others.
void plan_hub_offsets(MoveSearch& search, const CopiesByPartition& copies, const std::map<std::string, int>& writers,
                      MovingGroup& group) {
  std::map<TopicPartition, HubOffset> offsets;
  std::map<TopicPartition, std::int64_t> unmerged;  // but read
  for (const auto& input : group.inputs) {
    const auto& target = input.partition.to;
    if (!offsets.contains(target))
      for (TopicPartition one{target.topic}; const auto& log : search.hub_topic(target.topic).partitions) {
        offsets.emplace(one, log.end);
        ++one.partition;
      }
    const auto& sought = search.of(input.partition);
    const auto [read, unread] = copies.at(&input.partition).around(input.offset());
    offsets.at(target).add(unread, sought.searched, end_of_read(input, read));
    if (input.is_merge_behind())
      unmerged[target] +=
          std::max<std::int64_t>(input.offset() - input.partition.position().value_or(input.partition.start()), 0);
    check_records(input, sought.verdict, group.plan);
  }
  const HubStamps stamps(group, writers);
  for (const auto& [partition, best] : offsets) {
    const auto stamp = stamps.next(partition, best.offset());
    auto offset = best.offset();
    if (!stamps.is_stamped(partition)) offset = group.states.at_hub.offset(partition).value_or(offset);
    // A group cannot follow from before other writers' records.
    if ((stamp ? offset != best.offset() : !best.is_equivalent(offset)) ||
        offset < search.hub_partition(partition).log_start) {
      group.plan.refuse(refused::has_offsets,
                        fmt::format("it already has offset {} in {} at the destination, instead of {}. {}", offset,
                                    to_string(partition), best.offset(),
                                    offset > best.offset()
                                        ? "That offset would skip records, unless the application has read them there"
                                    : best.is_equivalent(offset) ? "The records in between are other writers'"
                                                                 : "That offset would repeat records"));
      offset = best.offset();
    }
    group.plan.offsets.push_back({"", partition, offset, best.reread() + unmerged[partition], stamp});
  }
}

// Some clients commit nothing for such a topic, and it has no earlier records to skip.
Async<bool> was_never_written(kafka::Client& source, std::string topic) {
  const auto metadata = co_await source.topic(topic, kafka::Freshness::refreshed);
  const auto ends = co_await source.offsets(topic, metadata.partitions(), kafka::OffsetSpec::high_watermark);
  co_return std::ranges::count(ends, 0) == std::ssize(ends);
}

Async<> check_other_sources(const std::vector<Source>& sources, std::vector<MovingGroup>& groups) {
  std::map<std::string, std::set<MovingGroup*>> readers;  // by the hub's topic
  for (auto& group : groups)
    for (const auto& input : group.inputs) readers[input.partition.to.topic].insert(&group);
  for (const auto& [topic, some] : readers)
    for (const auto& reason : unnamed_sources(sources, topic))
      for (auto* group : some) group->plan.refuse(refused::other_sources, reason);
  for (std::size_t index = 0; index < sources.size(); ++index)
    for (const auto& topic : sources[index].selection.topics) {
      const auto target = sources[index].clusters->destination_of(topic.name);
      auto strangers = readers[target];
      std::erase_if(strangers, [&](const MovingGroup* one) { return one->states.at_sources[index].reads(topic.name); });
      if (strangers.empty()) continue;
      if (co_await was_never_written(sources[index].clusters->source, topic.name)) continue;
      const auto reason = fmt::format("{} also gets the records of {}, where the group has no offsets", target,
                                      sources[index].place_of(topic.name));
      for (auto* group : strangers)
        group->plan.refuse(
            refused::other_sources, reason,
            "To give it those records too, use kafka-consumer-groups.sh there with --reset-offsets --to-earliest");
    }
}

}  // namespace

Async<> plan_to_hub(MoveSearch& search, std::vector<MovingGroup>& groups) {
  CopiesByPartition copies;
  for (const auto& group : groups)
    for (const auto& input : group.inputs) {
      auto& own = copies[&input.partition];
      own.split_at(input.offset());
      auto& sought = search.of(input.partition);
      sought.include(mark_before(input).value_or(Mark{input.offset(), 0}));
      sought.see = [&own](const inspect::Sighting& sighting, bool is_found) {
        if (is_found) own.add(sighting);
      };
    }
  // A source stores its position before its first batch, so this shows all that have written before the noted ends.
  co_await search.sources().front().clusters->positions.refresh();
  co_await check_other_sources(search.sources(), groups);
  co_await search.run();
  refuse_unsearched(search, groups);
  const auto writers = count_writers(search.sources());
  for (auto& group : groups) plan_hub_offsets(search, copies, writers, group);
}

}  // namespace proxy::group_move
