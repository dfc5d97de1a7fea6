// What the preflight makes of the instances and their reports.
#include <fmt/format.h>

#include <ranges>
#include "proxy/jobs/switching/journal/formats.hpp"

#include "proxy/jobs/switching/preflight/readiness.hpp"
#include "proxy/jobs/switching/preflight/service.hpp"

namespace proxy::switching {
namespace {

void judge_bypass(const ClientFacts& clients, cutover::Report& report) {
  const auto members = clients.unseen_members() | std::views::values | std::ranges::to<std::set>();
  const auto topics = clients.bypassed_topics();
  if (!members.empty())
    report.refuse(found::member_bypass, members, "does not connect through the proxy",
                  "Change its bootstrap.servers. If it has stopped, wait for its session to expire");
  if (!topics.empty())
    report.refuse(found::producer_bypass, topics, "has a producer that does not connect through the proxy",
                  "Change its bootstrap.servers. If it has stopped, wait two minutes");
  if (!clients.seen.is_complete)
    report.refuse(found::report_incomplete, {},
                  "an instance sees too many producers or group members to tell whether one bypasses the proxy");
}

}  // namespace

void judge_acknowledgements(const ClientReport& seen, Severity severity, cutover::Report& report) {
  std::map<std::string, std::set<std::string>> topics;  // by client id
  for (const auto& use : seen.unacknowledged) topics[use.user].insert(use.name);
  for (const auto& [id, names] : topics)
    report.findings.add(
        found::unacknowledged, severity, {id.empty() ? "without an id" : id},
        "writes to " + list_of(names) + " with acks=0, so the records that it sends during a switch are lost",
        "Set acks=all, which is RequiredAcks: kafka.RequireAll in kafka-go, or stop it. The instances "
        "remember such a write for up to ten minutes");
}

void judge_instances(const std::vector<Member>& instances, const config::Mirror& config, cutover::Report& report) {
  for (const auto& instance : instances)
    if (instance.selection != selection_of(config))
      report.refuse(found::selection, {instance.name},
                    "its `switch.topics` or `switch.exclude` differ from this file's, and its clients would move too",
                    "Give all instances the same file: a pair of clusters can have only one deployment");
}

void judge_clients(const ClientFacts& clients, const config::Mirror& config, const std::string& target,
                   const SwitchOptions& options, cutover::Report& report) {
  judge_instances(clients.instances, config, report);
  // Instances are counted by name, because during a reload one process sends the heartbeats of several instances.
  Finding::Subjects names;
  for (const auto& instance : clients.instances) {
    names.insert(instance.name);
    if (instance.standby != target &&
        (instance.problems.empty() || is_accepted(options.accepted, found::replica_problem, instance.name)))
      report.refuse(found::other_standby, {instance.name}, "its standby is another cluster",
                    "Give all instances the same file. If the standby was rebuilt, restart them");
  }
  if (names.empty())
    report.refuse(found::no_replicas, {}, "no instance is running", "Start `mirrorpid serve` with this file");
  else if (options.instances && *options.instances != names.size())
    report.refuse(found::replica_count, {},
                  fmt::format("--replicas is {}, but these report: {}", *options.instances, list_of(names)),
                  "Start or stop instances until they agree, or correct --replicas");
  if (!clients.silent.empty())
    report.refuse(found::unanswered, {}, "instance " + list_of(clients.silent) + " has not reported its clients",
                  "Its log says why. Repeat the command, or restart it");
  judge_bypass(clients, report);
  judge_acknowledgements(clients.seen, Severity::problem, report);
  judge_routes(clients.instances, report);
}

}  // namespace proxy::switching
