#include "proxy/app/console/text/group_move_output.hpp"
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "proxy/app/console/commands.hpp"
#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/checks/finding_json.hpp"

namespace proxy::group_move {
namespace {

std::string line_about(const GroupPlan& plan, const std::string& text) {
  return log::printable(plan.group + ": " + text) + "\n";
}

}  // namespace

std::string offsets_text(const std::vector<GroupPlan>& plans, const Request& request) {
  std::string text;
  for (const auto& plan : plans) {
    if (plan.is_refused(request)) continue;
    for (const auto& one : plan.offsets)
      text +=
          line_about(plan, fmt::format("{}{} at offset {}; {} read again", to_string(one.partition),
                                       one.source_id.empty() ? "" : " of source " + one.source_id, one.offset,
                                       one.reread == 0 ? "no record is"
                                                       : fmt::format("up to {} {}", one.reread,
                                                                     one.reread == 1 ? "record is" : "records are")));
    for (const auto& one : coded_summaries(plan.judged(request.accepted).with(Severity::warning)))
      text += line_about(plan, "warning: " + one);
    if (!plan.other_topics.empty())
      text += line_about(plan, "its offsets for these other topics do not move: " + list_of(plan.other_topics));
  }
  return text;
}

std::string refusals_text(const std::vector<GroupPlan>& plans, const Request& request) {
  std::string text;
  for (const auto& plan : plans) {
    for (const auto& one : coded_summaries(plan.judged(request.accepted).with(Severity::problem)))
      text += line_about(plan, "refused: " + one);
    if (plan.commit == GroupPlan::Commit::failed)
      text += line_about(
          plan, "its commit has failed, so repeat the command before you start the application: " + plan.commit_error);
  }
  return text;
}

std::string plans_json(const std::vector<GroupPlan>& plans, const Request& request) {
  namespace json = boost::json;
  json::array all;
  for (const auto& plan : plans) {
    json::array offsets;
    for (const auto& one : plan.offsets) {
      json::object offset{{"topic", one.partition.topic},
                          {"partition", one.partition.partition},
                          {"offset", one.offset},
                          {"reread", one.reread}};
      if (!one.source_id.empty()) offset["source_id"] = one.source_id;
      offsets.push_back(std::move(offset));
    }
    json::object group{{"group", plan.group},
                       {"committed", plan.commit == GroupPlan::Commit::done},
                       {"offsets", offsets},
                       {"reread", plan.reread()}};
    group["findings"] = findings_json(plan.judged(request.accepted).all());
    group["other_topics"] = json::array(plan.other_topics.begin(), plan.other_topics.end());
    if (plan.commit == GroupPlan::Commit::failed) group["error"] = plan.commit_error;
    all.push_back(std::move(group));
  }
  return json::serialize(json::object{{"groups", std::move(all)}});
}

int exit_code_of(const std::vector<GroupPlan>& plans, const Request& request) {
  if (std::ranges::contains(plans, GroupPlan::Commit::failed, &GroupPlan::commit)) return exit_failed;
  const bool has_refusal = std::ranges::any_of(plans, [&](const GroupPlan& one) { return one.is_refused(request); });
  return plans.empty() || has_refusal ? exit_findings : exit_done;
}

}  // namespace proxy::group_move
