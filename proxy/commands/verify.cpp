#include <fmt/format.h>
#include <unistd.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/base/finally.hpp"
#include "proxy/commands/mirror_common.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/mirror/readiness/presentation.hpp"
#include "proxy/mirror/readiness/recorded_topics.hpp"
#include "proxy/mirror/verify/comparison.hpp"
#include "proxy/mirror/verify/discovery.hpp"
#include "proxy/net/event_loop.hpp"

namespace proxy {
namespace {

using verification::ComparedTopic;
using verification::Comparison;
using verification::JobPool;
using verification::ReadBudget;

void print_text(const kafka::TopicPartition& partition, const Comparison& result) {
  for (const auto& [offset, what] : result.examples)
    print(fmt::format("{} offset {}: {}", to_string(partition), offset, what));
  auto line = fmt::format("{}: offsets {} to {}, {} records the same, {} different", to_string(partition), result.from,
                          result.to, result.records, result.differences);
  if (result.compacted > 0) line += fmt::format(", {} compacted on one side", result.compacted);
  if (result.from > result.source_start)
    line += fmt::format("; the destination begins {} offsets later", result.from - result.source_start);
  if (result.expired > 0)
    line += fmt::format("; {} records past the topic's retention are missing at the destination", result.expired);
  if (result.retained > 0)
    line += fmt::format("; the destination keeps {} records from before the source's log start", result.retained);
  if (result.promoted_at) line += fmt::format("; promoted at offset {}", *result.promoted_at);
  print(line);
}

boost::json::object to_json(const kafka::TopicPartition& partition, const Comparison& result) {
  boost::json::array examples;
  for (const auto& [offset, what] : result.examples) examples.push_back({{"offset", offset}, {"what", what}});
  return {{"topic", partition.topic},
          {"partition", partition.partition},
          {"from", result.from},
          {"to", result.to},
          {"records", result.records},
          {"compacted", result.compacted},
          {"expired", result.expired},
          {"retained", result.retained},
          {"differences", result.differences},
          {"examples", std::move(examples)}};
}

// Keeps a status line on the terminal until it is cancelled.
Async<> show_progress(Scheduler& scheduler, kafka::TopicPartition partition, const ReadBudget& budget) {
  if (isatty(STDERR_FILENO) != 1) co_return;
  const Finally clear([] { log::show_below(""); });
  for (;;) {
    log::show_below(fmt::format("comparing {}, {} MiB read\n", to_string(partition), budget.bytes_read >> 20));
    co_await scheduler.sleep(std::chrono::seconds(1));
  }
}

void print_text(const GroupComparison& groups) {
  for (const auto& [group, differences] : differences_by_group(groups)) {
    for (const auto& one : differences) print(log::printable(fmt::format("group {}: {}", group, describe(one))));
    if (differences.empty()) print(log::printable(fmt::format("group {}: in sync", group)));
  }
  for (const auto& group : groups.unchecked)
    print(log::printable(fmt::format("group {}: not compared: a cluster has no API for share group offsets", group)));
}

GroupComparison verify_groups(EventLoop& loop, kafka::Client& source, kafka::Client& destination, config::Mirror config,
                              const std::map<std::string, ComparedTopic>& topics) {
  std::set<std::string> names, mirror_groups;
  std::chrono::seconds patience{0};
  for (const auto& [name, topic] : topics) {
    names.insert(name);
    if (!topic.is_promoted()) patience = std::chrono::seconds(7);  // two rounds of a running mirror
    if (topic.record != nullptr) mirror_groups.insert(topic.record->mirror.group);
  }
  if (config.group.empty() && !mirror_groups.empty()) config.group = *mirror_groups.begin();
  auto result = loop.run(compare_live_groups(config, source, destination, names, patience));
  std::erase_if(result.groups, [&](const kafka::Group& group) { return mirror_groups.contains(group.id); });
  // After a promotion, consumers continue at the destination.
  std::erase_if(result.differences, [&](const GroupDifference& one) {
    return mirror_groups.contains(one.group) ||
           (one.destination > one.source && topics.at(one.partition.topic).is_promoted());
  });
  for (const auto& pattern : config.groups)
    if (std::ranges::none_of(result.groups, [&](const kafka::Group& group) { return matches({pattern}, group.id); }))
      log::warn("no group that matches " + pattern + " has offsets for these topics at the source");
  return result;
}

int compare_topics(EventLoop& loop, kafka::Client& source, kafka::Client& destination,
                   const std::vector<SelectedTopic>& selected, const MirrorCommand& command) {
  const auto format = command.format;
  const auto records = loop.run(load_current_records(destination, command.mirror.name));
  const auto unlisted = unlisted_sources(command.mirror, records, source.metadata(), destination.metadata());
  if (const auto hidden = loop.run(hidden_topics(source, unlisted)); !hidden.empty())
    throw std::runtime_error("topic " + hidden.front() +
                             " has a copy, but may not be described at the source. Grant Describe, or exclude it");
  JobPool<ComparedTopic> descriptions(loop, selected.size(), [&](std::size_t i) {
    return verification::describe_topic(source, destination, selected[i]);
  });
  std::map<std::string, ComparedTopic> topics;
  std::vector<kafka::TopicPartition> partitions;
  for (std::size_t i = 0; i < selected.size(); ++i) {
    topics[selected[i].name] = loop.run(descriptions.result(i));
    const auto* record = record_of(records, selected[i].destination_name);
    if (record != nullptr && record->source_cluster_id == source.metadata().cluster_id)
      topics[selected[i].name].record = record;
    for (std::int32_t index = 0; index < std::max(selected[i].partitions, selected[i].destination_partitions); ++index)
      partitions.push_back({selected[i].name, index});
  }

  ReadBudget budget(loop);
  JobPool<Comparison> comparisons(loop, partitions.size(), [&](std::size_t i) {
    return verification::compare_partition(source, destination, topics.at(partitions[i].topic), partitions[i].partition,
                                           budget);
  });
  boost::json::array rows;
  std::uint64_t differences = 0;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    auto progress = show_progress(loop, partitions[i], budget);
    const auto result = loop.run(comparisons.result(i));
    progress = {};
    differences += result.differences;
    if (format == Format::json)
      rows.push_back(to_json(partitions[i], result));
    else
      print_text(partitions[i], result);
  }
  const auto groups = verify_groups(loop, source, destination, command.mirror, topics);
  differences += groups.differences.size() + groups.unchecked.size();
  if (format == Format::text) {
    print_text(groups);
    print(differences == 0 ? "the same" : fmt::format("{} differences", differences));
  } else if (command.mirror.groups.empty()) {
    print(boost::json::serialize(rows));
  } else {
    print(boost::json::serialize(boost::json::object{
        {"partitions", std::move(rows)},
        {"groups", groups_json(groups)},
        {"unchecked_groups", boost::json::array(groups.unchecked.begin(), groups.unchecked.end())}}));
  }
  return differences == 0 ? exit_done : exit_findings;
}

}  // namespace

int verify(MirrorCommand command) {
  log::configure(command.log_level, command.format == Format::json);
  if (!prepare(command)) return exit_usage;
  try {
    EventLoop loop;
    kafka::Client source(loop, command.mirror.source, "source"), destination(loop, command.destination, "destination");
    const auto selection =
        loop.run(verification::discover_topics(command.mirror, source, destination, kafka::Client::Use::read));
    if (source.metadata().cluster_id == destination.metadata().cluster_id && command.mirror.topic_prefix.empty()) {
      complain("--from and --to are the same cluster: each topic would be compared with itself");
      return exit_usage;
    }
    return compare_topics(loop, source, destination, selection.topics, command);
  } catch (const std::runtime_error& error) {
    std::fflush(stdout);  // keeps the order where both streams go to one file
    complain(error.what());
    return exit_failed;
  }
}

}  // namespace proxy
