// `status` and `verify` for merges.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/app/console/verdict/job.hpp"
#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy::verdict {
namespace {

// The caller adds the topics that were measured or compared.
Checklist checklist_of(const inspect::TopicList& list) {
  Checklist checklist;
  for (const auto* topics : {&list.listed, &list.unlisted})
    for (const auto& topic : *topics) checklist.expect(topic);
  for (const auto& finding : list.findings.all()) checklist.note(finding);
  for (const auto& topic : list.left_out) checklist.note(topic, Outcome::good, "the merge leaves it out as a copy");
  for (const auto& topic : list.unlisted)
    checklist.note(topic, Outcome::good, "the source no longer lists it, and no record is known to be lost");
  return checklist;
}

std::string findings_text(const Findings& findings) {
  return list_text("Notes", coded_texts(findings.with(Severity::warning))) +
         list_text("Problems", coded_texts(findings.with(Severity::problem))) +
         list_text("Not checked", coded_texts(findings.with(Severity::failure)));
}

std::string lag_row(const std::string& name, const auto&... cells) {
  constexpr std::size_t name_width = 28;
  const bool fits = name.size() <= name_width;
  return (fits ? "" : name + "\n") +
         fmt::format("{:<28} {:<8} {:>10} {:>10} {:>8} {:>7}\n", fits ? name : "", cells...);
}

std::string partitions_text(const inspect::MergedTopicStatus& topic) {
  const auto measured = topic.partitions.size();
  return topic.unmeasured == 0 ? std::to_string(measured)
                               : fmt::format("{} of {}", measured, measured + topic.unmeasured);
}

boost::json::object lag_json(const inspect::MergedTopicStatus& topic) {
  boost::json::array partitions;
  for (const auto& one : topic.partitions)
    partitions.push_back({{"partition", one.partition},
                          {"position", or_null(one.position)},
                          {"source_end", one.source_end},
                          {"lag_offsets", one.offsets},
                          {"behind_seconds", seconds_json(one.behind_ms)},
                          {"doubts", one.doubts}});
  return {{"topic", topic.name},
          {"destination_topic", topic.destination},
          {"running", topic.is_being_merged()},
          {"state", topic.state_name()},
          {"lag_offsets", topic.lag()},
          {"behind_seconds", seconds_json(topic.behind_ms())},
          {"doubts", topic.doubts()},
          {"partitions", std::move(partitions)}};
}

std::string group_rows(const std::vector<FollowingGroup>& groups) {
  if (groups.empty()) return "";
  constexpr auto row = "{:<28} {:<19} {:>10}\n";
  auto text = "\n" + fmt::format(row, "group", "state", "lag");
  for (const auto& group : groups)
    text += fmt::format(row, log::printable(group.name), group.state_name(),
                        count_text(static_cast<std::uint64_t>(group.lag), 10));
  return text;
}

std::string status_text(const inspect::MergeStatus& status) {
  auto text = lag_row("topic", "state", "partitions", "lag", "behind", "doubts");
  for (const auto& topic : status.topics)
    text += lag_row(topic.name, topic.state_name(), partitions_text(topic),
                    count_text(static_cast<std::uint64_t>(topic.lag()), 10), age_text(topic.behind_ms(), "?"),
                    topic.doubts());
  text += group_rows(status.groups);
  if (!status.unlisted.empty()) text += "\n" + wrap_text("No longer listed by the source: ", list_of(status.unlisted));
  return text + findings_text(status.findings) + (status.is_ok() ? "\nNo problems.\n" : "");
}

std::string difference_text(const inspect::Difference& one) {
  using Kind = inspect::Difference::Kind;
  const auto place =
      one.from == one.to ? fmt::format("offset {}", one.from) : fmt::format("offsets {} to {}", one.from, one.to);
  if (one.kind == Kind::missing) return fmt::format("{}: {} missing", place, one.records);
  if (one.kind == Kind::wrong_schema)
    return fmt::format("{}: {} with a wrong schema, from offset {} of the destination", place, one.records,
                       one.destination_offset);
  if (one.kind == Kind::undecided)
    return fmt::format("{}: {} possibly doubled or out of order, near offset {} of the destination", place, one.records,
                       one.destination_offset);
  return fmt::format("{}: {} {}, from offset {} of the destination", place, one.records,
                     one.kind == Kind::doubled ? "stored again" : "stored before an earlier record",
                     one.destination_offset);
}

std::vector<std::string> not_judged(std::span<const inspect::PartitionVerdict> verdicts) {
  std::vector<std::string> parts;
  const auto add = [&](const char* what, const auto& count_of) {
    std::uint64_t sum = 0;
    for (const auto& verdict : verdicts) sum += static_cast<std::uint64_t>(count_of(verdict));
    if (sum > 0) parts.push_back(fmt::format("{} {}", sum, what));
  };
  add("offsets that the source has deleted",
      [](const auto& one) { return std::max<std::int64_t>(one.from - static_cast<std::int64_t>(one.lost), 0); });
  add("offsets before the imported position, which are left to the earlier copier",
      [](const auto& one) { return one.left_to_copier(); });
  add("records before the merge's start", [](const auto& one) { return one.counts.skipped; });
  add("records that the source still has and the destination's retention may have deleted",
      [](const auto& one) { return one.counts.expired; });
  add("records whose keys the destination has compacted", [](const auto& one) { return one.counts.compacted; });
  add("records that are left out as chained", [](const auto& one) { return one.left_out; });
  return parts;
}

std::string verdict_text(const inspect::PartitionVerdict& verdict) {
  const auto& counts = verdict.counts;
  auto line = fmt::format("{} in {}: {} records once and in order", to_string(verdict.source),
                          to_string(verdict.destination), counts.records);
  const auto add = [&](std::uint64_t count, const char* what) {
    if (count > 0) line += fmt::format(", {} {}", count, what);
  };
  add(counts.missing, "missing");
  add(counts.doubled, "doubled");
  add(counts.out_of_order, "out of order");
  add(counts.undecided, "undecided");
  add(verdict.lost, "lost");
  add(verdict.wrong_schema, "with a wrong schema");
  if (counts.by_content > 0) line += fmt::format(" ({} found by content alone)", counts.by_content);
  auto text = line + "\n";
  for (const auto& one : counts.examples) text += wrap_text("  ", difference_text(one));
  for (const auto& part : not_judged(std::span(&verdict, 1))) text += wrap_text("  not judged: ", part);
  for (const auto& finding : verdict.findings)
    text += wrap_text("  ", with_code(finding.type->code, finding.explanation()));
  for (const auto& remedy : verdict.remedies) text += wrap_text("  ", remedy);
  return text;
}

boost::json::object verdict_json(const inspect::PartitionVerdict& verdict) {
  const auto& counts = verdict.counts;
  const auto remedies = verdict.all_remedies();
  boost::json::array examples;
  for (const auto& one : counts.examples)
    examples.push_back(
        {{"what", name_of(one.kind)},
         {"offset", one.from},
         {"last_offset", one.to},
         {"records", one.records},
         {"destination_offset",
          one.destination_offset < 0 ? boost::json::value() : boost::json::value(one.destination_offset)}});
  return {{"topic", verdict.source.topic},
          {"partition", verdict.source.partition},
          {"destination_topic", verdict.destination.topic},
          {"destination_partition", verdict.destination.partition},
          {"from", verdict.from},
          {"to", verdict.to},
          {"left_to_copier", verdict.left_to_copier()},
          {"records", counts.records},
          {"differences", verdict.differences()},
          {"missing", counts.missing},
          {"doubled", counts.doubled},
          {"out_of_order", counts.out_of_order},
          {"skipped", counts.skipped},
          {"expired", counts.expired},
          {"compacted", counts.compacted},
          {"left_out", verdict.left_out},
          {"by_content", counts.by_content > 0},
          {"undecided", counts.undecided},
          {"lost", verdict.lost},
          {"wrong_schema", verdict.wrong_schema},
          {"reset_to", or_null(verdict.reset_to)},
          {"examples", std::move(examples)},
          {"remedies", boost::json::array(remedies.begin(), remedies.end())}};
}

std::string verification_text(const inspect::MergeVerification& result) {
  std::string text;
  std::uint64_t differences = 0, records = 0, by_content = 0;
  for (const auto& verdict : result.partitions) {
    text += verdict_text(verdict);
    differences += verdict.differences();
    records += verdict.counts.records;
    by_content += verdict.counts.by_content;
  }
  if (!result.reset_command.empty())
    text += fmt::format("To set all these positions of this merge at once, at the costs above:\n  {}\n",
                        log::printable(result.reset_command));
  auto open = not_judged(result.partitions);
  if (by_content > 0)
    open.push_back(fmt::format("the writer of {} records that were found by content alone", by_content));
  if (!result.left_out.empty())
    open.push_back(fmt::format("the topics that the merge leaves out ({})", list_of(result.left_out)));
  if (!result.unlisted.empty())
    open.push_back(fmt::format("the topics that the source no longer lists ({})", list_of(result.unlisted)));
  text += differences > 0 ? fmt::format("{} difference{}", differences, differences == 1 ? "" : "s")
                          : fmt::format("{} records once and in order", records);
  text += open.empty() ? "\n" : fmt::format("; not judged: {}\n", fmt::join(open, ", "));
  return text + findings_text(result.findings);
}

}  // namespace

Async<> report_status(const MergeCommand& command, Connections& clusters, const Printer& print, JobReport& report) {
  auto status =
      co_await inspect::merge_status(command.merge, clusters.source(), clusters.destination(),
                                     command.is_served ? inspect::Activity::starting : inspect::Activity::stopped);
  print(status_text(status));
  report.checklist = checklist_of(status);
  auto& topics = report.json["topics"].emplace_array();
  for (const auto& topic : status.topics) {
    topics.push_back(lag_json(topic));
    report.checklist.note(topic.name, Outcome::good);
  }
  auto& groups = report.json["groups"].emplace_array();
  for (const auto& group : status.groups)
    groups.push_back(
        {{"name", group.name}, {"state", group.state_name()}, {"lag_offsets", group.lag}, {"problem", group.problem}});
  report.json["findings"] = findings_json(status.findings.all());
  if (!status.findings.has(Severity::failure)) report.exit_code = status.is_ok() ? exit_done : exit_findings;
  report.facts = std::move(status);
}

Async<> report_verification(const MergeCommand& command, Connections& clusters, const Printer& print,
                            JobReport& report) {
  auto result = co_await inspect::verify_merge(command.merge, clusters.source(), clusters.destination());
  print(verification_text(result));
  report.checklist = checklist_of(result);
  auto& partitions = report.json["partitions"].emplace_array();
  for (const auto& one : result.partitions) {
    partitions.push_back(verdict_json(one));
    if (one.differences() == 0)
      report.checklist.note(one.source.topic, Outcome::good);
    else
      report.checklist.note(one.source.topic, Outcome::bad,
                            fmt::format("partition {} has differences", one.source.partition));
  }
  report.json["left_out_topics"] = boost::json::array(result.left_out.begin(), result.left_out.end());
  report.json["findings"] = findings_json(result.findings.all());
  const bool is_mistyped = !command.merge.is_from_file() && result.findings.has(merge_found::unmatched);
  report.exit_code = is_mistyped ? exit_usage : exit_code_of(report.checklist.summary().outcome);
  report.facts = std::move(result);
}

}  // namespace proxy::verdict
