#include "proxy/jobs/switching/handover/gap_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "proxy/jobs/switching/journal/finding_types.hpp"

namespace proxy::switching {

KnownBounds combine_bounds(const BoundsEvidence& evidence, mapping::Term since, const IsCurrent& is_current) {
  KnownBounds known;
  auto unaccounted = evidence.instances;
  std::set<std::string> accounted;
  bool knows_lost_journal = false;
  for (const auto& [head, bounds] : evidence.reports) {
    if (head.term >= since) known.bounds.merge(bounds);
    if (head.term >= since && !head.has_ended) known.live_topics.insert_range(std::views::keys(bounds.by_topic));
    if (!head.has_ended && !is_current(head)) continue;
    accounted.insert(head.id);
    if (!head.peers) continue;
    knows_lost_journal = true;
    unaccounted.insert_range(*head.peers);
  }
  for (const auto& [id, name] : unaccounted)
    if (!accounted.contains(id)) known.unknown_instances.insert(name);
  // Only the lost cluster's journal had every instance.
  if (!knows_lost_journal && known.unknown_instances.empty()) known.unknown_instances.insert("that ran earlier");
  return known;
}

std::vector<PartitionGap> bounded_partitions(const std::vector<mapping::Translation::Topic>& topics,
                                             const OffsetBounds& bounds) {
  OffsetBounds named;
  for (const auto& topic : topics)
    for (const auto& key : {topic.name, topic.client_id.text()})
      if (const auto found = bounds.by_topic.find(key); found != bounds.by_topic.end())
        for (const auto& [partition, bound] : found->second) named.raise(topic.name, partition, bound);
  std::vector<PartitionGap> partitions;
  for (const auto& [topic, its_bounds] : named.by_topic)
    for (const auto& [partition, bound] : its_bounds) partitions.push_back({{topic, partition}, bound});
  return partitions;
}

std::set<std::string> uncopied_topics(const std::vector<mapping::Translation::Topic>& topics,
                                      const KnownBounds& known) {
  auto uncopied = known.live_topics;
  for (const auto& topic : topics) {
    uncopied.erase(topic.name);
    uncopied.erase(topic.client_id.text());
  }
  return uncopied;
}

GapPlan plan_gaps(std::vector<PartitionGap> partitions) {
  std::erase_if(partitions, [](const PartitionGap& one) { return one.size() <= 0; });
  std::ranges::stable_sort(partitions, {}, &PartitionGap::size);
  GapPlan plan;
  for (auto& gap : partitions) {
    if (!gap.end || gap.size() > gap_markers_max - plan.markers) {
      plan.unfilled_topics.insert(gap.partition.topic);
      continue;
    }
    plan.markers += gap.size();
    plan.gaps.push_back(std::move(gap));
  }
  return plan;
}

bool report_gaps(const Gaps& gaps, FailoverStage stage, cutover::Report& report) {
  constexpr std::string_view consumers =
      "that neither detects log truncation by leader epochs nor returns to its group's committed offsets, such as "
      "aiokafka, or sarama and kafka-go with manual assignment";
  const auto* remedy = stage == FailoverStage::planned
                           ? "Stop those consumers, and any that you are unsure of, and wait until they have exited. "
                             "Java, librdkafka and kafkajs may keep running"
                           : "Stop those consumers, and rewind them as `kept_position` says";
  if (!gaps.unknown_instances.empty())
    report.refuse(found::unknown_bounds, gaps.unknown_instances,
                  fmt::format("it is lost or cut off, so the offsets that it has handed out are unknown. "
                              "New records can be skipped by every consumer {}",
                              consumers),
                  remedy);
  if (!gaps.unfilled_topics.empty())
    report.refuse(
        found::unfilled_gap, gaps.unfilled_topics,
        fmt::format(
            "markers cannot fill the offsets that were handed out, because it has no copy, a partition takes none, "
            "or all topics need over {}. Its new records can be skipped by every consumer {}",
            gap_markers_max, consumers),
        remedy);
  return !gaps.unknown_instances.empty() || !gaps.unfilled_topics.empty();
}

}  // namespace proxy::switching
