#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

#include "config/accepted.hpp"
#include "proxy/app/commands/check/clusters.hpp"
#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/commands/trial.hpp"
#include "proxy/app/console/text/rehearsal_output.hpp"
#include "proxy/base/output.hpp"
#include "proxy/relay/logins/user_reader.hpp"
#include "proxy/relay/server/server.hpp"

namespace proxy {
namespace {

namespace json = boost::json;

std::string describe_nodes(const config::Source& source, const std::vector<config::NodeListener>& listeners) {
  if (source.nodes.by_name) return "nodes by the names " + to_string(*source.nodes.by_name);
  return fmt::format("nodes {}..{} on {} ports", listeners.front().node_id, listeners.back().node_id, listeners.size());
}

json::array list_logins(const Users& users, CheckDepth depth, Format format) {
  const auto* verb = depth == CheckDepth::file ? "would log in" : "logs in";
  json::array logins;
  for (const auto& user : users.names)
    for (const auto& [key, cluster] : users.clusters) {
      const auto login = cluster.logins.find(user);
      if (login == cluster.logins.end() || !login->second) continue;
      const auto& identity = login->second->identity();
      if (format == Format::text) print(fmt::format("user {}: {} at {} as {}", user, verb, cluster.label, identity));
      logins.push_back({{"user", user}, {"cluster", cluster.label}, {"identity", identity}});
    }
  return logins;
}

void print_sources(const config::Config& config, const Users& users, CheckDepth depth) {
  for (const auto& source : config.sources) {
    const auto region = region_of(source).value;
    print(fmt::format("source {}: {}region {} (0x{:08x}), listens on {}, {}", source.name,
                      source.cluster_id.empty() ? "" : "cluster " + source.cluster_id + ", ", region, region,
                      to_string(source.listen), describe_nodes(source, node_listeners(source))));
    if (depth != CheckDepth::file && !source.transactions_place && !source.cluster_id.empty())
      print(fmt::format(
          "source {}: refuses a copying tool's transactional batches, unless it gets `transactions: committed`",
          source.name));
    if (const auto* listener = users.find(source))
      print(fmt::format("source {}: identifies {}", source.name,
                        listener->users.empty() ? "nobody" : list_of(listener->users)));
  }
}

void print_clusters(const config::Config& config, const CheckReport& report, CheckDepth depth) {
  for (const auto& [section, id] : report.cluster_ids)
    print(fmt::format("{}.cluster_id: {}", section, log::printable(id)));
  for (const auto& [id, address] : report.nodes) print(fmt::format("destination node {}: {}", id, to_string(address)));
  print_verdict(report.trial, config.destination);
  print_verdict(report.peer_trial, *config::clusters_of(config).back());
  print_plans(report);
  for (const auto& merge : report.merges)
    if (!merge.report.has(Severity::failure)) std::fputs(rehearsal_text(merge.name, merge.report).c_str(), stdout);
  if (depth != CheckDepth::file && report.exit_code() == exit_done)
    for (const auto* copy : copies_of(config))
      print(fmt::format("{} {}: checked its source {}", copy->kind(), copy->name,
                        to_string(copy->source.bootstrap_servers.front())));
}

void note_bare_codes(const config::Config& config) {
  const auto note = [](const std::string& job, const config::Copy& copy) {
    for (const auto& line : config::describe_bare_codes(copy))
      std::fprintf(stderr, "note: %s: %s\n", job.c_str(), line.c_str());
  };
  for (const auto* copy : copies_of(config)) note(fmt::format("{} {}", copy->kind(), copy->name), *copy);
  if (config.switching) note("switch", config.switching->mirror);
}

json::object check_json(const std::string& path, const config::Config& config, const CheckReport& report,
                        CheckDepth depth) {
  json::array sources, nodes, rehearsals;
  for (const auto& source : config.sources)
    sources.push_back({{"name", source.name},
                       {"cluster_id", source.cluster_id},
                       {"region", region_of(source).value},
                       {"listen", to_string(source.listen)},
                       {"node_listeners", node_listeners(source).size()}});
  json::object all{{"file", path}, {"sources", std::move(sources)}};
  all["findings"] = findings_json(report);
  if (depth == CheckDepth::file) return all;
  for (const auto& [id, address] : report.nodes) nodes.push_back({{"id", id}, {"address", to_string(address)}});
  for (const auto& merge : report.merges) rehearsals.push_back(rehearsal_json(merge.name, merge.report));
  all["destination_nodes"] = std::move(nodes);
  all["cluster_ids"] = json::value_from(report.cluster_ids);
  all["plan"] = plans_json(report);
  all["rehearsals"] = std::move(rehearsals);
  if (depth == CheckDepth::trial) all["trial"] = verdict_json(report.trial);
  if (!report.peer_trial.results.empty()) all["peer_trial"] = verdict_json(report.peer_trial);
  return all;
}

}  // namespace

int check(const std::string& config_path, CheckDepth depth, Format format) {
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
  note_bare_codes(*config);
  // `serve` starts in spite of these, because one user's file must not lock out the others.
  const auto users = read_users(*config);
  for (const auto& problem : users->findings.problems) std::fprintf(stderr, "%s\n", problem.c_str());
  for (const auto& warning : users->findings.warnings) std::fprintf(stderr, "warning: %s\n", warning.c_str());
  const auto logins = list_logins(*users, depth, format);
  if (!users->findings.problems.empty()) return exit_usage;
  if (format == Format::text) print_sources(*config, *users, depth);
  const auto report = check_clusters(*config, depth);
  const auto& user_warnings = users->findings.warnings;
  if (format == Format::json) {
    auto all = check_json(config_path, *config, report, depth);
    if (config::identifies_clients(*config))
      all["users"] = {{"logins", logins}, {"warnings", json::array(user_warnings.begin(), user_warnings.end())}};
    print(json::serialize(all));
    print_findings(report);
    return report.exit_code();
  }
  print_clusters(*config, report, depth);
  print_findings(report);
  if (report.exit_code() == exit_done)
    print(config_path + (has_warnings || report.has(Severity::warning) || !user_warnings.empty()
                             ? ": usable, but see the warnings"
                             : ": no problems"));
  print_hint(report);
  return report.exit_code();
}

}  // namespace proxy
