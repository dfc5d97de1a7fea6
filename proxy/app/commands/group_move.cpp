#include "proxy/app/commands/group_move.hpp"

#include <cstdio>

#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/group_move_output.hpp"
#include "proxy/base/output.hpp"
#include "proxy/jobs/merge/groups/group_move.hpp"

namespace proxy {
namespace {

void warn_of_unmatched_groups(const std::vector<group_move::GroupPlan>& plans, const group_move::Request& request) {
  for (const auto& pattern : request.groups)
    if (std::ranges::none_of(plans, [&](const auto& plan) { return matches({pattern}, plan.group); }))
      complain(
          fmt::format("{}no group that matches '{}' has offsets for the merged topics. Kafka lists only the groups "
                      "that may be described",
                      plans.empty() ? "" : "warning: ", pattern));
}

int plan_and_commit(EventLoop& loop, group_move::GroupMove& move, const GroupMoveCommand& command) {
  const auto& request = command.request;
  const bool is_text = command.format == Format::text;
  loop.run(move.plan());
  auto plans = move.plans();
  const auto offsets = offsets_text(plans, request);
  if (is_text) std::fputs(offsets.c_str(), stdout);
  std::fflush(stdout);
  warn_of_unmatched_groups(plans, request);

  const bool is_declined = command.mode == CommitMode::ask && !offsets.empty() &&
                           !confirm_commit(command, offsets, refusals_text(plans, request));
  if (!is_declined && command.mode != CommitMode::dry_run) loop.run(move.commit());

  plans = move.plans();
  const auto moved = std::ranges::count(plans, group_move::GroupPlan::Commit::done, &group_move::GroupPlan::commit);
  if (!is_text)
    print(plans_json(plans, request));
  else if (!is_declined && !plans.empty())
    print(refusals_text(plans, request) + (command.mode == CommitMode::dry_run
                                               ? "This was a dry run, so nothing was committed."
                                               : fmt::format("Groups moved: {} of {}.", moved, plans.size())));
  ExplainHint hint;
  for (const auto& plan : plans) hint.note(plan.judged(request.accepted).all());
  if (is_text) std::fputs(hint.line().c_str(), stdout);
  return is_declined ? exit_failed : exit_code_of(plans, request);
}

}  // namespace

int move_groups(GroupMoveCommand command) {
  return run_on_merges(command, "no group was moved", [&](EventLoop& loop, auto merges) {
    group_move::GroupMove move(std::move(merges), command.request);
    return plan_and_commit(loop, move, command);
  });
}

}  // namespace proxy
