#include "proxy/commands/verdict/verdict.hpp"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "proxy/commands/cli/copy_options.hpp"
#include "proxy/commands/presentation.hpp"
#include "proxy/commands/verdict/job_list.hpp"
#include "proxy/commands/verdict/report_json.hpp"

namespace proxy::verdict {
namespace {

int worse_exit_code(int one, int other) {
  constexpr std::array order{exit_done, exit_findings, exit_failed, exit_usage};
  return *std::max(std::ranges::find(order, one), std::ranges::find(order, other));
}

JobReport check_job(Question question, Job& job, Environment& environment, const Printer& print) {
  JobReport report{copy_of(job).kind(), copy_of(job).name};
  try {
    const auto clusters = environment.connect(job);
    const auto start = [&](const auto& command) {
      return question == Question::status ? report_status(command, *clusters, print, report)
                                          : report_verification(command, *clusters, print, report);
    };
    clusters->run(std::visit(start, job));
  } catch (const std::invalid_argument& error) {
    report.checklist.note("", Outcome::not_checked, error.what());
    report.exit_code = exit_usage;
  } catch (const std::runtime_error& error) {
    report.checklist.note("", Outcome::not_checked, error.what());
  }
  if (report.exit_code == exit_done) report.exit_code = exit_code_of(report.checklist.summary().outcome);
  return report;
}

// A misspelt TOPIC must not pass because the others do.
std::vector<std::string> unknown_operands(const cli::Arguments& arguments, const Report& report) {
  auto operands = cli::read_patterns("TOPIC", arguments.operands);
  for (const auto& job : report.jobs)
    for (const auto& entry : job.checklist.entries())
      std::erase_if(operands, [&](const std::string& operand) { return matches({operand}, entry.first); });
  return operands;
}

void write_failures(const JobReport& job, const std::string& prefix, Environment& environment) {
  for (const auto& [topic, entry] : job.checklist.entries())
    if (entry.outcome == Outcome::not_checked)
      environment.write_error(topic.empty()
                                  ? prefix + entry.reason
                                  : fmt::format("{}topic {} is not checked: {}", prefix, topic, entry.reason));
}

std::string summary_text(const Report& report) {
  std::string text = "\n";
  for (const auto& job : report.jobs) {
    const auto [outcome, reason] = job.checklist.summary();
    text += wrap_text(fmt::format("{} {}: ", job.kind, log::printable(job.name)),
                      outcome == Outcome::not_checked ? "not checked: " + reason : name_of(outcome));
  }
  return text;
}

}  // namespace

Report give_verdict(Question question, const cli::Arguments& arguments, const std::optional<config::Config>& file,
                    Environment& environment) {
  auto jobs = list_jobs(arguments, file);
  const bool is_text = arguments.format() == Format::text, has_several = jobs.size() > 1;
  const Printer print = [&](const std::string& text) {
    if (is_text) environment.write(text);
  };
  Report report;
  for (auto& job : jobs) {
    if (has_several)
      print(fmt::format("{}{} {}\n", report.jobs.empty() ? "" : "\n",
                        std::holds_alternative<MirrorCommand>(job) ? "Mirror" : "Merge",
                        log::printable(copy_of(job).name)));
    auto& checked = report.jobs.emplace_back(check_job(question, job, environment, print));
    if (file && &job == &jobs.back() && report.exit_code == exit_done && checked.exit_code == exit_done)
      for (const auto& operand : unknown_operands(arguments, report)) {
        checked.checklist.note(operand, Outcome::not_checked, "no source has such a topic to copy");
        checked.exit_code = exit_failed;
      }
    if (checked.exit_code != exit_findings)
      write_failures(checked, has_several ? fmt::format("{} {}: ", checked.kind, checked.name) : "", environment);
    report.exit_code = worse_exit_code(report.exit_code, checked.exit_code);
  }
  if (has_several && report.exit_code != exit_done) print(summary_text(report));
  if (const auto json = is_text ? boost::json::value() : report_json(question, jobs, report); !json.is_null())
    environment.write(boost::json::serialize(json) + "\n");
  return report;
}

}  // namespace proxy::verdict
