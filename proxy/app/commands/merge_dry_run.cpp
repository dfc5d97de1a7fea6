#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/app/commands/mirror_common.hpp"
#include "proxy/app/commands/preflight.hpp"
#include "proxy/app/commands/trial.hpp"
#include "proxy/base/output.hpp"
#include "proxy/checks/finding_json.hpp"
#include "proxy/jobs/merge/model/identity.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/relay/preflight/destination_checks.hpp"

namespace proxy {
namespace {

// The file with which `serve` would run the command's merge.
config::Config file_of(const MergeCommand& command) {
  config::Config file;
  file.destination = {command.destination, 0, 0, {}, {}};
  file.state = config::StateTopic{.is_assumed = true};
  file.merges = {command.merge};
  return file;
}

// A service waits for topics to be created, but on a command line a pattern without a match is probably a mistake.
Findings with_unmatched_as_failure(const Findings& findings) {
  auto all = findings.all();
  for (auto& finding : all)
    if (finding.is(preflight::found::unmatched)) finding.severity = Severity::failure;
  return Findings(std::move(all));
}

// Returns the verdict of the trial, which is empty if none has run.
trial::Verdict check_clusters(const MergeCommand& command, preflight::MergeReport& report) {
  const auto& merge = command.merge;
  EventLoop loop;
  kafka::WireClient source(loop, merge.source, "source", {.rate_max = merge.rate_max});
  kafka::WireClient destination(
      loop, command.destination, "destination",
      {.target = kafka::Target::either, .listener_of = &source_id_of(merge, source.metadata())});
  report = run_preflight(loop, merge, source, destination);
  report.findings = with_unmatched_as_failure(report.findings);
  if (destination.metadata().brokers.empty()) return {};  // the preflight has said why
  if (destination.cluster().is_listener()) {
    if (command.has_trial) report.findings.add(merge_trial::untried_warning());
    return {};
  }
  const auto file = file_of(command);
  const auto mapping = loop.run(preflight::check_proxy(file, destination, preflight::StateCreation::checked));
  for (const auto& finding : mapping.findings.all()) report.findings.add(finding);
  if (!command.has_trial) return {};
  return try_destination(merge_trial::needs_of(file), command.destination, report);
}

void print_json(const MergeCommand& command, const preflight::MergeReport& report, const trial::Verdict& verdict) {
  boost::json::array topics;
  for (const auto& [topic, merged] : report.reach.destinations)
    topics.push_back({{"topic", topic}, {"destination_topic", merged}});
  boost::json::object all{{"topics", topics}, {"findings", findings_json(report.findings.all())}};
  if (command.has_trial) all["trial"] = verdict_json(verdict);
  print(boost::json::serialize(all));
}

}  // namespace

int dry_run(MergeCommand command) {
  if (!prepare(command, command.merge)) return exit_usage;
  preflight::MergeReport report;
  trial::Verdict verdict;
  try {
    verdict = check_clusters(command, report);
  } catch (const std::runtime_error& error) {
    report.add(preflight::found::unchecked, Severity::failure, {}, error.what());
  }
  if (command.format == Format::json) {
    print_json(command, report, verdict);
  } else {
    print_verdict(verdict, command.destination);
    for (const auto& [topic, merged] : report.reach.destinations)
      print(fmt::format("{}: would be merged into {}", log::printable(topic), log::printable(merged)));
  }
  print_findings(report);
  ExplainHint hint;
  hint.note(report.findings.all());
  if (command.format == Format::text) print_hint(hint);
  return exit_code_for(report);
}

}  // namespace proxy
