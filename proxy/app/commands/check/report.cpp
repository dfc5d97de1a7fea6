#include "proxy/app/commands/check/report.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/app/console/commands.hpp"
#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/plan_output.hpp"
#include "proxy/base/output.hpp"
#include "proxy/checks/finding_json.hpp"

namespace proxy {
namespace {

std::string lead_of(const CheckedPart& part) {
  if (part.kind.empty()) return "";
  return part.kind == "cluster" ? part.name + ": " : fmt::format("{} {}: ", part.kind, part.name);
}

// The most severe come first.
void print_section(const preflight::CopyReport& report, const std::string& context) {
  std::fflush(stdout);                                       // keeps the order where both streams go to one file
  std::vector<std::pair<const Finding*, std::string>> rows;  // with the topic
  for (const auto& finding : report.findings.all()) rows.emplace_back(&finding, report.topic_of(finding));
  std::ranges::stable_sort(rows, [](const auto& a, const auto& b) {
    return std::tie(b.first->severity, a.second) < std::tie(a.first->severity, b.second);
  });
  for (const auto& [finding, topic] : rows) {
    const auto text = fmt::format("{}{}{}{}", context, topic, topic.empty() ? "" : ": ",
                                  finding->subjects.contains(topic) ? finding->explanation() : finding->text());
    complain((finding->severity == Severity::warning ? "warning: " : "error: ") + with_code(finding->type->code, text));
  }
  if (report.names_admin_file && report.findings.has(preflight::found::missing_acl))
    complain("note: admin.properties stands for an administrator's client properties. A Deny ACL overrides any Allow");
}

}  // namespace

CheckedPart CheckedPart::of(const config::Copy& job) {
  return job.is_from_file() ? CheckedPart{job.kind(), job.name} : CheckedPart();
}

bool CheckReport::has(Severity severity) const {
  return std::ranges::any_of(sections, [severity](const Section& one) { return one.report.has(severity); });
}

int CheckReport::exit_code() const {
  if (has(Severity::failure)) return exit_failed;
  return has(Severity::problem) ? exit_findings : exit_done;
}

void print_plans(const CheckReport& report) {
  auto text = plan_text("", report.plan);
  for (const auto& merge : report.merges) text += plan_text(lead_of(merge.part), merge.report.plan);
  std::fputs(text.c_str(), stdout);
}

boost::json::array plans_json(const CheckReport& report) {
  auto all = plan_json(report.plan);
  for (const auto& merge : report.merges)
    for (auto& change : plan_json(merge.report.plan)) {
      if (!merge.part.kind.empty()) change.as_object()[merge.part.kind] = merge.part.name;
      all.push_back(std::move(change));
    }
  return all;
}

void print_findings(const CheckReport& report) {
  for (const auto& section : report.sections) print_section(section.report, lead_of(section.part));
}

void print_hint(const CheckReport& report) {
  ExplainHint hint;
  for (const auto& section : report.sections) hint.note(section.report.findings.all());
  std::fflush(stdout);
  std::fputs(hint.line().c_str(), stderr);
}

boost::json::array findings_json(const CheckReport& report) {
  boost::json::array all;
  for (const auto& [part, found] : report.sections)
    for (const auto& finding : found.findings.all()) {
      auto entry = finding_json(finding);
      if (!part.kind.empty()) entry[part.kind] = part.name;
      if (const auto topic = found.topic_of(finding); !topic.empty()) entry["topic"] = topic;
      all.emplace_back(std::move(entry));
    }
  return all;
}

}  // namespace proxy
