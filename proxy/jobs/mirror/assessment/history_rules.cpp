// The findings about old records that only one of the two clusters has.
#include <fmt/ranges.h>

#include <algorithm>

#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/sync/late_start.hpp"

namespace proxy::assessment {
namespace {

void assess_new_copy(const Facts& facts, const TopicFacts& topic, Collector& findings) {
  const auto& name = topic.topic.name;
  const auto start = facts.request.config.start;
  const auto source = real_config(topic.source.config, topic.source.record);
  for (const auto& line : describe_replaced_retention(source, topic.destination.config))
    findings.add(kinds::config_adjusted, name, line, keep_longer_remedy);
  if (start.kind == config::Start::Kind::earliest) return;
  if (const auto problem = start_problem(start, facts.timestamp))
    findings.add(kinds::config_refused, name, *problem);
  else if (begins_late(start, source, topic.source.record, topic.stored, facts.destination.id))
    findings.add(kinds::late_start, name,
                 "a new copy begins late, without the records from before `start`, and a group that has not read those "
                 "blocks a promotion");
  else
    findings.add(kinds::late_start, name,
                 is_compacted(source) ? compacted_ignores_start
                                      : "it returns to a former source, so it is copied whole in spite of `start`");
}

bool is_incomplete(const TopicFacts& topic) {
  return topic.has_divergence() ||
         std::ranges::contains(topic.partitions, PartitionFacts::Progress::behind, &PartitionFacts::progress);
}

// Without its source, the copy is all that is left.
std::string late_start_remedy(const Facts& facts, const TopicFacts& topic) {
  if (!facts.uses_source() || standing_of(facts, topic) != Standing::copy || topic.has_divergence()) return "";
  return (is_compacted(topic.source.config)
              ? "The source is compacted now, so the copy lacks keys. "
              : "A new copy has the history if the mirror runs with the start `earliest`. ") +
         recopy_advice(settings_of(topic)) + ".";
}

void assess_held_records(const Facts& facts, const TopicFacts& topic, Collector& findings) {
  const auto& record = *topic.destination.record;
  std::int64_t held = 0;
  for (const auto& partition : topic.partitions) held += partition.held.value_or(0);
  if (held == 0) return;
  const auto add = [&](const char* reason, const char* remedy) {
    findings.add(kinds::held_records, topic.topic.name,
                 fmt::format("the copy holds {} offsets from before the source's log start, {}", held, reason), remedy);
  };
  if (std::ranges::any_of(topic.partitions, &PartitionFacts::has_history))
    add("because the source lacked them when it became this copy's source",
        "They go when the source deletes later records.");
  else if (!has_delete_policy(topic.destination.config))
    add("because brokers delete nothing from a topic that is only compacted",
        "If they were erased, the mirror's log has the remedy.");
  else if (record.log_start_delay.count() > 0)
    add("because of log_start_delay", "A mirror deletes them when that has passed.");
  else if (topic.options.holds_offsets && settings_of(topic).is_purged_by_applications() &&
           std::ranges::any_of(facts.topics, is_incomplete))
    add("because its deletions wait until the mirror's other topics are copied",
        "Let those be copied, or exclude them.");
  else if (facts.has_held_groups())
    add("because a group whose offsets are held back would read them again after a failover",
        "They go when the offsets follow.");
}

void assess_former_source(const TopicFacts& topic, Collector& findings, bool recopies) {
  std::vector<std::string> ends;
  for (TopicPartition partition{topic.topic.name, 0}; const auto& facts : topic.partitions) {
    if (facts.has_history)
      ends.push_back(fmt::format("{} of {}", offset_of(topic.source.record->start_offsets, partition.partition),
                                 to_string(partition)));
    ++partition.partition;
  }
  if (ends.empty()) return;
  const auto& name = topic.topic.name;
  const std::string history = "only the old source has the records from before the promoted topic's late start";
  if (!topic.has_diverged_range())
    return findings.add(kinds::reversal_risk, name, history,
                        "The copy keeps them until the promoted topic deletes later ones.");
  findings.add(recopies ? kinds::irreversible : kinds::reversal_risk, name,
               history + ", so --recopy refuses to delete the topic",
               fmt::format("Exclude it until they have expired, or save them and run kafka-delete-records.sh there up "
                           "to offset {}.",
                           fmt::join(ends, ", ")));
}

}  // namespace

void assess_history(const Facts& facts, Collector& findings) {
  const auto& request = facts.request;
  for (const auto& topic : facts.topics) {
    const auto& record = topic.destination.record;
    if (request.purpose == Purpose::reverse) assess_former_source(topic, findings, request.recopies);
    if (request.purpose == Purpose::preflight && !record && topic.source.exists() &&
        is_copyable(standing_of(facts, topic)))
      assess_new_copy(facts, topic, findings);
    if (!record || !record->is_copied()) continue;
    if (!record->start_offsets.empty())
      findings.add(kinds::late_start, topic.topic.name,
                   "the copy began late, so only the source has the earlier records, and a consumer that has not read "
                   "them is reset at the destination",
                   late_start_remedy(facts, topic));
    assess_held_records(facts, topic, findings);
  }
  for (const auto& one : facts.groups.before_start)
    findings.add(kinds::group_before_start, one.group,
                 fmt::format("the group is at offset {} of {}, whose copy began late at offset {}, and would skip the "
                             "records in between",
                             one.source, to_string(one.partition), one.destination),
                 "Let it catch up, reset its offsets at the source, or delete it there.");
}

}  // namespace proxy::assessment
