// `status` and `verify` for merges.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "proxy/clusters/wire/transport.hpp"
#include "proxy/commands/mirror_common.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/commands/presentation.hpp"
#include "proxy/merge/inspect/status.hpp"
#include "proxy/merge/inspect/verify.hpp"

namespace proxy {
namespace {

struct MergeReport {
  std::string text;
  boost::json::object json;
  bool is_ok;
};

std::string lag_row(const std::string& name, const auto&... cells) {
  constexpr std::size_t name_width = 28;
  const bool fits = name.size() <= name_width;
  return (fits ? "" : wrap_text("", name)) +
         fmt::format("{:<28} {:<8} {:>10} {:>10} {:>8} {:>7}\n", fits ? name : "", cells...);
}

boost::json::object lag_json(const inspect::MergedTopicStatus& topic) {
  boost::json::array partitions;
  for (const auto& one : topic.partitions)
    partitions.push_back({{"partition", partitions.size()},
                          {"position", or_null(one.position)},
                          {"source_end", one.source_end},
                          {"lag_offsets", one.offsets},
                          {"behind_seconds", seconds_json(one.behind_ms)},
                          {"doubts", one.doubts}});
  return {{"topic", topic.name},
          {"destination_topic", topic.destination},
          {"running", topic.is_being_merged},
          {"lag_offsets", topic.lag()},
          {"behind_seconds", seconds_json(topic.behind_ms())},
          {"doubts", topic.doubts()},
          {"partitions", std::move(partitions)}};
}

MergeReport report_of(const inspect::MergeStatus& status) {
  auto text = lag_row("topic", "state", "partitions", "lag", "behind", "doubts");
  boost::json::array topics;
  for (const auto& topic : status.topics) {
    text += lag_row(topic.name, topic.is_being_merged ? "running" : "stopped", topic.partitions.size(),
                    count_text(static_cast<std::uint64_t>(topic.lag()), 10), age_text(topic.behind_ms(), "?"),
                    topic.doubts());
    topics.push_back(lag_json(topic));
  }
  const auto problems = status.findings.with(Severity::problem);
  text += list_text("Notes", texts_of(status.findings.with(Severity::warning))) +
          (problems.empty() ? "\nNo problems.\n" : list_text("Problems", texts_of(problems)));
  return {text, {{"topics", std::move(topics)}, {"findings", findings_json(status.findings.all())}}, status.is_ok()};
}

std::string difference_text(const inspect::Difference& one) {
  using Kind = inspect::Difference::Kind;
  const auto place =
      one.from == one.to ? fmt::format("offset {}", one.from) : fmt::format("offsets {} to {}", one.from, one.to);
  if (one.kind == Kind::missing) return fmt::format("{}: {} missing", place, one.records);
  return fmt::format("{}: {} {}, from offset {} of the destination", place, one.records,
                     one.kind == Kind::doubled ? "stored again" : "stored before an earlier record",
                     one.destination_offset);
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
  add(verdict.left_out, "left out as chained");
  if (verdict.is_by_content) line += " (by content)";
  auto text = line + "\n";
  for (const auto& one : counts.examples) text += wrap_text("  ", difference_text(one));
  const auto not_judged = [&](std::uint64_t count, const char* why) {
    if (count > 0) text += wrap_text("  not judged: ", fmt::format("{} {}", count, why));
  };
  not_judged(static_cast<std::uint64_t>(verdict.from), "offsets that the source has deleted");
  not_judged(counts.skipped, "records before the merge's start");
  not_judged(counts.expired, "records that the destination's retention may have deleted");
  not_judged(counts.compacted, "records that the destination may have compacted");
  for (const auto& remedy : verdict.remedies) text += wrap_text("  ", remedy);
  return text;
}

boost::json::object verdict_json(const inspect::PartitionVerdict& verdict) {
  const auto& counts = verdict.counts;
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
          {"records", counts.records},
          {"differences", counts.differences()},
          {"missing", counts.missing},
          {"doubled", counts.doubled},
          {"out_of_order", counts.out_of_order},
          {"skipped", counts.skipped},
          {"expired", counts.expired},
          {"compacted", counts.compacted},
          {"left_out", verdict.left_out},
          {"by_content", verdict.is_by_content},
          {"examples", std::move(examples)},
          {"remedies", boost::json::array(verdict.remedies.begin(), verdict.remedies.end())}};
}

MergeReport report_of(const std::vector<inspect::PartitionVerdict>& verdicts) {
  std::string text;
  boost::json::array partitions;
  std::uint64_t differences = 0, records = 0, excused = 0;
  for (const auto& verdict : verdicts) {
    text += verdict_text(verdict);
    partitions.push_back(verdict_json(verdict));
    differences += verdict.counts.differences();
    records += verdict.counts.records;
    excused += verdict.counts.skipped + verdict.counts.expired + verdict.counts.compacted;
  }
  text += differences > 0 ? fmt::format("{} difference{}", differences, differences == 1 ? "" : "s")
                          : fmt::format("{} records once and in order", records);
  text += excused > 0 ? fmt::format(", {} not judged\n", excused) : "\n";
  return {text, {{"partitions", std::move(partitions)}}, inspect::is_ok(verdicts)};
}

// A merge that cannot be inspected does not hide the others.
template <typename Inspect>
int report_on_merges(std::vector<MergeCommand> commands, const Inspect& inspect) {
  const auto format = commands.front().format;
  boost::json::array merges;
  bool has_failed = false, has_findings = false;
  for (auto& command : commands) {
    if (!prepare(command, command.merge)) return exit_usage;
    const auto& name = command.merge.name;
    const auto prefix = commands.size() > 1 ? fmt::format("merge {}: ", name) : "";
    boost::json::object entry{{"name", name}, {"ok", false}};
    try {
      EventLoop loop;
      kafka::WireClient source(loop, command.merge.source, "source"),
          destination(loop, command.destination, "destination",
                      {.target = kafka::Target::either, .listener_of = &source.metadata().cluster_id});
      const auto report = report_of(loop.run(inspect(command.merge, source, destination)));
      entry["ok"] = report.is_ok;
      entry.insert(report.json.begin(), report.json.end());
      has_findings = has_findings || !report.is_ok;
      if (format == Format::text && !prefix.empty()) print(fmt::format("{}Merge {}", merges.empty() ? "" : "\n", name));
      if (format == Format::text) std::fputs(report.text.c_str(), stdout);
    } catch (const std::invalid_argument& error) {
      complain(prefix + error.what());
      return exit_usage;
    } catch (const std::runtime_error& error) {
      std::fflush(stdout);  // keeps the order where both streams go to one file
      complain(prefix + error.what());
      entry["error"] = log::printable(error.what());
      has_failed = true;
    }
    merges.push_back(std::move(entry));
  }
  if (format == Format::json)
    print(boost::json::serialize(
        boost::json::object{{"ok", !has_failed && !has_findings}, {"merges", std::move(merges)}}));
  if (has_failed) return exit_failed;
  return has_findings ? exit_findings : exit_done;
}

}  // namespace

int status(std::vector<MergeCommand> commands) {
  return report_on_merges(std::move(commands), inspect::merge_status);
}

int verify(std::vector<MergeCommand> commands) {
  return report_on_merges(std::move(commands),
                          [](const config::Merge& merge, kafka::Client& source, kafka::Client& destination) {
                            return inspect::verify_merge(merge, source, destination);
                          });
}

}  // namespace proxy
