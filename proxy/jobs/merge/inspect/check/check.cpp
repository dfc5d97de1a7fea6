#include "proxy/jobs/merge/inspect/check/check.hpp"

#include <fmt/format.h>

#include <ranges>

#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/merge/inspect/check/group_checks.hpp"
#include "proxy/jobs/merge/inspect/check/registry_checks.hpp"
#include "proxy/jobs/merge/inspect/check/rehearsal.hpp"
#include "proxy/jobs/merge/inspect/check/shared_topics.hpp"
#include "proxy/jobs/merge/inspect/earlier_copies/obstacles.hpp"
#include "proxy/jobs/merge/inspect/earlier_copies/start_rules.hpp"
#include "proxy/jobs/merge/model/partition_findings.hpp"
#include "proxy/jobs/merge/model/positions_topic.hpp"
#include "proxy/jobs/merge/topics/merged_topics.hpp"

namespace proxy::preflight {
namespace {

Async<> require_topic_acls(MergeClusters& clusters, std::string topic, MissingAcls& at_source,
                           MissingAcls& at_destination) {
  using enum kafka::Permission;
  const auto reading = co_await clusters.source.topic_permissions(topic);
  at_source.require({Severity::problem, "to read the topics", {read, describe_configs}}, topic_resource(topic),
                    reading);
  const auto target = clusters.destination_of(topic);
  const auto writing = co_await permissions_to_own(clusters.destination, at_destination, target);
  const auto resource = topic_resource(target);
  at_destination.require(
      {Severity::problem, "to write the records, and to find them after a failure", {create, read, write}}, resource,
      writing);
  if (clusters.config.alter_topics == config::AlterTopics::all)
    at_destination.require({Severity::warning,
                            "to raise the topics' partition counts and limits to the source's",
                            {describe_configs, alter, alter_configs}},
                           resource, writing);
}

Async<> check_merge_acls(MergeClusters& clusters, CopyReport& report) {
  MissingAcls at_source, at_destination;
  std::list<Async<>> checks;
  for (const auto& topic : report.selection.topics)
    checks.push_back(require_topic_acls(clusters, topic.name, at_source, at_destination));
  for (auto& check : checks) co_await check;
  const auto keeping = co_await permissions_to_own(clusters.destination, at_destination, positions_topic_name);
  using kafka::Permission;
  at_destination.require({Severity::problem,
                          "to keep positions at the destination",
                          {Permission::create, Permission::read, Permission::write}},
                         topic_resource(positions_topic_name), keeping);
  const std::array sides{std::pair(&clusters.source, &at_source), std::pair(&clusters.destination, &at_destination)};
  for (const auto& [cluster, missing] : sides) {
    const auto following = co_await cluster->topic_permissions(records_topic_name);
    missing->require({Severity::warning, "to keep positions when a topic moves", {Permission::read}},
                     topic_resource(records_topic_name), following);
  }
  if (co_await at_source.is_denied(clusters.source.probe_group(clusters.group, kafka::Permission::read)))
    at_source.add({Severity::problem, "for the merge's consumer group", {kafka::Permission::read}},
                  group_resource(clusters.group));
  at_source.report(clusters.source, report);
  at_destination.report(clusters.destination, report);
}

// Other checks report a missing ACL or API.
Async<> check_positions_topic(MergeClusters& clusters, MergeReport& report) {
  auto& destination = clusters.destination;
  const auto permissions = co_await destination.topic_permissions(positions_topic_name);
  if (permissions.exists) co_return;
  auto topic = positions_topic(destination);
  try {
    co_await topic.create(kafka::AdminMode::validate_only);
    report.plan.push_back({TopicChange::Kind::create, topic.name(), 1});
  } catch (const kafka::Error& error) {
    if (error.code() == kafka::Code::no_response) throw;
    if (error.is_authorization_failure() || error.code() == kafka::Code::unsupported_api) co_return;
    report.add(found::own_topic_refused, Severity::problem, {},
               fmt::format("the destination refuses the topic {}, which keeps a copy of the merge's positions: {}",
                           topic.name(), error.what()),
               fmt::format("Create it yourself, with `{} --create --topic {} --partitions 1 --config "
                           "cleanup.policy=compact`",
                           destination.cluster().tool_command("kafka-topics.sh"), topic.name()));
  }
}

// The topics that no problem so far keeps from being merged.
Selection ready_topics(const CopyReport& report) {
  auto selection = report.selection;
  std::erase_if(selection.topics, [&](const SelectedTopic& topic) { return would_wait(report, topic.name); });
  return selection;
}

// Returns the partitions, each with the place where it would go on.
Async<std::vector<inspect::SurveyedPartition>> check_positions(MergeClusters& clusters, MergeReport& report) {
  const auto note_unchecked = [&](Finding::Subjects topics, const std::string& cause) {
    report.add(found::unchecked, Severity::warning, std::move(topics), "the positions are not checked: " + cause);
  };
  inspect::TopicList list;
  const auto selection = ready_topics(report);
  auto partitions = co_await inspect::survey(clusters, selection, list, inspect::NewTopics::as_they_are);
  for (const auto& failure : list.findings.all()) note_unchecked(failure.subjects, failure.message);
  inspect::Obstacles finder(clusters);
  std::vector<Async<std::optional<Finding>>> pending;
  pending.reserve(partitions.size());
  for (const auto& partition : partitions) pending.push_back(finder.find(partition));
  for (auto [partition, search] : std::views::zip(partitions, pending)) {
    try {
      const auto obstacle = co_await search;
      if (finder.beginnings().contains(partition.from)) partition.first_offset = finder.beginnings().at(partition.from);
      if (!obstacle) continue;
      auto finding = of_topic(*obstacle, partition.from);
      if (finding.is(merge_found::searching)) finding.severity = Severity::warning;
      report.findings.add(std::move(finding));
    } catch (const std::runtime_error& error) {
      note_unchecked({partition.from.topic}, error.what());
    }
  }
  try {
    co_await inspect::add_commits_without_destination(clusters, partitions);
  } catch (const std::runtime_error& error) {
    note_unchecked({}, error.what());
    partitions.clear();
  }
  co_return partitions;
}

Async<> check_merged_topics(MergeClusters& clusters, MergeReport& report) {
  MergedTopics topics(clusters, kafka::AdminMode::validate_only, &report.plan);
  co_await topics.pass();
  std::ranges::stable_sort(report.plan, {}, &TopicChange::topic);
  report.selection = *topics.selection();
  // A pattern that matches no topic is only a warning, because a running merge waits for topics to be created.
  if (!report.selection.unmatched.empty())
    report.add(found::unmatched, Severity::warning, {}, report.selection.unmatched_message());
  if (auto unmatched = unmatched_pauses(clusters)) report.findings.add(std::move(*unmatched));
  // check_merge_acls() names a missing ACL with one command for all topics.
  for (auto& finding : topics.findings())
    if (!finding.is(merge_found::not_permitted)) report.findings.add(std::move(finding));
  // A past loss keeps no topic from being merged.
  for (auto finding : topics.unlisted().findings()) {
    if (is_loss(finding)) finding.severity = Severity::warning;
    report.findings.add(std::move(finding));
  }
  for (const auto& [name, topic] : topics.topics()) {
    if (!topic.is_left_out()) report.reach.destinations[name] = clusters.destination_of(name);
    if (topic.settings && topic.settings->is_destination_compacted)
      note_exclusive(clusters, Exclusive::keys, name, report.reach);
    if (!topic.delay.empty()) report.add(found::unchecked, Severity::failure, {name}, topic.delay);
    if (is_repartition_topic(name) && !clusters.names_literally(name))
      report.add(merge_found::repartition_topic, Severity::warning, {name},
                 "this looks like a repartition topic, whose records Kafka Streams deletes within seconds. They count "
                 "as lost whenever the merge pauses, and the merged topic grows for ever",
                 "Add it to " + clusters.setting("exclude"));
  }
}

void note_source(const MergeClusters& clusters, MergeReach& reach) {
  reach.name = clusters.config.name;
  reach.source_id = clusters.source_id;
  reach.has_groups = !clusters.config.groups.empty();
  for (const auto& broker : clusters.source.metadata().brokers) reach.brokers.insert(to_string(broker.second));
}

}  // namespace

Async<MergeReport> check_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                               Positions positions) {
  MergeReport report;
  report.names_admin_file = source.cluster().advises_admin_file() || destination.cluster().advises_admin_file();
  try {
    co_await source.refresh_metadata();
    co_await source.connect(kafka::Use::read);
    report.has_source = true;
    const auto clusters = co_await inspect::open_clusters(config, source, destination);
    co_await check_brokers(source, source.metadata().brokers, report);
    co_await check_coordinator(source, clusters->group, report);
    co_await check_merged_topics(*clusters, report);
    co_await check_record_formats(source, report);
    note_source(*clusters, report.reach);
    co_await check_merge_acls(*clusters, report);
    if (positions == Positions::left_to_merge) co_return report;
    co_await check_positions_topic(*clusters, report);
    const auto partitions = co_await check_positions(*clusters, report);
    co_await check_registries(*clusters, report);
    if (!report.has(Severity::failure)) co_await rehearse(*clusters, partitions, report);
    report.findings = inspect::with_one_import(*clusters, report.findings);
    // The other tool may also copy a topic such as `_schemas`, whose exclusion would stop new schemas.
    if (report.findings.has(merge_found::copied_by_tool)) report.rehearsal.exclude.clear();
    co_await check_following(*clusters, report);
  } catch (const std::runtime_error& error) {
    report.add_error(error, Severity::failure, error.what());
  }
  co_return report;
}

bool would_wait(const CopyReport& report, const std::string& topic) {
  return std::ranges::any_of(report.findings.all(), [&](const Finding& one) {
    return one.severity != Severity::warning && !one.is(merge_found::keeps_other_records) &&
           (one.subjects.empty() || one.subjects.contains(topic));
  });
}

void check_distinct_sources(const MergeReach& earlier, MergeReport& report) {
  const auto& own = report.reach;
  const auto is_shared = [&](const std::string& broker) { return earlier.brokers.contains(broker); };
  if (own.source_id.empty() || own.source_id != earlier.source_id || std::ranges::any_of(own.brokers, is_shared) ||
      report.findings.has(merge_found::same_cluster_id))
    return;
  report.add(
      merge_found::same_cluster_id, Severity::problem, {},
      fmt::format("merge {} reads from other brokers with the same id {}, so the two would get the same producer IDs",
                  earlier.name, own.source_id),
      "Give each a `source_id` of its own");
}

}  // namespace proxy::preflight
