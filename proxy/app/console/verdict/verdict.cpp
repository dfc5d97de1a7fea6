#include "proxy/app/console/verdict/verdict.hpp"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>
#include <variant>

#include "proxy/app/console/options/copy_options.hpp"
#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/app/console/verdict/job_list.hpp"
#include "proxy/app/console/verdict/report_json.hpp"

namespace proxy::verdict {
namespace {

int worse_exit_code(int one, int other) {
  constexpr std::array order{exit_done, exit_findings, exit_failed, exit_usage};
  return *std::max(std::ranges::find(order, one), std::ranges::find(order, other));
}

void note_direction(const MirrorCommand& command, const Printer& print, JobReport& report) {
  const auto& sources = command.mirror.source.bootstrap_servers;
  const auto& destinations = command.destination.bootstrap_servers;
  if (sources.empty() || destinations.empty()) return;
  report.source = to_string(sources.front());
  report.destination = to_string(destinations.front());
  if (command.mirror.origin == config::Origin::mirrors)
    print(fmt::format("The source is {}, and the destination is {}.\n", report.source, report.destination));
}

// `whole` is the job as its file has it, if the command line may have narrowed it to nothing. Then there is no report.
std::optional<JobReport> check_job(Question question, Job& job, const config::Copy* whole, Environment& environment,
                                   const Printer& print) {
  JobReport report{copy_of(job).kind(), copy_of(job).name};
  const log::Tag tag(copy_of(job).kind(), report.name);
  try {
    const auto clusters = environment.connect(job);
    if (const auto* command = std::get_if<MirrorCommand>(&job)) note_direction(*command, print, report);
    const auto start = [&](const auto& command) {
      return question == Question::status ? report_status(command, *clusters, print, report)
                                          : report_verification(command, *clusters, print, report);
    };
    clusters->run(std::visit(start, job));
    if (const auto entries = report.checklist.entries();
        whole != nullptr && entries.size() == entries.count("") &&
        select_topics(*whole, "", clusters->source().metadata(), {}).unmatched.empty())
      return std::nullopt;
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
    const auto lead = fmt::format("{} {}: ", job.kind, log::printable(job.name));
    std::map<Outcome, std::set<std::string>> topics;
    for (const auto& [topic, entry] : job.checklist.entries())
      topics[entry.outcome].insert(topic.empty() ? "the job as a whole" : topic);
    const auto [outcome, reason] = job.checklist.summary();
    if (outcome == Outcome::good) text += lead + "good\n";
    if (topics.contains(Outcome::bad)) text += wrap_text(lead, "bad: " + list_of(topics[Outcome::bad]));
    if (const auto count = topics[Outcome::not_checked].size(); count > 0)
      text += wrap_text(lead, "not checked: " + reason + (count > 1 ? fmt::format(" (and {} more)", count - 1) : ""));
  }
  return text;
}

std::string explain_line(const Report& report) {
  ExplainHint hint;
  for (const auto& job : report.jobs) {
    if (const auto* findings = std::get_if<Findings>(&job.facts)) hint.note(findings->all());
    if (const auto* status = std::get_if<inspect::MergeStatus>(&job.facts)) hint.note(status->findings.all());
    if (const auto* result = std::get_if<inspect::MergeVerification>(&job.facts)) {
      for (const auto& partition : result->partitions) hint.note(partition.findings);
      hint.note(result->findings.all());
    }
  }
  return hint.line();
}

}  // namespace

Report give_verdict(Question question, const cli::Arguments& arguments, const std::optional<config::Config>& file,
                    Environment& environment) {
  std::vector<Job> candidates;
  for (const auto& job : list_jobs(arguments, file)) candidates.append_range(environment.resolve(job));
  const bool is_text = arguments.format() == Format::text, has_several = candidates.size() > 1;
  const bool is_narrowed = has_several && (!arguments.operands.empty() || arguments.has("--exclude"));
  const Printer print = [&](const std::string& text) {
    if (is_text) environment.write(text);
  };
  Report report;
  for (auto& job : candidates) {
    const config::Copy* whole = nullptr;
    if (is_narrowed && !(report.jobs.empty() && &job == &candidates.back()))
      for (const auto* copy : copies_of(*file))
        if (copy->name == copy_of(job).name) whole = copy;
    std::string held;
    const auto print_job = whole == nullptr ? print : Printer([&](const std::string& text) { held += text; });
    if (has_several)
      print_job(fmt::format("{}{} {}\n", report.jobs.empty() ? "" : "\n",
                            std::holds_alternative<MirrorCommand>(job) ? "Mirror" : "Merge",
                            log::printable(copy_of(job).name)));
    const auto result = check_job(question, job, whole, environment, print_job);
    if (!result) continue;
    print(held);
    const auto& checked = report.jobs.emplace_back(*result);
    if (checked.exit_code != exit_findings)
      write_failures(checked, has_several ? fmt::format("{} {}: ", checked.kind, checked.name) : "", environment);
    report.exit_code = worse_exit_code(report.exit_code, checked.exit_code);
  }
  if (file && report.exit_code == exit_done) {
    auto& last = report.jobs.back();
    for (const auto& operand : unknown_operands(arguments, report)) {
      last.checklist.note(operand, Outcome::not_checked, "no source has such a topic to copy");
      report.exit_code = last.exit_code = exit_failed;
    }
    write_failures(last, "", environment);
  }
  if (has_several && report.exit_code != exit_done) print(summary_text(report));
  print(explain_line(report));
  if (!is_text) environment.write(boost::json::serialize(report_json(question, report)) + "\n");
  return report;
}

}  // namespace proxy::verdict
