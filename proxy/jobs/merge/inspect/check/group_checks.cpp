#include "proxy/jobs/merge/inspect/check/group_checks.hpp"

#include <fmt/format.h>

#include <ranges>

#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/merge/following/findings.hpp"
#include "proxy/jobs/merge/following/reader.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy::preflight {
namespace {

using kafka::Permission;

constexpr const char* following_purpose = "for the groups that follow the merge";

void report_shared_topic(MergeReport& report, const std::string& topic, const std::string& destination) {
  report.add(merge_found::group_not_followed, Severity::warning, {topic},
             fmt::format("groups cannot follow into {}, because it has several sources", destination),
             "Give each source a topic of its own, as `into: SITE.{topic}` does, or use `mirrorpid groups move` while "
             "the sources can be reached");
}

void check_topic_sources(const MergeClusters& clusters, MergeReport& report) {
  std::map<std::string, std::vector<std::string>> sources;
  for (const auto& [topic, destination] : report.reach.destinations) sources[destination].push_back(topic);
  const auto& listed = clusters.destination.metadata().topics;
  for (const auto& [destination, topics] : sources) {
    bool is_shared = topics.size() > 1;
    if (listed.contains(destination))
      for (const auto& entry : clusters.positions.sources_of(destination, listed.at(destination).id))
        if (entry.first.source_id != clusters.source_id || entry.first.source.topic != topics.front()) is_shared = true;
    if (is_shared)
      for (const auto& topic : topics) report_shared_topic(report, topic, destination);
  }
}

struct GroupCheck {
  MissingAcls at_source, at_destination;
  std::set<std::string> groups;  // that read a merged topic, or may do so
  std::set<std::string> topics;  // into which they follow
};

Async<> check_following_group(MergeClusters& clusters, const MergeReach& reach, std::string name, GroupCheck& check) {
  try {
    const auto commits = co_await clusters.source.group_offsets({name});
    if (following::is_of_a_job(*commits)) co_return;
    for (const auto& entry : *commits) {
      if (!reach.destinations.contains(entry.first.topic)) continue;
      check.groups.insert(name);
      check.topics.insert(reach.destinations.at(entry.first.topic));
    }
    // A group that is named may not have committed yet.
    if (!commits->empty() && !check.groups.contains(name)) co_return;
  } catch (const kafka::Error& error) {
    if (!error.is_authorization_failure()) throw;
    check.groups.insert(name);
    check.at_source.add({Severity::problem, following_purpose, {Permission::describe}}, group_resource(name));
  }
  if (co_await check.at_destination.is_denied(clusters.destination.probe_group(name, Permission::read)))
    check.at_destination.add({Severity::problem, following_purpose, {Permission::read}}, group_resource(name));
}

}  // namespace

Async<> check_following(MergeClusters& clusters, MergeReport& report) {
  if (clusters.config.groups.empty()) co_return;
  check_topic_sources(clusters, report);
  const auto listing = co_await following::list_selected_groups(clusters);
  if (!listing.error.empty())
    report.add(found::unchecked, Severity::warning, {}, "some groups may be unlisted: " + listing.error);
  GroupCheck check;
  std::vector<Async<>> pending;
  pending.reserve(listing.groups.size());
  for (const auto& name : listing.groups) pending.push_back(check_following_group(clusters, report.reach, name, check));
  for (auto& one : pending) co_await one;
  // OffsetCommit needs Read on the topic too.
  std::map<std::string, Async<kafka::Permissions>> permissions;
  for (const auto& topic : check.topics) permissions[topic] = clusters.destination.topic_permissions(topic);
  for (auto& entry : permissions) {
    const auto granted = co_await entry.second;
    check.at_destination.require({Severity::problem, following_purpose, {Permission::read}},
                                 topic_resource(entry.first), granted);
  }
  check.at_source.report(clusters.source, report);
  check.at_destination.report(clusters.destination, report);
  for (const auto& pattern : clusters.config.groups) {
    const std::vector patterns{pattern};
    if (std::ranges::none_of(check.groups, [&](const std::string& name) { return matches(patterns, name); }))
      report.findings.add(following::no_groups_finding(pattern));
  }
}

void check_shared_topics(const MergeReach& earlier, MergeReport& report) {
  if (!earlier.has_groups && !report.reach.has_groups) return;
  const auto written = earlier.destinations | std::views::values | std::ranges::to<std::set>();
  for (const auto& [topic, destination] : report.reach.destinations)
    if (written.contains(destination)) report_shared_topic(report, topic, destination);
}

}  // namespace proxy::preflight
