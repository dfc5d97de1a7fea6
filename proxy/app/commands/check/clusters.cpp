#include "proxy/app/commands/check/clusters.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/app/commands/direction.hpp"
#include "proxy/app/commands/interruption.hpp"
#include "proxy/app/commands/preflight.hpp"
#include "proxy/app/commands/switch.hpp"
#include "proxy/app/commands/trial.hpp"
#include "proxy/jobs/merge/inspect/check/group_checks.hpp"
#include "proxy/jobs/merge/inspect/check/shared_topics.hpp"
#include "proxy/jobs/merge/model/identity.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/relay/logins/login_tests.hpp"
#include "proxy/relay/preflight/first_start.hpp"
#include "proxy/relay/preflight/forwarding_checks.hpp"
#include "proxy/relay/preflight/salt_checks.hpp"
#include "proxy/relay/server/server.hpp"

namespace proxy {
namespace {

namespace types = preflight::found;

CheckedPart part_of(const config::Config& config, const config::Cluster& cluster) {
  return {"cluster", &cluster == &config.destination ? "destination" : "switch.peer"};
}

preflight::ProxyReport connect_proxy(const config::Config& config, ClusterMap::Nodes& nodes) {
  preflight::ProxyReport report;
  std::string unchecked;
  try {
    EventLoop loop;
    kafka::WireClient destination(loop, config.destination, "destination");
    loop.run(destination.refresh_metadata());
    report = loop.run(preflight::check_proxy(config, destination, preflight::StateCreation::checked));
    LoginTests tests(loop);
    loop.run(check_logins(tests, config, destination.metadata(), report));
  } catch (const kafka::Error& error) {
    if (error.code() == kafka::Code::authentication_failed || error.code() == kafka::Code::wrong_cluster) {
      report.add(types::unreachable, Severity::failure, {}, error.what());
      return report;
    }
    unchecked = error.what();  // the proxy connects through librdkafka, which supports more settings and brokers
  }
  constexpr std::chrono::seconds timeout{10}, connect_timeout{3};
  if (auto listed = ClusterWatcher::ask_once(config.destination, timeout)) {
    nodes = std::move(*listed);
    EventLoop loop;
    loop.run(check_forwarding(loop, config, nodes, report));
    if (!unchecked.empty())
      report.add(types::unchecked, Severity::warning, {},
                 "the destination's brokers and ACLs were not checked: " + unchecked);
  } else {
    report.add(types::unreachable, Severity::failure, {},
               "the destination does not respond: " + listed.error().reason + "; " +
                   explain_unreachable(config.destination, connect_timeout));
  }
  return report;
}

preflight::MirrorReport connect_mirror(const config::Mirror& mirror, const config::Cluster& cluster,
                                       const trial::Verdict& verdict, ClusterMap::Nodes& nodes) {
  const log::Tag tag(mirror.kind(), mirror.name);
  try {
    EventLoop loop;
    kafka::WireClient source(loop, mirror.source, "source", {.rate_max = mirror.rate_max}),
        destination(loop, cluster, "destination");
    auto report = run_preflight(loop, mirror, source, destination);
    // A service waits for topics to be created.
    if (!report.selection.unmatched.empty())
      report.add(types::unmatched, Severity::warning, {}, report.selection.unmatched_message());
    nodes.insert_range(destination.metadata().brokers);
    restrict_abilities(verdict, report);
    if (!report.marker_obstacle.empty())
      estimate_copy(loop, mirror, source, destination, report, Severity::warning,
                    verification::Extent::existing_records);
    return report;
  } catch (const std::runtime_error& error) {
    preflight::MirrorReport report;
    report.add(types::unchecked, Severity::failure, {}, error.what());
    return report;
  }
}

// The trial and the listeners' nodes are those of the file's destination.
void connect_directions(const config::Mirror& mirror, const config::Cluster& destination, CheckReport& all) {
  MirrorCommand command;
  command.mirror = mirror;
  command.destination = destination;
  for (const auto& one : in_each_direction(command)) {
    ClusterMap::Nodes source_nodes;
    all.add(one.mirror.is_reversed ? connect_mirror(one.mirror, one.destination, {}, source_nodes)
                                   : connect_mirror(one.mirror, destination, all.trial, all.nodes),
            CheckedPart::of(one.mirror));
  }
}

// A service waits for topics to be created, but on a command line a pattern without a match is probably a mistake.
Findings with_unmatched_as_failure(const Findings& findings) {
  auto all = findings.all();
  for (auto& finding : all)
    if (finding.is(types::unmatched)) finding.severity = Severity::failure;
  return Findings(std::move(all));
}

kafka::Target target_of(const config::Config& config, const config::Merge& merge) {
  if (!merge.is_from_file()) return kafka::Target::either;
  return &readable_destination_of(config, merge) == &config.destination ? kafka::Target::brokers
                                                                        : kafka::Target::listener;
}

CheckedMerge connect_merge(const config::Config& config, const config::Merge& merge, CheckDepth depth) {
  const log::Tag tag(merge.kind(), merge.name);
  CheckedMerge checked{merge.name, CheckedPart::of(merge)};
  auto& report = checked.report;
  try {
    EventLoop loop;
    kafka::WireClient source(loop, merge.source, "source", {.rate_max = merge.rate_max});
    kafka::WireClient destination(
        loop, readable_destination_of(config, merge), "destination",
        {.target = target_of(config, merge), .listener_of = &source_id_of(merge, source.metadata())});
    report = run_preflight(loop, merge, source, destination);
    const bool is_listener = destination.cluster().is_listener();
    checked.has_reached_brokers = !is_listener && !destination.metadata().brokers.empty();
    if (is_listener && depth == CheckDepth::trial) report.findings.add(merge_trial::untried_warning());
  } catch (const std::runtime_error& error) {
    report.add(types::unchecked, Severity::failure, {}, error.what());
  }
  if (!merge.is_from_file()) report.findings = with_unmatched_as_failure(report.findings);
  return checked;
}

void connect_merges(const config::Config& config, CheckDepth depth, CheckReport& all) {
  for (const auto& merge : config.merges) {
    auto checked = connect_merge(config, merge, depth);
    for (const auto& earlier : all.merges) {
      preflight::check_distinct_sources(earlier.report.reach, checked.report);
      preflight::check_exclusives(earlier.report.reach, checked.report);
      preflight::check_shared_topics(earlier.report.reach, checked.report);
    }
    all.add(checked.report, CheckedPart::of(merge));
    all.merges.push_back(std::move(checked));
  }
}

preflight::Report check_node_addresses(const config::Config& config, const ClusterMap::Nodes& nodes) {
  preflight::Report report;
  for (const auto& source : config.sources)
    for (const auto& [id, address] : nodes) {
      if (config::is_listener(source, address))
        report.add(types::cannot_forward, Severity::problem, {},
                   fmt::format("node {} is advertised as {}, which is a listener of source {}", id, to_string(address),
                               source.name),
                   "Correct the brokers' advertised.listeners");
      if (!advertised_address(source, id))
        report.add(types::no_port, Severity::problem, {source.name},
                   fmt::format("node {} ({}) has no port", id, to_string(address)),
                   "widen the source's `nodes`, or set their `first_node_id`");
    }
  return report;
}

void connect_peer(const config::Config& config, CheckReport& all) {
  auto swapped = config;
  std::swap(swapped.destination, *swapped.switching->peer);
  ClusterMap::Nodes nodes;
  const auto part = part_of(config, *config.switching->peer);
  all.add(connect_proxy(swapped, nodes), part);
  all.add(check_node_addresses(config, nodes), part);
}

// Checks the journal, and the mirror that the instances run or would run.
void connect_switch(const config::Config& config, CheckReport& all) {
  const auto journal = inspect_journal(config);
  preflight::Report report;
  if (!journal.damage.empty()) report.add(types::journal_damaged, Severity::problem, {}, journal.damage);
  for (const auto& finding : journal.findings) report.findings.add(finding);
  all.add(report);
  if (!journal.mirrored_site || all.has(Severity::failure)) return;
  const auto clusters = config::clusters_of(config);
  const auto active = *journal.mirrored_site;
  const auto mirror = config::switch_mirror(config, *clusters.at(active));
  ClusterMap::Nodes nodes;
  all.add(connect_mirror(mirror, *clusters.at(1 - active), active == 0 ? all.peer_trial : all.trial, nodes),
          CheckedPart::of(mirror));
}

// Tries what the file's mirrors need, and then what its listeners and merges need.
trial::Verdict try_cluster(const config::Config& config, const config::Cluster& cluster, preflight::Report& report) {
  trial::Verdict verdict;
  if (config.switching || !config.mirrors.empty()) {
    verdict = try_destination(config.switching ? config.switching->mirror : config.mirrors.front(), cluster, report);
    if (verdict.results.empty() || verdict.is_interrupted) return verdict;
  }
  const auto needs = merge_trial::needs_of(config);
  if (!needs.has_listeners && needs.merges.empty()) return verdict;
  return combine(std::move(verdict), try_destination(needs, cluster, report));
}

// A switch can go either way, so both of its clusters are tried.
void try_destinations(const config::Config& config, CheckReport& all) {
  preflight::Report report, peer_report;
  all.trial = try_cluster(config, config.destination, report);
  all.add(report);
  if (!config.switching || !config.switching->peer || is_interrupted()) return;
  all.peer_trial = try_cluster(config, *config.switching->peer, peer_report);
  all.add(peer_report, part_of(config, *config.switching->peer));
}

void identify_destinations(const config::Config& config, CheckReport& all) {
  for (const auto* cluster : config::clusters_of(config)) {
    const auto part = part_of(config, *cluster);
    preflight::Report report;
    if (auto id = identify_cluster(*cluster, report); !id.empty()) all.cluster_ids[part.name] = std::move(id);
    all.add(report, part);
  }
}

preflight::Report connect_listeners(const config::Config& config) {
  preflight::Report report;
  try {
    EventLoop loop;
    if (auto obstacle = loop.run(preflight::check_first_start(loop, config))) report.findings.add(std::move(*obstacle));
  } catch (const kafka::Error& error) {
    report.findings.add(preflight::undecided_start(error.what()));
  }
  preflight::check_salts(config, report);
  return report;
}

}  // namespace

CheckReport check_clusters(const config::Config& config, CheckDepth depth) {
  CheckReport all;
  if (depth == CheckDepth::file) {
    preflight::Report report;
    if (auto finding = preflight::foresee_first_start(config)) report.findings.add(std::move(*finding));
    all.add(report);
    return all;
  }
  identify_destinations(config, all);
  if (all.has(Severity::failure)) return all;  // the other checks could meet the wrong cluster
  connect_merges(config, depth, all);
  // A command line's destination can be a listener, and the other checks are for brokers.
  if (!config.merges.empty() && !config.merges.front().is_from_file() && !all.merges.front().has_reached_brokers)
    return all;
  if (depth == CheckDepth::trial) try_destinations(config, all);
  if (is_interrupted()) return all;
  const auto maps_ids = [](const config::Merge& merge) { return !merge.listener; };
  if (!config.sources.empty() || std::ranges::any_of(config.merges, maps_ids)) {
    auto report = connect_proxy(config, all.nodes);
    if (!report.missing_state_topic.empty())
      all.plan.push_back({TopicChange::Kind::create, report.missing_state_topic});
    all.add(report);
    if (!report.has(Severity::failure)) all.add(connect_listeners(config));
  }
  for (const auto& mirror : config.mirrors) connect_directions(mirror, config.destination, all);
  all.add(check_node_addresses(config, all.nodes));
  if (config.switching && config.switching->peer) connect_peer(config, all);
  if (config.switching) connect_switch(config, all);
  return all;
}

}  // namespace proxy
