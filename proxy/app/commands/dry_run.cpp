#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>

#include "proxy/app/commands/check/report.hpp"
#include "proxy/app/commands/mirror_common.hpp"
#include "proxy/app/commands/preflight.hpp"
#include "proxy/app/commands/trial.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/base/output.hpp"
#include "proxy/jobs/mirror/cutover/run.hpp"
#include "proxy/jobs/mirror/preflight/estimate.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"

namespace proxy {
namespace {

using verification::Estimate;
using verification::TopicEstimate;

constexpr auto marker_limits =
    "offsets without a committed record are filled with transaction markers: kafka-go and kafka-python 2.0.2 deliver "
    "them as records, and a lookup by time may land early";

const char* action_for(const SelectedTopic& topic) {
  if (topic.destination_partitions == 0) return "make";
  return topic.destination_partitions < topic.partitions ? "add partitions" : "is there";
}

const char* action_text(const SelectedTopic& topic) {
  if (topic.destination_partitions == 0) return "would be created";
  return topic.destination_partitions < topic.partitions ? "would get more partitions" : "exists";
}

std::string disk_text(const Estimate& estimate) {
  const auto bytes = estimate.disk_bytes;
  return (bytes < 1e9 ? fmt::format("{:.1f} MB", bytes / 1e6) : fmt::format("{:.1f} GB", bytes / 1e9)) +
         " of disk per replica";
}

std::string time_text(const Estimate& estimate) {
  return estimate.seconds ? duration_text(*estimate.seconds) : "never catches up";
}

boost::json::array holes_json(const TopicEstimate& estimate) {
  boost::json::array rows;
  for (const auto& [partition, rates] : estimate.holes)
    rows.push_back({{"partition", partition},
                    {"holes_per_second", rounded_rate(rates.source)},
                    {"holes_per_second_max", rounded_rate(rates.destination)},
                    {"falls_behind", rates.falls_behind}});
  return rows;
}

// Without estimates, their values are null.
boost::json::array topics_json(const std::vector<SelectedTopic>& topics,
                               const std::optional<verification::Estimates>& estimates,
                               const preflight::MirrorReport& report) {
  std::vector<std::string> owners;  // the topic of each finding
  for (const auto& finding : report.findings.all()) owners.push_back(report.topic_of(finding));
  boost::json::array rows;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    std::vector<Finding> findings;
    for (std::size_t at = 0; at < owners.size(); ++at)
      if (owners[at].empty() || owners[at] == topics[i].name) findings.push_back(report.findings.all()[at]);
    const auto estimate = estimates ? estimates->topics[i] : TopicEstimate();
    const auto if_known = [&](auto value) { return estimates ? boost::json::value(value) : boost::json::value(); };
    if (estimate.markers > 0)
      findings.push_back({&preflight::found::markers, Severity::warning, {topics[i].name}, marker_limits});
    rows.push_back({{"topic", topics[i].name},
                    {"destination_topic", topics[i].destination_name},
                    {"action", if_known(action_for(topics[i]))},
                    {"partitions", topics[i].partitions},
                    {"offsets", if_known(estimate.offsets)},
                    {"markers", if_known(std::llround(estimate.markers))},
                    {"seconds", estimate.seconds ? if_known(*estimate.seconds) : boost::json::value()},
                    {"disk_bytes", if_known(std::llround(estimate.disk_bytes))},
                    {"seeding", if_known(estimate.is_seeded)},
                    {"backlog", if_known(name_of(estimate.backlog))},
                    {"holes", holes_json(estimate)},
                    {"findings", findings_json(findings)}});
  }
  return rows;
}

const char* method_text(const TopicEstimate& estimate) {
  if (estimate.is_seeded) return ", would be seeded";
  if (estimate.backlog == verification::BacklogPath::backfill) return ", would be backfilled";
  return estimate.backlog == verification::BacklogPath::pipelined ? ", would be pipelined" : "";
}

void print_text(const std::vector<SelectedTopic>& topics, const std::vector<TopicEstimate>& estimates,
                const Estimate& total) {
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const auto& estimate = estimates[i];
    print(fmt::format("{}: {} at the destination, {}, {} offsets to copy, about {:.0f} of them by markers{}{}; {}, {}",
                      topics[i].name, action_text(topics[i]),
                      count_of(static_cast<std::size_t>(topics[i].partitions), "partition"), estimate.offsets,
                      estimate.markers,
                      estimate.log_start > 0 ? fmt::format(", begins at offsets up to {}", estimate.log_start) : "",
                      method_text(estimate), time_text(estimate), disk_text(estimate)));
    if (estimate.holes.empty()) continue;
    const auto& [partition, rates] =
        *std::ranges::max_element(estimate.holes, {}, [](const auto& entry) { return entry.second.source; });
    print(
        fmt::format("  transactions leave up to {:g} holes a second (partition {}), and the mirror can fill about {:g}",
                    rounded_rate(rates.source), partition, rounded_rate(rates.destination)));
  }
  print("at the peak about " + disk_text(total));
  print(fmt::format("{}, {} offsets, about {:.0f} markers: {}, on brokers as fast as the benchmark's",
                    count_of(topics.size(), "topic"), total.offsets, total.markers, time_text(total)));
}

}  // namespace

int dry_run(const MirrorCommand& command) {
  preflight::MirrorReport report;
  std::optional<verification::Estimates> estimates;
  trial::Verdict verdict;
  try {
    EventLoop loop;
    kafka::WireClient source(loop, command.mirror.source, "source", {.rate_max = command.mirror.rate_max}),
        destination(loop, command.destination, "destination");
    report = run_preflight(loop, command.mirror, source, destination);
    // The preflight has said why a destination is unreachable.
    if (command.has_trial && !destination.metadata().brokers.empty())
      verdict = try_destination(command.mirror, command.destination, report);
    restrict_abilities(verdict, report);
    if (!report.selection.unmatched.empty())
      report.add(preflight::found::unmatched, Severity::failure, {}, report.selection.unmatched_message());
    const auto extent =
        command.is_once ? verification::Extent::existing_records : verification::Extent::new_records_too;
    estimates = estimate_copy(loop, command.mirror, source, destination, report, Severity::failure, extent);
  } catch (const std::runtime_error& error) {
    report.add(preflight::found::unchecked, Severity::failure, {}, error.what());
  }
  CheckReport found;
  found.add(report);
  if (command.format == Format::text && estimates && estimates->total.markers > 0 && report.marker_obstacle.empty())
    found.sections.front().report.add(preflight::found::markers, Severity::warning, {}, marker_limits);
  if (command.format == Format::json) {
    boost::json::value all = topics_json(report.selection.topics, estimates, report);
    if (command.has_trial) all = boost::json::object{{"trial", verdict_json(verdict)}, {"topics", all}};
    print(boost::json::serialize(all));
  } else {
    print_verdict(verdict, command.destination);
    if (estimates) print_text(report.selection.topics, estimates->topics, estimates->total);
  }
  print_findings(found);
  if (command.format == Format::text) print_hint(found);
  return found.exit_code();
}

}  // namespace proxy
