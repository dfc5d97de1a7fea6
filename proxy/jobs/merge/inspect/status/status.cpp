#include "proxy/jobs/merge/inspect/status/status.hpp"

#include <fmt/format.h>

#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/copy/reading/log_scanner.hpp"
#include "proxy/jobs/merge/inspect/earlier_copies/obstacles.hpp"
#include "proxy/jobs/merge/inspect/status/group_status.hpp"
#include "proxy/jobs/merge/model/partition_findings.hpp"
#include "proxy/jobs/merge/position/takeover.hpp"
#include "proxy/jobs/merge/topics/merged_topics.hpp"

namespace proxy::inspect {
namespace {

struct PartitionReport {
  PartitionLag lag;
  std::vector<Finding> findings;
};

// An instance that may write nothing at the destination cannot store its finding there either.
Async<Finding> explain_stall(kafka::Client& destination, std::string topic) {
  auto finding = stall();
  const auto permissions = co_await destination.topic_permissions(topic);
  if (permissions.lacks(kafka::Permission::write))
    finding.remedy = fmt::format(
        "The instances' logs have the cause. If they log in like this command, the ACLs deny them Write on {} at the "
        "destination. Remove any DENY, and grant it: {}",
        topic, destination.cluster().grant_advice({{"Write"}, {preflight::topic_resource(topic)}}));
  co_return finding;
}

Async<PartitionReport> state_of(MergeClusters& clusters, const SurveyedPartition& partition,
                                verification::ReadBudget& budget, Obstacles& obstacles) {
  if (!partition.failure.empty()) throw std::runtime_error(partition.failure);
  PartitionReport state;
  auto& lag = state.lag;
  const auto next = std::max(partition.position().value_or(partition.first_offset), partition.log_start);
  lag = {partition.from.partition,
         partition.position(),
         partition.end,
         std::max<std::int64_t>(partition.end - next, 0),
         std::nullopt,
         partition.details() ? partition.details()->doubts : 0};

  const verification::Log log{clusters.source, partition.from, "source", partition.settings->is_source_compacted};
  verification::ReadShare share{budget};
  verification::LogScanner scanner(log, share, next, partition.stable_end);
  const auto waiting = co_await scanner.find_record();
  if (waiting)
    lag.behind_ms = std::max<std::int64_t>(clusters.scheduler.timestamp() - waiting->timestamp, 0);
  else if (std::max(next, partition.stable_end) >= partition.end)
    lag.behind_ms = 0;
  if (const auto open = find_transaction(clusters, partition); open && !lag.behind_ms) {
    lag.behind_ms = std::max<std::int64_t>(clusters.scheduler.timestamp() - open->since, 0);
    lag.is_held = true;
  }

  const auto route = partition.route(clusters);
  if (auto lost = loss_finding(clusters, partition)) state.findings.push_back(std::move(*lost));
  if (auto withheld = withheld_records(route, partition.details() ? partition.details()->withheld : 0))
    state.findings.push_back(std::move(*withheld));
  const auto held = find_long_transaction(clusters, partition);
  if (held) state.findings.push_back(*held);
  const auto obstacle = co_await obstacles.find(partition);
  if (obstacle) state.findings.push_back(*obstacle);
  // A stored finding without an expiry time describes the state of a running instance. So it is shown only while the
  // topic is being merged, and only if this command has found no more recent cause.
  const bool is_reset = partition.choice.position && !partition.choice.position->commit.pair;
  bool is_explained = obstacle.has_value();
  if (const auto stored = clusters.positions.find(route.key()); stored && !partition.choice.outdated)
    for (const auto& [reported, until] : stored->findings) {
      const auto finding = with_acceptance(route, reported);
      const bool is_problem = finding.severity == Severity::problem;
      if (is_problem && (is_reset || finding.is(merge_found::records_deleted))) continue;  // the commit tells
      if (until > 0 ? until <= clusters.scheduler.timestamp() : !partition.is_being_merged || obstacle) continue;
      state.findings.push_back(finding);
      if (is_problem && until > 0 && !partition.is_committed()) state.findings.back().remedy = "Let the merge go on";
      is_explained = is_explained || (is_problem && until == 0);
    }
  if (partition.is_being_merged && !is_explained && partition.details() != nullptr && partition.details()->is_stalled)
    state.findings.push_back(co_await explain_stall(clusters.destination, partition.to.topic));
  // The stored findings trail the commits by seconds.
  if (lag.offsets == 0)
    std::erase_if(state.findings, [](const Finding& one) {
      return one.is(merge_found::small_batches) || one.is(merge_found::throttled);
    });
  co_return state;
}

void judge_topic(const MergedTopicStatus& topic, Findings& findings) {
  const auto explains = [&](const Finding& one) {
    return stops_records(one) && one.subjects.contains(topic.name) && !one.is(merge_found::open_transaction);
  };
  if (!topic.is_being_merged() && topic.lag() > 0 && std::ranges::none_of(findings.all(), explains)) {
    if (topic.activity == Activity::starting)
      findings.add(merge_found::not_running, Severity::problem, {topic.name},
                   fmt::format("records wait for the merge into {}, which is starting", topic.destination),
                   "Repeat the command in some seconds. If this lasts, the log of `serve` says why");
    else
      findings.add(merge_found::not_running, Severity::problem, {topic.name},
                   fmt::format("records wait, and no instance merges the topic into {}", topic.destination),
                   "Start the merge, or give this command the options that it runs with");
  }
  if (topic.activity == Activity::paused)
    findings.add(
        paused_topic(topic.name, topic.source_retention, std::chrono::milliseconds(topic.behind_ms().value_or(0))));
  const auto is_hold = [&](const Finding& one) {
    return one.is(merge_found::open_transaction) && one.subjects.contains(topic.name);
  };
  const bool is_held = !topic.behind_ms() || std::ranges::any_of(topic.partitions, &PartitionLag::is_held);
  if (is_held && std::ranges::none_of(findings.all(), is_hold))
    findings.add(merge_found::open_transaction, Severity::warning, {topic.name},
                 "records in and after an open transaction are merged when it ends");
  if (const auto doubts = topic.doubts(); doubts > 0)
    findings.add(
        merge_found::doubts, Severity::warning, {topic.name},
        fmt::format("records may be stored twice: the merge was in doubt {} time{}", doubts, doubts == 1 ? "" : "s"),
        "`mirrorpid verify` finds the duplicates of records that the source still has");
}

// An instance commits that it is stalled, unless it has never found its position. So partitions
// whose records have long been waiting are watched until one of them advances.
Async<bool> makes_progress(MergeClusters& clusters, std::map<TopicPartition, std::int64_t> positions) {
  for (const auto deadline = clusters.scheduler.now() + stall_limit; clusters.scheduler.now() < deadline;) {
    const auto commits = co_await clusters.source.group_offsets({clusters.group});
    for (const auto& [partition, position] : positions)
      if (const auto commit = find_commit(*commits, partition); commit && commit->position > position) co_return true;
    co_await clusters.scheduler.sleep(std::chrono::milliseconds(500));
  }
  co_return false;
}

}  // namespace

std::int64_t MergedTopicStatus::lag() const {
  std::int64_t sum = 0;
  for (const auto& partition : partitions) sum += partition.offsets;
  return sum;
}

std::optional<std::int64_t> MergedTopicStatus::behind_ms() const {
  std::int64_t longest = 0;
  for (const auto& partition : partitions) longest = std::max(longest, partition.behind_ms.value_or(0));
  const bool is_hidden = std::ranges::any_of(partitions, [](const PartitionLag& one) { return !one.behind_ms; });
  return longest == 0 && is_hidden ? std::nullopt : std::optional(longest);
}

std::uint64_t MergedTopicStatus::doubts() const {
  std::uint64_t sum = 0;
  for (const auto& partition : partitions) sum += partition.doubts;
  return sum;
}

Async<MergeStatus> merge_status(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                                Activity unsubscribed) {
  const auto clusters = co_await open_clusters(config, source, destination);
  MergedTopics topics(*clusters, kafka::AdminMode::validate_only);
  co_await topics.pass();
  MergeStatus status{{.unlisted = topics.unlisted().names(), .findings = Findings(topics.findings())}};
  for (const auto& entry : topics.topics())
    if (!entry.second.delay.empty()) status.add_failure(entry.first, entry.second.delay);
  const auto& selection = *topics.selection();
  const auto partitions = co_await survey_partitions(*clusters, selection, status, NewTopics::awaited);
  verification::ReadBudget budget(clusters->scheduler);
  Obstacles obstacles(*clusters);
  const verification::JobPool<PartitionReport> states(clusters->scheduler, partitions.size(), [&](std::size_t index) {
    return source.retry(
        [&, index](kafka::Freshness) { return state_of(*clusters, partitions[index], budget, obstacles); });
  });
  std::map<TopicPartition, std::int64_t> overdue;
  std::map<std::string, std::map<std::int32_t, std::string>> failures;
  for (std::size_t index = 0; index < partitions.size(); ++index) {
    const auto& partition = partitions[index];
    PartitionReport state;
    try {
      state = co_await states.result(index);
    } catch (const std::runtime_error& error) {
      failures[partition.from.topic][partition.from.partition] = error.what();
      continue;
    }
    if (status.topics.empty() || status.topics.back().name != partition.from.topic) {
      const auto subscribed = clusters->is_paused(partition.from.topic) ? Activity::paused : Activity::running;
      status.topics.push_back({partition.from.topic, partition.to.topic,
                               partition.is_being_merged ? subscribed : unsubscribed,
                               partition.settings->source_retention});
    }
    status.topics.back().partitions.push_back(state.lag);
    if (status.topics.back().activity == Activity::running && !state.lag.is_held &&
        state.lag.behind_ms > std::chrono::milliseconds(stall_limit).count())
      overdue[partition.from] = state.lag.position.value_or(-1);
    for (const auto& finding : state.findings) status.findings.add(of_topic(finding, partition.from));
  }
  for (const auto& entry : failures) status.add_failures(entry.first, entry.second);
  for (auto& topic : status.topics) {
    topic.unmeasured = failures[topic.name].size();
    judge_topic(topic, status.findings);
  }
  bool is_advancing = true;
  for (const auto& problem : status.findings.all())
    if (problem.severity != Severity::warning)
      std::erase_if(overdue, [&](const auto& entry) {
        return problem.subjects.empty() || problem.subjects.contains(entry.first.topic);
      });
  if (!overdue.empty()) is_advancing = co_await makes_progress(*clusters, overdue);
  if (!is_advancing) {
    auto finding = co_await explain_stall(destination, clusters->destination_of(overdue.begin()->first.topic));
    for (const auto& entry : overdue) finding.subjects.insert(entry.first.topic);
    status.findings.add(std::move(finding));
  }
  if (!config.groups.empty()) {
    auto report = co_await group_status(*clusters, topics);
    status.groups = std::move(report.groups);
    for (auto& finding : report.findings) status.findings.add(std::move(finding));
  }
  for (auto& topic : status.topics) {
    const auto blocks = [&](const Finding& one) {
      return stops_records(one) && one.subjects.contains(topic.name) && !one.is(merge_found::open_transaction) &&
             !one.is(merge_found::group_behind) && !one.is(merge_found::source_fenced) &&
             !one.is(merge_found::not_running);
    };
    topic.is_blocked = (topic.activity == Activity::starting || topic.activity == Activity::running) &&
                       std::ranges::any_of(status.findings.all(), blocks);
  }
  co_await complete_list(*clusters, topics.unlisted(), selection, status);
  std::erase_if(status.topics, [&](const MergedTopicStatus& topic) { return status.unlisted.contains(topic.name); });
  co_return status;
}

}  // namespace proxy::inspect
