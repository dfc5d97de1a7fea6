#include "proxy/jobs/merge/import/position_change.hpp"

#include <fmt/format.h>

#include <ranges>
#include "proxy/jobs/merge/import/merge_group.hpp"
#include "proxy/jobs/merge/inspect/verify/verify.hpp"

namespace proxy::offset_import {
namespace {

using Place = WantedPosition::Place;

void refuse(PositionPlan& plan, std::string subject, std::string message, std::string remedy) {
  plan.refusals.add(refused::bad_offset, Severity::problem, {std::move(subject)}, std::move(message),
                    std::move(remedy));
}

void plan_change(const inspect::SurveyedPartition& partition, const WantedPosition& wanted, PositionPlan& plan) {
  const auto name = to_string(partition.from);
  const auto before = partition.position();
  // A position for a mistyped destination would lie in wait for a later merge.
  if (!before && !partition.has_destination)
    return refuse(plan, name, fmt::format("it was never merged into {}", partition.to.topic),
                  "Give this command the merge's file or all its options. A new merge begins at its `start`");
  if (wanted.place == Place::current && !before)
    return refuse(plan, name, "it has no position to confirm", "Name an offset, or `earliest`");
  const auto after = std::array{wanted.offset, partition.log_start, partition.stable_end, before.value_or(0)}.at(
      static_cast<std::size_t>(wanted.place));
  // A current position before the log start stays, so that the merge reports what was deleted.
  if (after > partition.end || (after < partition.log_start && wanted.place != Place::current))
    return refuse(plan, name,
                  fmt::format("offset {} is outside the source's log, which goes from {} to {}", after,
                              partition.log_start, partition.end),
                  "Name an offset in that range");
  const auto next = std::clamp(before.value_or(partition.start()), partition.log_start, partition.end);
  const auto resumed = std::max(after, partition.log_start);
  // A merge that was killed has written beyond its commit, and looks for those records only from there.
  const bool is_unclean = partition.details() != nullptr && !partition.details()->is_clean && after != before;
  const auto written_to = is_unclean ? partition.end : next;
  plan.changes.push_back({partition.from, before, after, before ? std::max<std::int64_t>(written_to - resumed, 0) : 0,
                          std::max<std::int64_t>(resumed - next, 0), partition.to.topic, partition.choice.serial});
}

Async<> put_requests(MergeClusters& clusters, const PositionPlan& plan, std::optional<std::int64_t> until) {
  std::vector<Async<>> writes;
  writes.reserve(plan.changes.size());
  for (const auto& change : plan.changes)
    writes.push_back(clusters.positions.put_request(
        {change.destination, clusters.source_id, change.partition}, until.transform([&](std::int64_t time) {
          return PositionRequest{change.after, change.before.value_or(-1), change.serial, time};
        })));
  for (auto& write : writes) co_await write;
}

// Instances look for requests when they list the topics, which is at least every 30 s. Their clocks may differ.
Async<> commit_through_instances(const group_move::NamedMerge& merge, const PositionPlan& plan) {
  using namespace std::chrono_literals;
  constexpr auto patience = 60s;
  const auto clusters = co_await inspect::open_clusters(merge.config, merge.source, merge.destination);
  auto& scheduler = clusters->scheduler;
  co_await clusters->positions.refresh();
  co_await put_requests(*clusters, plan, scheduler.timestamp() + 10min / 1ms);
  log::info("waiting up to a minute for the instances, which must have reloaded the file with `paused`");
  std::set<std::string> waiting;
  const kafka::Group group{plan.group};
  for (const auto deadline = scheduler.now() + patience;; co_await scheduler.sleep(500ms)) {
    const auto commits = co_await merge.source.group_offsets(group);
    waiting.clear();
    for (const auto& change : plan.changes)
      if (const auto commit = find_commit(*commits, change.partition);
          !commit || !commit->details || commit->details->serial <= change.serial)
        waiting.insert(to_string(change.partition));
    if (waiting.empty() || scheduler.now() > deadline) break;
  }
  co_await put_requests(*clusters, plan, std::nullopt);
  if (!waiting.empty())
    throw BlockedError(
        fmt::format("no instance has set the position of {} within {} s. Check that all instances have this release "
                    "and have loaded `paused`, or stop them. Then repeat the command",
                    list_of(waiting), patience.count()));
}

}  // namespace

Async<PositionPlan> plan_positions(const group_move::NamedMerge& merge, std::vector<WantedPosition> wanted) {
  const auto clusters = co_await inspect::open_clusters(merge.config, merge.source, merge.destination);
  PositionPlan plan{clusters->group};
  co_await merge.source.retry(
      [&](kafka::Freshness) { return merge.source.probe_group(plan.group, kafka::Permission::read); });
  const auto selection = select_topics(merge.config, "", merge.source.metadata(), {});
  co_await inspect::require_own_source_id(*clusters, selection);
  auto obstacle = co_await find_running_merge(*clusters);
  plan.is_running = obstacle && std::ranges::all_of(
                                    wanted, [&](const WantedPosition& one) { return clusters->is_paused(one.topic); });
  if (obstacle && !plan.is_running) {
    if (merge.config.is_from_file())
      obstacle->remedy += ". Or add the topics to `paused`, and let the instances reload the file";
    plan.refusals.add(*obstacle);
  }

  inspect::TopicList list;
  auto partitions = co_await survey(*clusters, selection, list, inspect::NewTopics::as_they_are);
  if (!list.findings.all().empty()) throw BlockedError(list.findings.all().front().text());
  co_await inspect::add_commits_without_destination(*clusters, partitions);
  std::multimap<std::string_view, const inspect::SurveyedPartition*> by_topic;
  for (const auto& partition : partitions) by_topic.emplace(partition.from.topic, &partition);
  std::set<TopicPartition> named;
  for (const auto& one : wanted) {
    bool is_found = false;
    for (auto [at, end] = by_topic.equal_range(one.topic); at != end; ++at) {
      const auto& partition = *at->second;
      if (one.partition.value_or(partition.from.partition) != partition.from.partition) continue;
      is_found = true;
      if (!named.insert(partition.from).second)
        refuse(plan, to_string(partition.from), "it is named twice", "Give it one position");
      else
        plan_change(partition, one, plan);
      if (plan.is_running && !partition.is_being_merged) plan.refusals.add(*obstacle);  // no instance owns it
      if (!plan.is_running && partition.is_being_merged && !plan.refusals.has(refused::members))
        plan.refusals.add(refused::members, Severity::problem, {one.topic}, "a merge in another group copies it",
                          "Stop all its instances");
    }
    if (!is_found)
      refuse(plan, one.partition ? fmt::format("{}-{}", one.topic, *one.partition) : one.topic,
             "the source has no such partition for this merge", "Use the source's topic name and partition number");
  }
  co_return plan;
}

Async<Findings> commit_positions(const group_move::NamedMerge& merge, std::vector<WantedPosition> wanted,
                                 PositionPlan plan) {
  auto again = co_await plan_positions(merge, std::move(wanted));
  const auto place = [](const PositionChange& one) { return std::tie(one.partition, one.before); };
  if (again.refusals.all().empty() && !std::ranges::equal(plan.changes, again.changes, {}, place, place))
    again.refusals.add(refused::changed, Severity::problem, {},
                       "the merge's positions have changed during this command",
                       "Make sure that the merge has stopped, and repeat the command");
  if (!again.refusals.all().empty()) co_return again.refusals;
  if (again.is_running) {
    for (auto [now, planned] : std::views::zip(again.changes, plan.changes)) planned.serial = now.serial;
    co_await commit_through_instances(merge, plan);
    co_return Findings();
  }
  kafka::GroupOffsets offsets;
  for (const auto& change : plan.changes) offsets[change.partition] = {change.after};
  co_await commit_from_outside(merge.source, plan.group, std::move(offsets));
  co_return Findings();
}

}  // namespace proxy::offset_import
