#include "proxy/jobs/mirror/verify/verification.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/admission/survey.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"
#include "proxy/jobs/mirror/lifecycle/groups.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/jobs/mirror/lifecycle/topic_records.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"

namespace proxy::verification {
namespace {

using Topics = std::map<std::string, ComparedTopic>;

Async<Topics> describe_topics(const config::Mirror& config, kafka::Client& source, kafka::Client& destination,
                              std::vector<SelectedTopic> selected, Verdict& verdict) {
  const auto records = co_await load_records(destination);
  const auto source_records = co_await load_records(source);
  MergePositions source_merges;
  if (config.is_reversed) source_merges = co_await load_merges(source);
  const auto& destination_id = destination.metadata().cluster_id;
  std::erase_if(selected, [&](const SelectedTopic& topic) {
    const auto record = record_about(source_records, topic.name, topic.id);
    const bool returns = belongs_to_others(config, topic, destination_id, record, source_merges) ||
                         (topic.destination_partitions == 0 && returns_to({destination_id, {}}, config, topic, record));
    const auto copy = record_about(records, topic.destination_name, topic.destination_id);
    if (returns && copy && copy->is_copied()) {
      verdict.failures[topic.name] = fmt::format("its copy has stopped: {}", returning_reason(config));
      return true;
    }
    if (returns) log::warn(fmt::format("topic {} is left out: {}", topic.name, returning_reason(config)));
    if (returns) verdict.skipped[topic.name] = fmt::format("left out: {}", returning_reason(config));
    if (topic.partitions == 0) verdict.failures[topic.name] = "the source reports no partitions of it";
    return returns || topic.partitions == 0;
  });
  const auto recorded = select_recorded(config, records, destination.metadata());
  for (const auto& topic : recorded) {
    const auto record = record_about(records, topic.destination_name, topic.destination_id);
    if (!record || record->source_cluster_id != source.metadata().cluster_id || !record->is_copied() ||
        source.metadata().topics.contains(topic.name))
      continue;
    const auto permissions = co_await source.topic_permissions(topic.name);
    if (permissions.is_hidden)
      verdict.failures[topic.name] =
          "the topic has a copy, but may not be described at the source. Grant Describe, or exclude it";
    else
      verdict.skipped[topic.name] = "the source has deleted it";
  }
  JobPool<ComparedTopic> descriptions(source.scheduler(), selected.size(), [&](std::size_t i) {
    const auto& topic = selected[i];
    return describe_topic(source, destination, topic,
                          record_about(records, topic.destination_name, topic.destination_id),
                          record_about(source_records, topic.name, topic.id));
  });
  Topics topics;
  for (std::size_t i = 0; i < selected.size(); ++i) {
    try {
      topics.emplace(selected[i].name, co_await descriptions.result(i));
    } catch (const std::runtime_error& error) {
      verdict.failures[selected[i].name] = error.what();
    }
  }
  co_return topics;
}

Async<GroupComparison> verify_groups(config::Mirror config, kafka::Client& source, kafka::Client& destination,
                                     const Topics& topics) {
  std::set<std::string> names, mirror_groups, patterns;
  std::chrono::seconds patience{0};
  StartOffsets starts;
  for (const auto& [name, topic] : topics) {
    const auto own_patterns = groups_for(config, topic.record ? topic.record->mirror : TopicRecord::MirrorOptions());
    patterns.insert_range(own_patterns);
    if (!own_patterns.empty()) names.insert(name);
    if (!topic.is_promoted()) patience = std::chrono::seconds(7);  // two rounds of a running mirror
    if (topic.record && !topic.is_promoted())
      starts[name] = {topic.record->start_offsets, topic.record->upstream_starts};
    if (topic.record) mirror_groups.insert(topic.record->mirror.group);
  }
  if (config.group.empty() && !mirror_groups.empty()) config.group = *mirror_groups.begin();
  config.groups.assign_range(patterns);
  auto result = co_await compare_groups(config, source, destination, names, patience, starts);
  result.differences.append_range(result.before_start);
  std::erase_if(result.groups, [&](const kafka::Group& group) { return mirror_groups.contains(group.id); });
  // After a promotion, consumers continue at the destination.
  std::erase_if(result.differences, [&](const GroupDifference& one) {
    return mirror_groups.contains(one.group) ||
           (one.destination > one.source && topics.at(one.partition.topic).is_promoted());
  });
  for (const auto& pattern : config.groups)
    if (!config.has_default_groups &&
        std::ranges::none_of(result.groups, [&](const kafka::Group& group) { return matches({pattern}, group.id); }))
      log::warn("no group that matches " + pattern + " has offsets for these topics at the source");
  co_return result;
}

// The comparison has shown that no deleted key lives on in these copies.
Async<> confirm_tombstones(kafka::Client& destination, const Topics& topics, Verdict& verdict) {
  TopicRecords records(destination);
  for (const auto& [name, topic] : topics) {
    if (!topic.record || !topic.record->may_lack_tombstones || verdict.failures.contains(name) ||
        verdict.differences[name] > 0)
      continue;
    try {
      if (!co_await set_missed_tombstones(records, topic.selected.destination_name, false))
        throw std::runtime_error(records.refusal());
    } catch (const std::runtime_error& error) {
      verdict.failures[name] = fmt::format("it lacks no tombstone, but that cannot be recorded: {}", error.what());
    }
  }
}

}  // namespace

Async<Verdict> verify_mirror(config::Mirror config, kafka::Client& source, kafka::Client& destination,
                             Observer observer) {
  auto connecting = destination.connect(kafka::Use::read);
  co_await source.connect(kafka::Use::read);
  co_await connecting;
  const auto selection = co_await fetch_selection(config, source, destination);
  if (const auto problem = same_cluster_problem(config, source.metadata(), destination.metadata()); !problem.empty())
    throw std::invalid_argument(problem);
  for (const auto& name : selection.left_out) log::warn(fmt::format("topic {} is left out: {}", name, left_out_reason));
  Verdict verdict;
  if (!selection.unmatched.empty()) verdict.failures[""] = selection.unmatched_message();
  const auto access = co_await admission::survey_source(source);
  const auto hidden = co_await admission::survey_hidden_topics(source, config, access);
  for (const auto& objection : admission::judge_topic_patterns(hidden))
    if (const auto problem = problem_of(objection, config)) verdict.failures.try_emplace("", problem->text());
  const auto topics = co_await describe_topics(config, source, destination, selection.topics, verdict);
  std::vector<TopicPartition> partitions;
  for (const auto& [name, topic] : topics)
    for (std::int32_t index = 0; index < std::max(topic.selected.partitions, topic.selected.destination_partitions);
         ++index)
      partitions.push_back({name, index});

  ReadBudget budget(source.scheduler());
  JobPool<Comparison> comparisons(source.scheduler(), partitions.size(), [&](std::size_t i) {
    return compare_partition(source, destination, topics.at(partitions[i].topic), partitions[i].partition, budget);
  });
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    auto progress = observer.show_progress(partitions[i], budget);
    Comparison result;
    try {
      result = co_await comparisons.result(i);
    } catch (const std::runtime_error& error) {
      verdict.failures.try_emplace(partitions[i].topic, error.what());
      continue;
    }
    progress = {};
    const auto& topic = topics.at(partitions[i].topic);
    if (topic.record && topic.record->is_copied() && is_source_recreated(*topic.record, topic.selected))
      result.add_difference(result.from, "the source topic was deleted and recreated since the copy began");
    verdict.differences[partitions[i].topic] += result.differences;
    observer.on_compared(partitions[i], result);
  }
  co_await confirm_tombstones(destination, topics, verdict);
  try {
    verdict.groups = co_await verify_groups(config, source, destination, topics);
  } catch (const std::runtime_error& error) {
    verdict.failures.try_emplace("", error.what());
  }
  co_return verdict;
}

}  // namespace proxy::verification
