#include <fmt/format.h>
#include "proxy/base/log.hpp"
#include "proxy/jobs/merge/groups/directions.hpp"
#include "proxy/jobs/merge/groups/offset_rules.hpp"

namespace proxy::group_move {
namespace {

void warn_of_unnamed_sources(const std::vector<Source>& sources, const std::vector<MovingGroup>& groups) {
  std::set<std::string> topics;
  for (const auto& group : groups)
    for (const auto& input : group.inputs) topics.insert(input.partition.to.topic);
  for (const auto& topic : topics)
    for (const auto& reason : unnamed_sources(sources, topic))
      log::warn("only the named sources get offsets", {{"reason", reason}});
}

// One source partition can be merged into several topics, and then the group's lowest result counts.
void keep_lowest(std::vector<PlannedOffset>& offsets) {
  std::ranges::sort(offsets, {},
                    [](const PlannedOffset& one) { return std::tie(one.source_id, one.partition, one.offset); });
  const auto rest =
      std::ranges::unique(offsets, {}, [](const PlannedOffset& one) { return std::tie(one.source_id, one.partition); });
  offsets.erase(rest.begin(), rest.end());
}

// A stamp shows no reading at the hub, and may have passed unread records to reach the log start. One above that still
// shows what the group had read at the source, which matters if its commit there has expired.
std::optional<std::int64_t> progress_at_hub(const MovingGroup& group, const Input& input, std::int64_t log_start) {
  const auto& at_hub = group.states.at_hub;
  const auto offset = at_hub.offset(input.partition.to);
  if (!at_hub.stamps.contains(input.partition.to)) return offset;
  return !input.committed && offset > log_start ? offset : std::nullopt;
}

PlannedOffset plan_source_offset(const Input& input, const SourceOffset& found, const inspect::PartitionVerdict& read,
                                 GroupPlan& plan) {
  const auto offset = found.offset(read);
  if (may_have_deleted(input.partition, offset, read.from))
    plan.refuse(refused::records_missing,
                fmt::format("the group would continue at offset {} of {}, whose log now "
                            "begins at {}",
                            offset, input.name(), read.from),
                "Let it catch up at the destination");
  return {input.source.clusters->source_id, input.partition.from, std::max(offset, read.from), found.reread(read)};
}

}  // namespace

Async<> plan_back(MoveSearch& search, std::vector<MovingGroup>& groups) {
  std::map<const inspect::SurveyedPartition*, std::deque<SourceOffset>> by_partition;
  std::map<const Input*, const SourceOffset*> by_input;
  for (auto& group : groups) {
    std::map<TopicPartition, int> writers;
    for (const auto& input : group.inputs) ++writers[input.partition.to];
    for (const auto& input : group.inputs) {
      const auto& target = input.partition.to;
      const auto& log = search.hub_partition(target);
      const auto read_to = progress_at_hub(group, input, log.log_start);
      const auto hub_offset = read_to.value_or(log.log_start);
      if (hub_offset > log.high_watermark)
        group.plan.refuse(refused::not_checked,
                          fmt::format("the group is at offset {} of {}, which ends at {}", hub_offset,
                                      to_string(target), log.high_watermark),
                          "Reset its offset at the destination");
      const bool has_rivals =
          writers[target] > 1 || input.source.clusters->positions.source_ids(target.topic).size() != 1;
      auto& all = by_partition[&input.partition];
      by_input[&input] = &all.emplace_back(ReturnFacts{usable_marks(input.partition), input.committed, read_to,
                                                       input.partition.log_start, log.log_start, has_rivals});
      auto& sought = search.of(input.partition);
      sought.include(all.back().begin());
      sought.see = [&all](const inspect::Sighting& sighting, bool is_found) {
        for (auto& one : all) one.see(sighting, is_found);
      };
    }
  }
  warn_of_unnamed_sources(search.sources(), groups);
  co_await search.run();
  refuse_unsearched(search, groups);
  for (auto& group : groups) {
    for (const auto& input : group.inputs)
      group.plan.offsets.push_back(
          plan_source_offset(input, *by_input.at(&input), search.of(input.partition).verdict, group.plan));
    keep_lowest(group.plan.offsets);
  }
}

}  // namespace proxy::group_move
