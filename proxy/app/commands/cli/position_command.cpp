#include "config/patterns.hpp"
#include "proxy/app/commands/cli/commit_arguments.hpp"
#include "proxy/app/commands/position_set.hpp"
#include "proxy/app/console/options/places.hpp"

namespace proxy::cli {
namespace {

int run_position_set(Arguments arguments) {
  if (arguments.operands.empty()) throw UsageError("a position is required, such as orders:0@344");
  PositionCommand command;
  std::set<std::string> topics;
  for (const auto& operand : arguments.operands)
    topics.insert(config::escape_dots(command.wanted.emplace_back(parse_position(operand)).topic));
  arguments.operands.assign_range(topics);
  std::chrono::milliseconds no_timeout{};
  read_commit_options(std::move(arguments), command, no_timeout);
  if (command.merges.size() > 1) throw UsageError("several merges select these topics: choose one with --merge");
  return set_positions(std::move(command));
}

std::vector<Option> position_options() {
  auto options = with_commit_options({});
  std::erase_if(options, [](const Option& one) {
    return one.names == "--timeout" || one.names == "--accept" || one.names == "--exclude";
  });
  std::ranges::find(options, "-c,--config", &Option::names)->description = "Take the merge from this YAML file";
  return options;
}

}  // namespace

Command position_command() {
  const Command set{.name = "set",
                    .summary = "Set positions to an offset, `earliest`, `latest` or `current`",
                    .usages = {"--config FILE [OPTIONS] TOPIC[:PARTITION]@WHERE...",
                               "--from ... --to ... [OPTIONS] TOPIC[:PARTITION]@WHERE..."},
                    .options = position_options(),
                    .operands = Operands::positions,
                    .examples = {"position set --config mirrorpid.yaml --merge eu orders:0@344",
                                 "position set --config mirrorpid.yaml --merge eu orders@current"},
                    .run = run_position_set};
  return {.name = "position",
          .summary = "Move or confirm the positions of a stopped merge",
          .task = Task::merge,
          .usages = {"SUBCOMMAND [OPTIONS]"},
          .examples = set.examples,
          .subcommands = {set}};
}

}  // namespace proxy::cli
