#include <fmt/format.h>
#include <unistd.h>

#include "proxy/app/console/text/presentation.hpp"
#include "proxy/app/console/verdict/job.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/jobs/mirror/cutover/run.hpp"
#include "proxy/jobs/mirror/verify/verification.hpp"

namespace proxy::verdict {
namespace {

using verification::Comparison;
using verification::ReadBudget;

void print_text(const Printer& print, const kafka::TopicPartition& partition, const Comparison& result) {
  for (const auto& [offset, what] : result.examples)
    print(fmt::format("{} offset {}: {}\n", to_string(partition), offset, what));
  auto line = fmt::format("{}: offsets {} to {}, {} records the same, {} different", to_string(partition), result.from,
                          result.to, result.records, result.differences);
  if (result.compacted > 0) line += fmt::format(", {} compacted on one side", result.compacted);
  if (result.from > result.source_start)
    line += fmt::format("; the destination begins {} offsets later", result.from - result.source_start);
  if (result.skipped > 0) line += fmt::format("; the copy began late, without {} earlier offsets", result.skipped);
  if (result.expired > 0)
    line += fmt::format("; {} records past the topic's retention are missing at the destination", result.expired);
  if (result.retained > 0)
    line += fmt::format("; the destination keeps {} records from before the source's log start", result.retained);
  if (result.promoted_at) line += fmt::format("; promoted at offset {}", *result.promoted_at);
  print(line + "\n");
}

boost::json::object to_json(const kafka::TopicPartition& partition, const Comparison& result) {
  boost::json::array examples;
  for (const auto& [offset, what] : result.examples) examples.push_back({{"offset", offset}, {"what", what}});
  return {{"topic", partition.topic},
          {"partition", partition.partition},
          {"from", result.from},
          {"to", result.to},
          {"records", result.records},
          {"compacted", result.compacted},
          {"skipped", result.skipped},
          {"expired", result.expired},
          {"retained", result.retained},
          {"differences", result.differences},
          {"examples", std::move(examples)}};
}

// Keeps a status line on the terminal until it is cancelled.
Async<> show_progress(Scheduler& scheduler, kafka::TopicPartition partition, const ReadBudget& budget) {
  if (isatty(STDERR_FILENO) != 1) co_return;
  const Finally clear([] { log::show_below(""); });
  for (;;) {
    log::show_below(fmt::format("comparing {}, {} MiB read\n", to_string(partition), budget.bytes_read >> 20));
    co_await scheduler.sleep(std::chrono::seconds(1));
  }
}

void print_text(const Printer& print, const GroupComparison& groups) {
  const auto print_line = [&](const std::string& group, const std::string& text) {
    print(log::printable(fmt::format("group {}: {}", group, text)) + "\n");
  };
  for (const auto& [group, differences] : differences_by_group(groups)) {
    for (const auto& one : differences) print_line(group, describe(one));
    if (differences.empty()) print_line(group, "in sync");
  }
  for (const auto& group : groups.unchecked)
    print_line(group, "not compared: a cluster has no API for share group offsets");
}

// Returns the number of differences.
std::size_t note_all(const verification::Verdict& verdict, Checklist& checklist) {
  auto total = verdict.groups.differences.size() + verdict.groups.unchecked.size();
  if (total > 0) checklist.note("", Outcome::bad, "group offsets differ, or cannot be compared");
  for (const auto& [topic, count] : verdict.differences) {
    checklist.note(topic, count == 0 ? Outcome::good : Outcome::bad, count == 0 ? "" : count_of(count, "difference"));
    total += count;
  }
  for (const auto& [topic, reason] : verdict.skipped) checklist.note(topic, Outcome::good, reason);
  for (const auto& [topic, reason] : verdict.failures) checklist.note(topic, Outcome::not_checked, reason);
  return total;
}

}  // namespace

Async<> report_verification(const MirrorCommand& command, Connections& clusters, const Printer& print,
                            JobReport& report) {
  co_await fetch_selection(command.mirror, clusters.source(), clusters.destination());
  co_await require_no_merged_topics(command, clusters);
  boost::json::array rows;
  const verification::Observer observer{[&](const TopicPartition& partition, const ReadBudget& budget) {
                                          return show_progress(clusters.source().scheduler(), partition, budget);
                                        },
                                        [&](const TopicPartition& partition, const Comparison& result) {
                                          if (command.format == Format::json)
                                            rows.push_back(to_json(partition, result));
                                          print_text(print, partition, result);
                                        }};
  const auto verdict =
      co_await verification::verify_mirror(command.mirror, clusters.source(), clusters.destination(), observer);
  const auto& groups = verdict.groups;
  print_text(print, groups);
  const auto differences = note_all(verdict, report.checklist);
  report.exit_code = exit_code_of(report.checklist.summary().outcome);
  if (differences > 0) print(count_of(differences, "difference") + "\n");
  if (report.exit_code == exit_done) print("the same\n");
  if (verdict.differences.empty() && report.exit_code == exit_failed) co_return;
  report.json["partitions"] = std::move(rows);
  report.json["groups"] = groups_json(groups);
  report.json["unchecked_groups"] = boost::json::array(groups.unchecked.begin(), groups.unchecked.end());
}

}  // namespace proxy::verdict
