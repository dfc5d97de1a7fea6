#include "proxy/app/commands/cutover_output.hpp"

#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <ranges>

#include "proxy/app/commands/question.hpp"
#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/base/output.hpp"

namespace proxy {
namespace {

using cutover::Report;
using Lines = std::vector<std::string>;

std::string describe(const cutover::PartitionReport& partition) {
  auto text = fmt::format("ends at offset {}", partition.end_offset);
  if (const auto& range = partition.diverged; range && range->to != range->from)
    text += fmt::format(", diverged from offset {} with {}", range->from,
                        count_of(static_cast<std::size_t>(range->records), "record"));
  if (partition.lag && partition.lag_age_ms > 0)
    text += fmt::format(", last known lag {} ({} ago)", *partition.lag,
                        duration_text(static_cast<double>(partition.lag_age_ms) / 1000));
  else if (partition.lag)
    text += fmt::format(", lag {}", *partition.lag);
  return text;
}

Lines topic_lines(const Report& report) {
  Lines lines;
  for (const auto& [name, topic] : report.topics) {
    lines.push_back(name + ": " + topic.state + (topic.state == "promoted" ? " (offsets as of the cutover)" : ""));
    for (const auto& [index, partition] : std::views::enumerate(topic.partitions))
      if (partition.end_offset >= 0) lines.push_back(fmt::format("  {}-{} {}", name, index, describe(partition)));
  }
  if (!report.active_groups.empty())
    lines.push_back(fmt::format("groups still active at the source, whose later commits are not copied: {}",
                                fmt::join(report.active_groups, ", ")));
  return lines;
}

Lines plan_lines(const std::string& clusters, const Report& report) {
  auto lines = topic_lines(report);
  lines.insert(lines.begin(), clusters);
  for (const auto& warning : report.findings.with(Severity::warning))
    lines.push_back("warning: " + coded_text(warning));
  if (report.is_refused() || report.plan.empty()) return lines;
  lines.emplace_back("plan:");
  for (const auto& [index, step] : std::views::enumerate(report.plan))
    lines.push_back(fmt::format("  {}. {}", index + 1, step));
  return lines;
}

void write_lines(std::FILE* stream, const Lines& lines) {
  for (const auto& line : lines) std::fprintf(stream, "%s\n", log::printable(line).c_str());
  std::fflush(stream);
}

boost::json::array to_json(const Lines& lines) {
  boost::json::array array;
  for (const auto& line : lines) array.emplace_back(log::printable(line));
  return array;
}

template <typename T>
boost::json::value value_if(bool is_known, const T& value) {
  return is_known ? boost::json::value(value) : boost::json::value();
}

boost::json::array to_json(const std::map<std::string, cutover::TopicReport>& topics) {
  boost::json::array array;
  for (const auto& [name, topic] : topics) {
    boost::json::array partitions;
    for (const auto& one : topic.partitions) {
      boost::json::object json{{"partition", partitions.size()},
                               {"end_offset", value_if(one.end_offset >= 0, one.end_offset)},
                               {"lag", value_if(one.lag.has_value(), one.lag.value_or(0))},
                               {"lag_age_ms", value_if(one.lag.has_value(), one.lag_age_ms)},
                               {"diverged", nullptr}};
      if (one.diverged)
        json["diverged"] = {{"from", one.diverged->from}, {"to", one.diverged->to}, {"records", one.diverged->records}};
      partitions.push_back(std::move(json));
    }
    array.push_back({{"topic", name}, {"state", topic.state}, {"partitions", std::move(partitions)}});
  }
  return array;
}

}  // namespace

void CutoverOutput::print_plan(const MirrorCommand& clusters) {
  const auto& source = clusters.mirror.source.bootstrap_servers;
  const auto& destination = clusters.destination.bootstrap_servers;
  if (!source.empty()) source_ = to_string(source.front());
  if (!destination.empty()) destination_ = to_string(destination.front());
  clusters_ = command_;
  if (!destination.empty())
    clusters_ +=
        fmt::format(": {}the destination is {}", source.empty() ? "" : "the source is " + source_ + ", ", destination_);
  if (format_ == Format::text) write_lines(stdout, plan_lines(clusters_, report_));
  warnings_printed_ = report_.findings.with(Severity::warning);
  topics_printed_ = topic_lines(report_);
}

bool CutoverOutput::ask() {
  if (format_ == Format::json || (isatty(STDERR_FILENO) == 1 && isatty(STDOUT_FILENO) != 1))
    write_lines(stderr, plan_lines(clusters_, report_));
  return ask_to_continue();
}

int CutoverOutput::finish(Outcome outcome, std::string error) {
  if (outcome == Outcome::declined) error = not_confirmed;
  constexpr std::array names{"done", "unchanged", "planned", "refused", "declined", "diverged", "failed", "incomplete"};
  const auto problems = report_.findings.with(Severity::problem);
  const auto warnings = report_.findings.with(Severity::warning);
  const auto& handover = report_.group_handover;
  if (format_ == Format::json) {
    print(boost::json::serialize(boost::json::object{
        {"command", command_},
        {"result", names.at(static_cast<std::size_t>(outcome))},
        {"source", value_if(!source_.empty(), source_)},
        {"destination", value_if(!destination_.empty(), destination_)},
        {"error", value_if(!error.empty(), log::printable(error))},
        {"plan", to_json(report_.plan)},
        {"findings", findings_json(report_.findings.all())},
        {"topics", to_json(report_.topics)},
        {"active_groups", to_json(report_.active_groups)},
        {"writes_blocked_ms", value_if(report_.writes_blocked_ms.has_value(), report_.writes_blocked_ms.value_or(0))},
        {"group_handover",
         handover ? boost::json::value{{"clean", handover->clean}, {"unclean", handover->unclean}} : nullptr},
        {"diverged_file", value_if(!report_.diverged_file.empty(), report_.diverged_file)},
        {"advice", report_.advice}}));
  } else {
    auto lines = topic_lines(report_);
    if (lines == topics_printed_) lines.clear();
    for (const auto& warning : warnings)
      if (!std::ranges::contains(warnings_printed_, warning)) lines.push_back("warning: " + coded_text(warning));
    for (const auto& problem : problems) lines.push_back("problem: " + coded_text(problem));
    if (report_.writes_blocked_ms)
      lines.push_back(
          fmt::format("Writes were blocked for {:.1f} s.", static_cast<double>(*report_.writes_blocked_ms) / 1000));
    if (handover && handover->clean + handover->unclean > 0)
      lines.push_back(
          fmt::format("Groups handed over cleanly: {} of {}.", handover->clean, handover->clean + handover->unclean));
    if (!report_.diverged_file.empty()) lines.push_back("The diverged records are in " + report_.diverged_file);
    if (outcome == Outcome::unchanged) lines.emplace_back("There is nothing to do.");
    if (outcome == Outcome::planned || outcome == Outcome::refused) lines.emplace_back("Nothing was changed.");
    if (!report_.advice.empty()) lines.push_back(report_.advice);
    write_lines(stdout, lines);
    if (!error.empty()) complain(error);
    ExplainHint hint;
    // A failover fails for one of its warnings, which the error quotes.
    for (const auto& warning : warnings)
      if (error.ends_with(warning.text())) hint.note(warning.type->code, Severity::problem);
    hint.note(problems);
    hint.note(warnings);
    std::fputs(hint.line().c_str(), stdout);
  }
  if (outcome == Outcome::refused || outcome == Outcome::diverged || outcome == Outcome::incomplete)
    return exit_findings;
  return error.empty() ? exit_done : exit_failed;
}

}  // namespace proxy
