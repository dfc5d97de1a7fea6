// `status` and `verify` for merges.
#include <fmt/format.h>

#include <fmt/ranges.h>
#include <boost/json/serialize.hpp>

#include "proxy/clusters/wire/transport.hpp"
#include "proxy/commands/mirror_common.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/commands/presentation.hpp"
#include "proxy/merge/inspect/status.hpp"
#include "proxy/merge/inspect/verify.hpp"
#include "proxy/merge/model/identity.hpp"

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
  if (counts.by_content > 0) line += fmt::format(" ({} found by content alone)", counts.by_content);
  auto text = line + "\n";
  for (const auto& one : counts.examples) text += wrap_text("  ", difference_text(one));
  for (const auto& part : not_judged(std::span(&verdict, 1))) text += wrap_text("  not judged: ", part);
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
          {"reset_to", or_null(verdict.reset_to)},
          {"examples", std::move(examples)},
          {"remedies", boost::json::array(verdict.remedies.begin(), verdict.remedies.end())}};
}

MergeReport report_of(const inspect::MergeVerification& result) {
  std::string text;
  boost::json::array partitions;
  std::uint64_t differences = 0, records = 0, by_content = 0;
  for (const auto& verdict : result.partitions) {
    text += verdict_text(verdict);
    partitions.push_back(verdict_json(verdict));
    differences += verdict.differences();
    records += verdict.counts.records;
    by_content += verdict.counts.by_content;
  }
  if (!result.reset_command.empty())
    text += fmt::format("To set all these positions at once:\n  {}\n", log::printable(result.reset_command));
  auto open = not_judged(result.partitions);
  if (by_content > 0)
    open.push_back(fmt::format("the writer of {} records that were found by content alone", by_content));
  if (!result.left_out.empty())
    open.push_back(fmt::format("the topics that the merge leaves out ({})", list_of(result.left_out)));
  text += differences > 0 ? fmt::format("{} difference{}", differences, differences == 1 ? "" : "s")
                          : fmt::format("{} records once and in order", records);
  text += open.empty() ? "\n" : fmt::format("; not judged: {}\n", fmt::join(open, ", "));
  return {text,
          {{"partitions", std::move(partitions)},
           {"left_out_topics", boost::json::array(result.left_out.begin(), result.left_out.end())}},
          inspect::is_ok(result.partitions)};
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
          destination(
              loop, command.destination, "destination",
              {.target = kafka::Target::either, .listener_of = &source_id_of(command.merge, source.metadata())});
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
