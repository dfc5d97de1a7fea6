#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>

#include "proxy/commands/mirror_common.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/commands/preflight.hpp"
#include "proxy/mirror/verify/estimate.hpp"
#include "proxy/net/event_loop.hpp"

namespace proxy {
namespace {

using preflight::Severity;
using verification::Estimate;
using verification::TopicEstimate;

constexpr auto marker_limits =
    "offsets without a committed record are filled with transaction markers: kafka-go and kafka-python 2.0.2 deliver "
    "them as records, and a lookup by time may land early";

const char* action_for(const SelectedTopic& topic) {
  if (topic.destination_partitions == 0) return "make";
  return topic.destination_partitions < topic.partitions ? "add partitions" : "is there";
}

std::string disk_text(const Estimate& estimate) {
  const auto bytes = estimate.disk_bytes;
  return (bytes < 1e9 ? fmt::format("{:.1f} MB", bytes / 1e6) : fmt::format("{:.1f} GB", bytes / 1e9)) +
         " of disk per replica";
}

void print_json(const std::vector<SelectedTopic>& topics, const std::vector<TopicEstimate>& estimates,
                const preflight::Report& report) {
  boost::json::array rows;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    boost::json::array warnings, problems;
    for (const auto& [severity, message, topic] : report.findings) {
      if (topic == topics[i].name) warnings.emplace_back(message);
      if (topic == topics[i].name && severity != Severity::warning) problems.emplace_back(message);
    }
    if (estimates[i].markers > 0) warnings.emplace_back(marker_limits);
    rows.push_back({{"topic", topics[i].name},
                    {"destination_topic", topics[i].destination_name},
                    {"action", action_for(topics[i])},
                    {"partitions", topics[i].partitions},
                    {"offsets", estimates[i].offsets},
                    {"markers", std::llround(estimates[i].markers)},
                    {"seconds", estimates[i].seconds},
                    {"disk_bytes", std::llround(estimates[i].disk_bytes)},
                    {"seeding", estimates[i].is_seeded},
                    {"warnings", std::move(warnings)},
                    {"problems", std::move(problems)}});
  }
  print(boost::json::serialize(rows));
}

void print_text(const std::vector<SelectedTopic>& topics, const std::vector<TopicEstimate>& estimates,
                const Estimate& total) {
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const auto& estimate = estimates[i];
    print(fmt::format(
        "{}: {} at the destination, {} partitions, {} offsets to copy, about {:.0f} of them by markers{}{}; {}, {}",
        topics[i].name, action_for(topics[i]), topics[i].partitions, estimate.offsets, estimate.markers,
        estimate.log_start > 0 ? fmt::format(", begins at offsets up to {}", estimate.log_start) : "",
        estimate.is_seeded ? ", would be seeded" : "", duration_text(estimate.seconds), disk_text(estimate)));
  }
  std::fflush(stdout);  // keeps the order where both streams go to one file
  if (total.markers > 0) complain(fmt::format("warning: {}", marker_limits));
  print("at the peak about " + disk_text(total));
  print(
      fmt::format("{} topics, {} offsets, about {:.0f} markers: {}, if brokers are as fast as the ones "
                  "that this was measured with",
                  topics.size(), total.offsets, total.markers, duration_text(total.seconds)));
}

void print_estimates(const verification::Estimates& estimates, Format format, preflight::MirrorReport& report) {
  const auto& topics = report.selection.topics;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    for (const auto& warning : estimates.topics[i].warnings) report.add(Severity::warning, warning, topics[i].name);
    if (estimates.topics[i].markers > 0 && !report.may_write_markers)
      report.add(Severity::problem, "it has offset gaps, and the ACL for markers is missing", topics[i].name);
  }
  if (format == Format::json)
    print_json(topics, estimates.topics, report);
  else
    print_text(topics, estimates.topics, estimates.total);
}

}  // namespace

int dry_run(const MirrorCommand& command) {
  preflight::MirrorReport report;
  try {
    EventLoop loop;
    kafka::Client source(loop, command.mirror.source, "source"), destination(loop, command.destination, "destination");
    report = run_preflight(loop, command.mirror, source, destination);
    if (!report.selection.unmatched.empty()) report.add(Severity::failure, report.selection.unmatched_message());
    if (!report.has(Severity::failure))
      print_estimates(
          loop.run(verification::estimate_topics(command.mirror, source, destination, report.selection.topics)),
          command.format, report);
  } catch (const std::runtime_error& error) {
    report.add(Severity::failure, std::string("cannot estimate the copy: ") + error.what());
  }
  print_findings(report);
  if (command.mirror.groups.empty() && command.format == Format::text)
    complain("note: no consumer group offsets are synced; select groups with --groups");
  return exit_code_for(report);
}

}  // namespace proxy
