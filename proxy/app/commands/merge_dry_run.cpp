#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/app/commands/check/clusters.hpp"
#include "proxy/app/commands/mirror_common.hpp"
#include "proxy/app/commands/trial.hpp"
#include "proxy/base/output.hpp"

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

}  // namespace

int dry_run(MergeCommand command) {
  if (!prepare(command, command.merge)) return exit_usage;
  const auto report = check_clusters(file_of(command), command.has_trial ? CheckDepth::trial : CheckDepth::connect);
  const bool is_text = command.format == Format::text;
  if (is_text) print_verdict(report.trial, command.destination);
  boost::json::array topics;
  for (const auto& merge : report.merges)
    for (const auto& [topic, merged] : merge.report.reach.destinations) {
      const auto* fate = preflight::would_wait(merge.report, topic) ? "would wait to be merged" : "would be merged";
      if (is_text) print(fmt::format("{}: {} into {}", log::printable(topic), fate, log::printable(merged)));
      topics.push_back({{"topic", topic}, {"destination_topic", merged}});
    }
  if (is_text) print_plans(report);
  boost::json::object all{
      {"topics", std::move(topics)}, {"plan", plans_json(report)}, {"findings", findings_json(report)}};
  if (command.has_trial) all["trial"] = verdict_json(report.trial);
  if (!is_text) print(boost::json::serialize(all));
  print_findings(report);
  if (is_text) print_hint(report);
  return report.exit_code();
}

}  // namespace proxy
