#include "proxy/jobs/merge/import/offset_import.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/patterns.hpp"
#include "proxy/jobs/merge/import/import_rules.hpp"
#include "proxy/jobs/merge/import/merge_group.hpp"
#include "proxy/jobs/merge/inspect/verify/verify.hpp"

namespace proxy::offset_import {
namespace {

std::string some_of(const std::set<std::string>& names) {
  constexpr std::ptrdiff_t count_max = 20;
  const auto count = std::min(std::ssize(names), count_max);
  return fmt::format("{}{}", fmt::join(names.begin(), std::next(names.begin(), count), ", "),
                     count < std::ssize(names) ? " and more" : "");
}

std::string missing_topic(const kafka::Metadata& destination, const std::string& name) {
  std::set<std::string> candidates;
  for (const auto& [topic, metadata] : destination.topics)
    if (metadata.partitions() > 0 && (!topic.starts_with("__") || topic.starts_with("__amazon_msk_connect_")) &&
        topic.contains("offsets"))
      candidates.insert(topic);
  return fmt::format(
      "the destination has no topic {}, or it may not be described. Name the copier's "
      "offset.storage.topic with --offsets-topic or its alias with --alias, and grant Read on it{}",
      name, candidates.empty() ? "" : ". The destination has " + some_of(candidates));
}

Async<CopierOffsets> read_group_offsets(kafka::Client& source, std::string group, ImportPlan& plan) {
  plan.origin = fmt::format("group {} at the source", group);
  const auto types = co_await group_move::list_group_types(source);
  const auto state = co_await group_move::read_group_state(source, types, group);
  if (state.members > 0 || state.has_pending_offsets)
    plan.refuse(
        refused::members,
        fmt::format("the group {} has {}", group, state.members > 0 ? "members" : "offsets in an open transaction"),
        "Stop the copier; a member that was killed stays until its session times out");
  CopierOffsets offsets;
  for (const auto& [partition, offset] : state.offsets)
    if (offset >= 0) offsets[partition][group] = {offset};
  if (offsets.empty())
    plan.refuse(refused::no_offsets, fmt::format("the group {} has no offsets at the source", group), "Check its name");
  co_return offsets;
}

// The destination topics that have had a record.
Async<std::set<std::string>> written_topics(kafka::Client& destination, std::set<std::string> names) {
  std::vector<std::pair<std::string, Async<std::int64_t>>> ends;
  for (const auto& name : names) {
    const auto& listed = destination.metadata().topics;
    const auto count = listed.contains(name) ? listed.at(name).partitions() : 0;
    for (TopicPartition partition{name}; partition.partition < count; ++partition.partition)
      ends.emplace_back(name, destination.offset(partition, kafka::OffsetSpec::high_watermark));
  }
  std::set<std::string> written;
  for (auto& entry : ends)
    if ((co_await entry.second) > 0) written.insert(entry.first);
  co_return written;
}

// Kafka Connect keeps the offsets of a deleted topic, and does not know its ID.
Async<bool> is_newer_than(kafka::Client& source, const inspect::SurveyedPartition& partition, std::int64_t time,
                          kafka::Freshness freshness) {
  const auto leader = co_await source.leader(partition.from, freshness);
  const auto first_newer = co_await source.offset_at(partition.from, leader, time + 1);
  co_return first_newer == partition.log_start;
}

// The partitions whose oldest record is newer than the copier's stored offset.
Async<std::set<TopicPartition>> newer_than_offsets(kafka::Client& source,
                                                   std::span<const inspect::SurveyedPartition> partitions,
                                                   const CopierOffsets& offsets) {
  constexpr std::size_t pending_max = 2000;  // each takes some kilobytes
  std::set<TopicPartition> newer;
  while (!partitions.empty()) {
    std::map<TopicPartition, Async<bool>> pending;
    for (; !partitions.empty() && pending.size() < pending_max; partitions = partitions.subspan(1)) {
      const auto& partition = partitions.front();
      std::int64_t time = -1;
      if (offsets.contains(partition.from))
        for (const auto& entry : offsets.at(partition.from)) time = std::max(time, entry.second.stored_at.value_or(-1));
      if (time >= 0)
        pending[partition.from] =
            source.retry(std::bind_front(is_newer_than, std::ref(source), std::cref(partition), time));
    }
    for (auto& entry : pending)
      if (co_await entry.second) newer.insert(entry.first);
  }
  co_return newer;
}

Async<> plan_partitions(MergeClusters& clusters, const CopierOffsets& offsets, ImportPlan& plan) {
  auto selection = select_topics(clusters.config, "", clusters.source.metadata(), {});
  co_await inspect::require_own_source_id(clusters, selection);
  for (const auto& pattern : selection.unmatched)
    if (const auto name = config::as_topic_name(pattern); name && !matches(clusters.config.exclude, *name))
      plan.refuse(
          refused::not_checked,
          fmt::format("the source lacks topic {}, or it may not be described, so it would get no position", *name),
          "Correct its name, grant Read on it, or import this merge alone, and leave the topic out with --exclude");
  const auto running = co_await find_running_merge(clusters);
  if (running) plan.refuse(*running->type, running->message, running->remedy);

  inspect::TopicList list;
  auto partitions = co_await survey(clusters, selection, list, inspect::NewTopics::as_they_are);
  for (const auto& failure : list.findings.all()) plan.refuse(refused::not_checked, failure.text());
  std::set<std::string> destinations;
  for (const auto& partition : partitions) destinations.insert(partition.to.topic);
  const auto written = co_await written_topics(clusters.destination, std::move(destinations));
  co_await inspect::add_commits_without_destination(clusters, partitions);
  const auto newer = co_await newer_than_offsets(clusters.source, partitions, offsets);
  for (const auto& partition : partitions) {
    const CopyFacts facts{written.contains(partition.to.topic), newer.contains(partition.from)};
    const auto stored = offsets.find(partition.from);
    plan_partition(partition.route(clusters), partition, stored == offsets.end() ? ConnectorOffsets() : stored->second,
                   facts, plan);
  }
}

Async<> commit_positions(kafka::Client& source, const ImportPlan& plan) {
  kafka::GroupOffsets offsets;
  for (const auto& one : plan.partitions)
    if (one.position) offsets[one.partition] = imported_commit(*one.position);
  return commit_from_outside(source, plan.group, std::move(offsets));
}

// Retention may go on meanwhile.
bool is_same_import(const PartitionImport& a, const PartitionImport& b) {
  return std::tie(a.partition, a.copier_offset, a.before) == std::tie(b.partition, b.copier_offset, b.before);
}

}  // namespace

Async<CopierOffsets> OffsetImport::read_connect_offsets(MergeClusters& clusters, ImportPlan& plan) {
  const auto alias = request_.alias.value_or(clusters.source_id);
  const auto name =
      request_.offsets_topic.empty() ? fmt::format("mm2-offsets.{}.internal", alias) : request_.offsets_topic;
  plan.origin = fmt::format("alias {} in topic {}", alias, name);
  const auto& destination = clusters.destination.metadata();
  if (!destination.topics.contains(name) || destination.topics.at(name).partitions() == 0) {
    plan.refuse(refused::no_offsets, missing_topic(destination, name));
    co_return CopierOffsets();
  }
  auto& topic = offsets_topics_[name];
  try {
    co_await topic.catch_up(clusters.destination, name, request_.timeout);
  } catch (const std::runtime_error& error) {
    throw BlockedError(fmt::format("topic {} cannot be read: {}", name, error.what()));
  }
  auto offsets = topic.offsets().of(alias, request_.connector);
  if (!offsets.empty()) co_return offsets;
  const auto origins = topic.offsets().origins();
  plan.refuse(refused::no_offsets,
              fmt::format("topic {} has no offset for the alias '{}'{}. {}", name, alias,
                          request_.connector.empty() ? "" : " and the connector " + request_.connector,
                          origins.empty() ? "It has none of MirrorMaker 2 at all. Check --offsets-topic, and stop "
                                            "MirrorMaker cleanly, because a new one may not have stored any yet"
                                          : "Choose with --alias and --connector from " + some_of(origins)));
  co_return offsets;
}

Async<ImportPlan> OffsetImport::plan_merge(const group_move::NamedMerge& merge) {
  ImportPlan plan{.merge = merge.config.is_from_file() ? merge.config.name : "",
                  .translates_schemas = merge.config.translates_schemas()};
  std::unique_ptr<MergeClusters> clusters;
  try {
    clusters = co_await inspect::open_clusters(merge.config, merge.source, merge.destination);
    plan.source_id = clusters->source_id;
    plan.group = clusters->group;
    // Otherwise a dry run would pass without the permission to commit.
    co_await merge.source.retry(
        [&](kafka::Freshness) { return merge.source.probe_group(plan.group, kafka::Permission::read); });
    // The copier's offsets come before the source's ends, so that they exceed those only if they are wrong.
    auto reading = request_.copier_group.empty() ? read_connect_offsets(*clusters, plan)
                                                 : read_group_offsets(merge.source, request_.copier_group, plan);
    const auto offsets = co_await reading;
    if (!offsets.empty()) co_await plan_partitions(*clusters, offsets, plan);
  } catch (const std::runtime_error& error) {
    if (clusters)
      plan.refuse(refused::not_checked, error.what());
    else
      plan.error = error.what();
  }
  co_return plan;
}

// The merges take turns, so that the memory does not grow with their number.
Async<> OffsetImport::plan() {
  for (const auto& merge : merges_) plans_.push_back(co_await plan_merge(merge));
}

Async<> OffsetImport::commit() {
  for (std::size_t index = 0; index < plans_.size(); ++index) {
    auto& plan = plans_[index];
    if (!plan.may_commit(request_)) continue;
    auto again = co_await plan_merge(merges_[index]);
    if (again.may_commit(request_) && !std::ranges::equal(plan.partitions, again.partitions, is_same_import))
      again.refuse(refused::changed,
                   "the copier's offsets, the merge's positions or the topics have changed during this command",
                   "Make sure that the copier and the merge have stopped, and repeat the command");
    if (!again.may_commit(request_)) {
      plan = std::move(again);
      continue;
    }
    try {
      co_await commit_positions(merges_[index].source, plan);
      plan.is_committed = true;
    } catch (const std::runtime_error& error) {
      plan.error = error.what();
    }
  }
}

}  // namespace proxy::offset_import
