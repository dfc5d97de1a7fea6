#include "proxy/app/commands/position_set.hpp"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/base/output.hpp"
#include "proxy/checks/finding_json.hpp"

namespace proxy {
namespace {

using offset_import::PositionChange;
using offset_import::PositionPlan;

std::string cost_text(const PositionChange& change) {
  const auto records = [](std::int64_t count) { return count_of(static_cast<std::size_t>(count), "record"); };
  if (change.repeated > 0 && change.skipped > 0)
    return "SKIPS up to " + records(change.skipped) + ", or repeats up to " + records(change.repeated);
  if (change.repeated > 0) return "repeats up to " + records(change.repeated);
  return change.skipped > 0 ? "SKIPS up to " + records(change.skipped) : "repeats and skips no record";
}

std::string changes_text(const PositionPlan& plan) {
  std::string text;
  for (const auto& change : plan.changes)
    text += fmt::format("{}: from {} to offset {}, which {} in topic {}\n", to_string(change.partition),
                        change.before ? fmt::format("offset {}", *change.before) : "no position", change.after,
                        cost_text(change), change.destination);
  return text;
}

boost::json::object plan_json(const PositionPlan& plan, bool is_committed) {
  boost::json::array partitions;
  for (const auto& change : plan.changes)
    partitions.push_back({{"topic", change.partition.topic},
                          {"partition", change.partition.partition},
                          {"destination_topic", change.destination},
                          {"before", or_null(change.before)},
                          {"after", change.after},
                          {"repeated", change.repeated},
                          {"skipped", change.skipped}});
  return {{"committed", is_committed},
          {"group", plan.group},
          {"partitions", std::move(partitions)},
          {"findings", findings_json(plan.refusals.all())}};
}

int plan_and_commit(EventLoop& loop, const group_move::NamedMerge& merge, const PositionCommand& command) {
  auto plan = loop.run(plan_positions(merge, command.wanted));
  const auto changes = changes_text(plan);
  if (command.format == Format::text) std::fputs(changes.c_str(), stdout);
  std::fflush(stdout);
  const bool commits = plan.refusals.all().empty() && command.mode != CommitMode::dry_run;
  if (commits && command.mode == CommitMode::ask && !confirm_commit(command, changes, "")) return exit_failed;
  if (commits) plan.refusals = loop.run(commit_positions(merge, command.wanted, plan));

  const bool is_refused = !plan.refusals.all().empty();
  if (command.format == Format::json) {
    print(boost::json::serialize(plan_json(plan, commits && !is_refused)));
  } else {
    for (const auto& refusal : plan.refusals.all()) print("problem: " + log::printable(coded_text(refusal)));
    const std::string next = plan.is_running ? "Take the topics out of `paused`." : "Start the merge again.";
    print(commits && !is_refused ? "The positions are set. " + next : "Nothing was changed.");
    ExplainHint hint;
    hint.note(plan.refusals.all());
    std::fputs(hint.line().c_str(), stdout);
  }
  return is_refused ? exit_findings : exit_done;
}

}  // namespace

int set_positions(PositionCommand command) {
  return run_on_merges(command, "not all positions are set", [&](EventLoop& loop, const auto& merges) {
    return plan_and_commit(loop, merges.front(), command);
  });
}

}  // namespace proxy
