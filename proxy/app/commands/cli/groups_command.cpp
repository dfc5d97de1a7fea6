#include "proxy/app/commands/cli/commit_arguments.hpp"
#include "proxy/app/commands/group_move.hpp"
#include "proxy/app/console/options/copy_options.hpp"

namespace proxy::cli {
namespace {

int run_group_move(Arguments arguments) {
  arguments.required("--groups");
  GroupMoveCommand command;
  command.request = {read_patterns("--groups", arguments.values("--groups")),
                     arguments.has("--back") ? group_move::Direction::back : group_move::Direction::to_hub,
                     read_accepted(arguments, group_move::refused::acceptable)};
  arguments.options.erase("--groups");  // the merges' options would take it for a mirror's
  read_commit_options(std::move(arguments), command, command.request.timeout);
  return move_groups(std::move(command));
}

std::vector<Option> group_move_options() {
  return with_commit_options(
      {{"--groups", "PATTERN,...", "The consumer groups to move"},
       {"--back", "", "Move them from the destination to the sources; --from and --to stay as for `merge`"}});
}

}  // namespace

Command groups_command() {
  const Command move{
      .name = "move",
      .summary = "Commit the highest offsets that skip no unread record",
      .usages = {"--groups PATTERN --config FILE [OPTIONS] [TOPIC...]",
                 "--groups PATTERN --from ... --to ... [OPTIONS] TOPIC..."},
      .options = group_move_options(),
      .operands = Operands::topics,
      .examples = {"groups move --config mirrorpid.yaml --groups billing --dry-run",
                   "groups move --from eu:9092 --source-id eu --to hub:9092 orders \\\n      --groups billing"},
      .run = run_group_move};
  return {.name = "groups",
          .summary = "Move consumer groups to merged topics, and back",
          .task = Task::merge,
          .usages = {"SUBCOMMAND [OPTIONS]"},
          .examples = move.examples,
          .subcommands = {move}};
}

}  // namespace proxy::cli
