#include <fmt/ranges.h>
#include <ranges>

#include "config/parse.hpp"
#include "config/patterns.hpp"
#include "proxy/commands/cli/config_option.hpp"
#include "proxy/commands/cli/merge_options.hpp"
#include "proxy/commands/group_move.hpp"
#include "proxy/commands/verdict/job_list.hpp"

namespace proxy::cli {
namespace {

std::set<group_move::Refusal> read_accepted_refusals(const Arguments& arguments) {
  std::map<std::string_view, group_move::Refusal> known;
  for (const auto& type : group_move::refusal_types)
    if (!type.if_accepted.empty()) known[type.code] = type.refusal;
  std::set<group_move::Refusal> accepted;
  for (const auto& value : arguments.values("--accept"))
    for (const auto& code : config::split_list(value)) {
      if (!known.contains(code))
        throw UsageError(
            fmt::format("--accept: '{}' is not one of {}", code, fmt::join(std::views::keys(known), ", ")));
      accepted.insert(known.at(code));
    }
  return accepted;
}

int run_group_move(Arguments arguments) {
  using Mode = GroupMoveCommand::Mode;
  arguments.required("--groups");
  GroupMoveCommand command;
  command.format = arguments.format();
  command.mode = arguments.has("--dry-run") ? Mode::dry_run : arguments.has("--yes") ? Mode::confirmed : Mode::ask;
  command.request = {read_patterns("--groups", arguments.values("--groups")),
                     arguments.has("--back") ? group_move::Direction::back : group_move::Direction::to_hub,
                     read_accepted_refusals(arguments)};
  arguments.read("--timeout", command.request.timeout, [](std::string_view text) {
    return config::parse_duration(text, std::chrono::seconds(1), std::chrono::days(7));
  });
  // The other options name merges as those of `verify --merged` do.
  arguments.options.erase("--groups");
  arguments.options.try_emplace("--merged");
  for (auto& job : verdict::list_jobs(arguments, read_configuration(arguments)))
    command.merges.push_back(std::get<MergeCommand>(std::move(job)));
  return move_groups(std::move(command));
}

std::vector<Option> group_move_options() {
  std::vector<Option> all{
      {"--groups", "PATTERN,...", "The consumer groups to move"},
      {"--back", "", "Move them from the destination to the sources; --from and --to stay as for `merge`"},
      {"--dry-run", "", "Print the offsets and change nothing"},
      {"-y,--yes", "", "Do not ask for confirmation"},
      {"--timeout", "DURATION", "Limit for each wait (default: 90s)"},
      {"--accept", "CODE,...", "Proceed despite the refusals with these codes"},
      {"-c,--config", "FILE", "Take all merges of this YAML file; TOPIC narrows them"},
      {"--merge", "NAME", "Only this merge of the file"},
      {"--from", "HOST:PORT,...", "Bootstrap servers of the source cluster"},
      {"--to", "HOST:PORT,...", "Bootstrap servers of the destination cluster"},
      {"--source-config", "FILE", "Client properties for the --from cluster"},
      {"--destination-config", "FILE", "Client properties for the --to cluster"},
      {"--exclude", "PATTERN,...", "Topics to leave out"},
      {"--instance-group", "NAME", "The --group that was given to `merge`"}};
  std::ranges::copy_if(merge_selection_options(), std::back_inserter(all),
                       [](const Option& one) { return one.names != "--merge"; });
  all.push_back(log_level_option());
  all.push_back(format_option());
  return all;
}

}  // namespace

Command groups_command() {
  const Command move{.name = "move",
                     .summary = "Commit the highest offsets that skip no unread record",
                     .usages = {"--groups PATTERN --config FILE [OPTIONS] [TOPIC...]",
                                "--groups PATTERN --from ... --to ... [OPTIONS] TOPIC..."},
                     .options = group_move_options(),
                     .operands = Operands::topics,
                     .examples = {"groups move --config mirrorpid.yaml --groups billing --dry-run",
                                  "groups move --from eu:9092 --to hub:9092 orders --groups billing"},
                     .run = run_group_move};
  return {.name = "groups",
          .summary = "Move consumer groups to merged topics, and back",
          .task = Task::merge,
          .usages = {"SUBCOMMAND [OPTIONS]"},
          .examples = move.examples,
          .subcommands = {move}};
}

}  // namespace proxy::cli
