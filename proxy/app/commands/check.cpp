#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/commands/interruption.hpp"
#include "proxy/app/commands/preflight.hpp"
#include "proxy/app/commands/running_instance.hpp"
#include "proxy/app/commands/switch.hpp"
#include "proxy/app/commands/trial.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/app/console/text/rehearsal_output.hpp"
#include "proxy/base/output.hpp"
#include "proxy/jobs/merge/inspect/check/group_checks.hpp"
#include "proxy/jobs/merge/inspect/check/registry_checks.hpp"
#include "proxy/jobs/merge/model/identity.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/relay/logins/login_tests.hpp"
#include "proxy/relay/logins/user_reader.hpp"
#include "proxy/relay/preflight/first_start.hpp"
#include "proxy/relay/preflight/forwarding_checks.hpp"
#include "proxy/relay/preflight/salt_checks.hpp"
#include "proxy/relay/server/server.hpp"

namespace proxy {
namespace {

namespace json = boost::json;
namespace types = preflight::found;

// The results of --connect.
struct Connected {
  ClusterMap::Nodes nodes;  // of the destination
  json::array problems, warnings, rehearsals;
  std::string rehearsals_text;
  json::object cluster_ids;  // by the key of the cluster's section
  trial::Verdict trial, peer_trial;
  ExplainHint hint;
  int exit_code = exit_done;

  void add_copy(const preflight::CopyReport& report, const config::Copy& copy) {
    print_findings(report, fmt::format("{} {}: ", copy.kind(), copy.name));
    note(report, "", &copy);
  }
  // `context` begins each message.
  void add(const preflight::Report& report, const std::string& context = {}) {
    const preflight::CopyReport without_topics{report};
    print_findings(without_topics, context);
    note(without_topics, context, nullptr);
  }

 private:
  // The released `message` is the whole text, with the remedy.
  void note(const preflight::CopyReport& report, const std::string& context, const config::Copy* copy) {
    for (const auto& finding : report.findings.all()) {
      const auto topic = report.topic_of(finding);
      auto entry = finding_json(finding);
      entry["message"] = log::printable(context + text_below(topic, finding));
      if (copy != nullptr) entry[copy->kind()] = copy->name;
      if (!topic.empty()) entry["topic"] = topic;
      (finding.severity == Severity::warning ? warnings : problems).push_back(std::move(entry));
    }
    hint.note(report.findings.all());
    if (exit_code == exit_done || report.has(Severity::failure)) exit_code = exit_code_for(report);
  }
};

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
  try {
    EventLoop loop;
    kafka::WireClient source(loop, mirror.source, "source", {.rate_max = mirror.rate_max}),
        destination(loop, cluster, "destination");
    auto report = run_preflight(loop, mirror, source, destination);
    // A service waits for topics to be created.
    if (!report.selection.unmatched.empty())
      report.add(types::unmatched, Severity::warning, {}, report.selection.unmatched_message());
    nodes.insert(destination.metadata().brokers.begin(), destination.metadata().brokers.end());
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

preflight::MergeReport connect_merge(const config::Config& config, const config::Merge& merge) {
  const auto& cluster = readable_destination_of(config, merge);
  try {
    EventLoop loop;
    kafka::WireClient source(loop, merge.source, "source", {.rate_max = merge.rate_max});
    const auto target = &cluster == &config.destination ? kafka::Target::brokers : kafka::Target::listener;
    kafka::WireClient destination(loop, cluster, "destination",
                                  {.target = target, .listener_of = &source_id_of(merge, source.metadata())});
    return run_preflight(loop, merge, source, destination);
  } catch (const std::runtime_error& error) {
    preflight::MergeReport report;
    report.add(types::unchecked, Severity::failure, {}, error.what());
    return report;
  }
}

void connect_merges(const config::Config& config, Connected& connected) {
  std::vector<preflight::MergeReach> checked;
  for (const auto& merge : config.merges) {
    auto report = connect_merge(config, merge);
    for (const auto& earlier : checked) {
      preflight::check_distinct_sources(earlier, report);
      preflight::check_shared_registry(earlier, report);
      preflight::check_shared_topics(earlier, report);
    }
    connected.add_copy(report, merge);
    connected.rehearsals.push_back(rehearsal_json(merge.name, report));
    if (!report.has(Severity::failure)) connected.rehearsals_text += rehearsal_text(merge.name, report);
    checked.push_back(std::move(report.reach));
  }
}

// Checks the journal, and the mirror that the instances run or would run.
void connect_switch(const config::Config& config, Connected& connected) {
  const auto journal = inspect_journal(config);
  preflight::Report report;
  if (!journal.damage.empty()) report.add(types::journal_damaged, Severity::problem, {}, journal.damage);
  for (const auto& finding : journal.findings) report.findings.add(finding);
  connected.add(report);
  if (!journal.mirrored_site || connected.exit_code == exit_failed) return;
  const auto clusters = config::clusters_of(config);
  const auto active = *journal.mirrored_site;
  const auto mirror = config::switch_mirror(config, *clusters.at(active));
  ClusterMap::Nodes nodes;
  connected.add_copy(
      connect_mirror(mirror, *clusters.at(1 - active), active == 0 ? connected.peer_trial : connected.trial, nodes),
      mirror);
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
void try_destinations(const config::Config& config, Format format, Connected& connected) {
  const auto try_one = [&](const config::Cluster& cluster, const char* context) {
    preflight::Report report;
    auto verdict = try_cluster(config, cluster, report);
    if (format == Format::text) print_verdict(verdict, cluster);
    connected.add(report, context);
    return verdict;
  };
  connected.trial = try_one(config.destination, "");
  if (config.switching && config.switching->peer && !is_interrupted())
    connected.peer_trial = try_one(*config.switching->peer, "switch.peer: ");
  for (const auto& merge : config.merges) {
    if (&readable_destination_of(config, merge) == &config.destination) continue;
    preflight::CopyReport report;
    report.findings.add(merge_trial::untried_warning());
    connected.add_copy(report, merge);
  }
}

void identify_destinations(const config::Config& config, Format format, Connected& connected) {
  for (const auto* cluster : config::clusters_of(config)) {
    const std::string section = cluster == &config.destination ? "destination" : "switch.peer";
    preflight::Report report;
    const auto id = identify_cluster(*cluster, report);
    connected.add(report, section + ": ");
    if (id.empty()) continue;
    connected.cluster_ids[section] = id;
    if (format == Format::text) print(fmt::format("{}.cluster_id: {}", section, log::printable(id)));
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

Connected connect_all(const config::Config& config, CheckDepth depth, Format format) {
  Connected connected;
  identify_destinations(config, format, connected);
  if (connected.exit_code != exit_done) return connected;  // the other checks could meet the wrong cluster
  if (depth == CheckDepth::trial) try_destinations(config, format, connected);
  if (is_interrupted()) return connected;
  const auto maps_ids = [](const config::Merge& merge) { return !merge.listener; };
  if (!config.sources.empty() || std::ranges::any_of(config.merges, maps_ids)) {
    auto report = connect_proxy(config, connected.nodes);
    check_running_listeners(config, report.has_state_topic && !config.switching, report);
    connected.add(report);
  }
  if (connected.exit_code != exit_failed) connected.add(connect_listeners(config));
  for (const auto& mirror : config.mirrors)
    connected.add_copy(connect_mirror(mirror, config.destination, connected.trial, connected.nodes), mirror);
  connect_merges(config, connected);
  if (config.switching && config.switching->peer) {
    auto swapped = config;
    std::swap(swapped.destination, *swapped.switching->peer);
    ClusterMap::Nodes nodes;
    auto report = connect_proxy(swapped, nodes);
    for (const auto& source : config.sources)
      for (const auto& node : nodes)
        if (!advertised_address(source, node.first))
          report.add(types::no_port, Severity::problem, {}, fmt::format("node {} has no port", node.first),
                     "widen `nodes` of source " + source.name);
    connected.add(report, "switch.peer: ");
  }
  if (config.switching) connect_switch(config, connected);
  return connected;
}

// What the file alone tells of the results of --connect.
Connected foresee(const config::Config& config) {
  preflight::Report report;
  if (auto finding = preflight::foresee_first_start(config)) report.findings.add(std::move(*finding));
  Connected connected;
  connected.add(report);
  return connected;
}

std::string describe_nodes(const config::Source& source, const std::vector<config::NodeListener>& listeners) {
  if (source.nodes.by_name) return "nodes by the names " + to_string(*source.nodes.by_name);
  return fmt::format("nodes {}..{} on {} ports", listeners.front().node_id, listeners.back().node_id, listeners.size());
}

json::array list_logins(const Users& users, Format format) {
  json::array logins;
  for (const auto& user : users.names)
    for (const auto& [key, cluster] : users.clusters) {
      const auto login = cluster.logins.find(user);
      if (login == cluster.logins.end() || !login->second) continue;
      const auto& identity = login->second->identity();
      if (format == Format::text) print(fmt::format("user {}: logs in at {} as {}", user, cluster.label, identity));
      logins.push_back({{"user", user}, {"cluster", cluster.label}, {"identity", identity}});
    }
  return logins;
}

}  // namespace

int check(const std::string& config_path, CheckDepth depth, Format format) {
  const bool connect = depth != CheckDepth::file;
  log::configure(log::Level::info, format == Format::json);
  bool is_empty = false;
  auto judged = judge_configuration(config_path);
  const bool has_warnings = !judged.warnings.empty();
  const auto config = accept_configuration(config_path, std::move(judged), &is_empty);
  if (is_empty && format == Format::text) {
    complain(config_path + " is empty; this is an example to begin with");
    std::fputs(first_configuration, stdout);
  }
  if (!config) return exit_usage;
  // `serve` starts in spite of these, because one user's file must not lock out the others.
  const auto users = read_users(*config);
  for (const auto& problem : users->findings.problems) std::fprintf(stderr, "%s\n", problem.c_str());
  for (const auto& warning : users->findings.warnings) std::fprintf(stderr, "warning: %s\n", warning.c_str());
  const auto logins = list_logins(*users, format);
  if (!users->findings.problems.empty()) return exit_usage;
  const auto connected = connect ? connect_all(*config, depth, format) : foresee(*config);
  const auto& nodes = connected.nodes;
  json::array sources;
  json::array findings;
  for (const auto& source : config->sources) {
    const auto region = region_of(source)->value;
    const auto listeners = node_listeners(source);
    if (format == Format::text)
      print(fmt::format("source {}: {}region {} (0x{:08x}), listens on {}, {}", source.name,
                        source.cluster_id.empty() ? "" : "cluster " + source.cluster_id + ", ", region, region,
                        to_string(source.listen), describe_nodes(source, listeners)));
    if (format == Format::text && connect && !source.transactions_place && !source.cluster_id.empty())
      print(fmt::format(
          "source {}: refuses a copying tool's transactional batches, unless it gets `transactions: committed`",
          source.name));
    if (const auto* listener = users->find(source); listener != nullptr && format == Format::text)
      print(fmt::format("source {}: identifies {}", source.name,
                        listener->users.empty() ? "nobody" : list_of(listener->users)));
    sources.push_back({{"name", source.name},
                       {"cluster_id", source.cluster_id},
                       {"region", region},
                       {"listen", to_string(source.listen)},
                       {"node_listeners", listeners.size()}});
    for (const auto& [node_id, address] : nodes) {
      if (config::is_listener(source, address)) {
        complain(
            fmt::format("node {} of the destination is advertised as {}, which is a listener of source {}: correct "
                        "the brokers' advertised.listeners",
                        node_id, to_string(address), source.name));
        findings.push_back({{"source", source.name}, {"node_advertised_as_listener", node_id}});
      }
      if (advertised_address(source, node_id)) continue;
      complain(
          fmt::format("node {} of the destination ({}) has no listener for source {}: widen its `nodes`, or set their "
                      "`first_node_id`",
                      node_id, to_string(address), source.name));
      findings.push_back({{"source", source.name}, {"node_without_listener", node_id}});
    }
  }
  json::array found;
  for (const auto& [node_id, address] : nodes) {
    if (format == Format::text) print(fmt::format("destination node {}: {}", node_id, to_string(address)));
    found.push_back({{"id", node_id}, {"address", to_string(address)}});
  }
  if (format == Format::text) std::fputs(connected.rehearsals_text.c_str(), stdout);
  if (format == Format::text && connect && connected.problems.empty())
    for (const auto* copy : copies_of(*config))
      print(fmt::format("{} {}: checked its source {}", copy->kind(), copy->name,
                        to_string(copy->source.bootstrap_servers.front())));
  if (format == Format::json) {
    json::object all{{"file", config_path}, {"sources", sources}};
    all["findings"] = findings;
    const auto& warnings = users->findings.warnings;
    if (config::identifies_clients(*config))
      all["users"] = {{"logins", logins}, {"warnings", json::array(warnings.begin(), warnings.end())}};
    if (connect) {
      all["destination_nodes"] = found;
      all["cluster_ids"] = connected.cluster_ids;
      all["problems"] = connected.problems;
      all["warnings"] = connected.warnings;
      all["rehearsals"] = connected.rehearsals;
    }
    if (depth == CheckDepth::trial) all["trial"] = verdict_json(with_mirror_steps(connected.trial));
    if (!connected.peer_trial.results.empty()) all["peer_trial"] = verdict_json(connected.peer_trial);
    print(json::serialize(all));
  } else if (findings.empty() && connected.problems.empty()) {
    print(config_path + (!has_warnings && connected.warnings.empty() && users->findings.warnings.empty()
                             ? ": no problems"
                             : ": usable, but see the warnings"));
  }
  if (format == Format::text) print_hint(connected.hint);
  if (connected.exit_code != exit_done) return connected.exit_code;
  return findings.empty() ? exit_done : exit_findings;
}

}  // namespace proxy
