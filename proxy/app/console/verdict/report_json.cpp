#include "proxy/app/console/verdict/report_json.hpp"

namespace proxy::verdict {
namespace {

boost::json::object checklist_json(const JobReport& job) {
  boost::json::array topics;
  for (const auto& [topic, entry] : job.checklist.entries())
    if (!topic.empty())
      topics.push_back(
          {{"topic", topic}, {"result", name_of(entry.outcome)}, {"reason", log::printable(entry.reason)}});
  const auto summary = job.checklist.summary();
  return {{"kind", job.kind},
          {"name", job.name},
          {"result", name_of(summary.outcome)},
          {"reason", log::printable(summary.reason)},
          {"topics", std::move(topics)}};
}

boost::json::object job_json(const JobReport& job) {
  boost::json::object json{{"name", job.name}, {"ok", job.exit_code == exit_done}};
  if (!job.source.empty()) json.insert({{"source", job.source}, {"destination", job.destination}});
  json.insert(job.json.begin(), job.json.end());
  if (job.exit_code != exit_done && job.exit_code != exit_findings)
    json["error"] = log::printable(job.checklist.summary().reason);
  return json;
}

bool is_ready(const JobReport& job) {
  const auto* ready = job.json.if_contains("ready");
  return job.kind != "mirror" || (ready != nullptr && *ready == true);
}

}  // namespace

boost::json::object report_json(Question question, const Report& report) {
  boost::json::array checklists, mirrors, merges;
  for (const auto& job : report.jobs) {
    checklists.push_back(checklist_json(job));
    (job.kind == "merge" ? merges : mirrors).push_back(job_json(job));
  }
  boost::json::object json{{"ok", report.exit_code == exit_done}};
  if (question == Question::status && !mirrors.empty()) json["ready"] = std::ranges::all_of(report.jobs, is_ready);
  json["mirrors"] = std::move(mirrors);
  json["merges"] = std::move(merges);
  json["jobs"] = std::move(checklists);
  return json;
}

}  // namespace proxy::verdict
