#include "config/mirrors.hpp"
#include "proxy/app/commands/cli/config_option.hpp"
#include "proxy/app/commands/switch.hpp"
#include "proxy/app/commands/wire_environment.hpp"
#include "proxy/app/console/options/merge_options.hpp"
#include "proxy/app/console/options/mirror_options.hpp"

namespace proxy::cli {
namespace {

using Options = std::vector<Option>;

// The connection and selection options, then `parts`, then the output options.
Options options_with(std::initializer_list<Options> parts) {
  Options all{
      {"--from", "HOST:PORT,...", "Bootstrap servers of the source cluster"},
      {"--to", "HOST:PORT,...", "Bootstrap servers of the destination cluster"},
      {"--source-config", "FILE", "Client properties for --from"},
      {"--destination-config", "FILE", "Client properties for --to"},
      {"--exclude", "PATTERN,...", "Topics to leave out"},
      {"--prefix", "TEXT", "Prefix of the topic names at the destination"},
      {"--groups", "PATTERN,...",
       "Consumer groups whose offsets are included, or '[]' for none (default: all; other commands use the mirror's)"},
      accept_option(),
      {"--group,--instance-group", "NAME",
       "The instances' own consumer group at the source (default: named after the destination). An application's group "
       "would lose its partitions and offsets"}};
  for (const auto& part : parts) all.append_range(part);
  all.push_back(log_level_option());
  all.push_back(format_option());
  return all;
}

Options sync_options() {
  return {{"--acls", "", "Include the ACLs of the selected topics and groups"},
          {"--quotas", "", "Include client quotas"}};
}

Options file_options() {
  return {{"-c,--config", "FILE", "Take the clusters and the selection from this YAML file; TOPIC narrows it"},
          {"--mirror", "NAME", "Only this mirror of the file"}};
}

Options mirror_options() {
  return {
      {"--dry-run", "", "Check both clusters and estimate the copy; change nothing"},
      {"--trial", "", "With --dry-run: also try the destination on a scratch topic"},
      {"--start", "earliest|latest|TIME",
       "Where new copies begin, except those of compacted topics (default: earliest)"},
      {"--follow-log-start", "on|off",
       "Delete from the copy what the source has deleted (default: on, but off for adopted copies)"},
      {"--log-start-delay", "DURATION",
       "Pass the source's deletions on this much later (default: as last given, or 0)"},
      {"--hold-offsets", "DURATION|on|off",
       "How long group offsets wait for all earlier records, so that a failover skips no input; on: without a limit "
       "(default: on)"},
      {"--seeding", "auto|always|never",
       "Fill the holes of new compacted topics with padding instead of markers (default: auto)"},
      {"--backfill", "auto|always|never", "Copy a history with holes to one replica first (default: auto)"},
      {"--pipelining", "on|off",
       "Fill holes faster if a partition would fall behind; in a rare case that stops the partition (default: on)"}};
}

Options cutover_options(const Options& own) {
  const Options shared{{"--dry-run", "", "Print the plan and change nothing"},
                       {"-y,--yes", "", "Do not ask for confirmation"},
                       {"--timeout", "DURATION", "Limit for each wait, 1s to 7d (default: 90s)"}};
  return options_with({sync_options(), file_options(), own, shared});
}

int run_mirror(const Arguments& arguments) {
  auto command = read_mirror_options(arguments, std::nullopt);
  read_copy_options(arguments, command, command.mirror);
  arguments.read("--follow-log-start", command.mirror.follow_log_start, config::parse_follow_log_start);
  arguments.read("--log-start-delay", command.mirror.log_start_delay, config::parse_log_start_delay);
  arguments.read("--hold-offsets", command.mirror.offset_hold, config::parse_hold_offsets);
  arguments.read("--seeding", command.mirror.seeding, config::parse_seeding);
  arguments.read("--backfill", command.mirror.backfill, config::parse_backfill);
  command.has_trial = arguments.has("--trial");
  if (command.has_trial && !command.is_dry_run) throw UsageError("--trial needs --dry-run");
  return mirror(std::move(command));
}

int run_verdict(verdict::Question question, const Arguments& arguments) {
  WireEnvironment environment;
  return give_verdict(question, arguments, read_configuration(arguments), environment).exit_code;
}

CutoverCommand read_cutover(const Arguments& arguments, SourceServers source = SourceServers::required) {
  CutoverCommand command;
  static_cast<MirrorCommand&>(command) = read_mirror_options(arguments, read_configuration(arguments), source);
  command.is_confirmed = arguments.has("--yes");
  arguments.read("--timeout", command.timeout, [](std::string_view text) {
    return config::parse_duration(text, std::chrono::seconds(1), std::chrono::days(7));
  });
  return command;
}

void refuse_switch_file(const CutoverCommand& command, const char* instead) {
  if (command.switch_file)
    throw UsageError(std::string("this file has `switch`, whose clients would stay behind: use `mirrorpid ") + instead +
                     "`");
}

int run_promote(const Arguments& arguments) {
  using Part = CutoverCommand::Part;
  auto command = read_cutover(arguments);
  refuse_switch_file(command, "switch");
  for (const auto& [name, part] : {std::pair("--prepare", Part::prepare), std::pair("--commit", Part::commit),
                                   std::pair("--cancel", Part::cancel)}) {
    if (!arguments.has(name)) continue;
    if (command.part != Part::whole) throw UsageError("use only one of --prepare, --commit and --cancel");
    command.part = part;
  }
  command.fences = !arguments.has("--no-fence");
  return promote(std::move(command));
}

int run_failover(const Arguments& arguments) {
  auto command = read_cutover(arguments, SourceServers::optional);
  refuse_switch_file(command, "switch --failover");
  return failover(std::move(command));
}

int run_release(const Arguments& arguments) {
  const bool discards = arguments.has("--discard");
  auto command = read_cutover(arguments, discards ? SourceServers::required : SourceServers::optional);
  if (command.switch_file) throw UsageError("this file has `switch`, which needs its copies: use --to instead");
  return discards ? discard_release(std::move(command)) : release(std::move(command));
}

int run_reverse(const Arguments& arguments) {
  auto command = read_cutover(arguments);
  command.recopies = arguments.has("--recopy");
  arguments.read("--save-diverged", command.diverged_file, config::parse_not_empty);
  if (!command.switch_file) return reverse(std::move(command));
  if (!arguments.operands.empty() || arguments.has("--exclude"))
    throw UsageError("with `switch`, all topics are reversed together: leave out TOPIC and --exclude");
  return reverse_switch(std::move(command));
}

}  // namespace

std::vector<Command> mirror_commands() {
  const std::string direct = "--from HOST:PORT --to HOST:PORT [OPTIONS] TOPIC...";
  const std::string from_file = "--config FILE [--mirror NAME] [OPTIONS] [TOPIC...]";
  return {
      {.name = "mirror",
       .summary = "Replicate topics, with the same records at the same offsets",
       .task = Task::mirror,
       .usages = {direct},
       .options = options_with({sync_options(), copy_options(), mirror_options()}),
       .operands = Operands::topics,
       .examples = {"mirror --from a:9092 --to b:9092 orders 'payments-.*'",
                    "mirror --from a:9092 --to b:9092 --dry-run '.*'"},
       .run = run_mirror,
       .instead_of_config = "`mirrorpid serve --config FILE` runs the mirrors of a file, and `mirrorpid check --config "
                            "FILE --connect` is their dry run"},
      {.name = "verify",
       .summary = "Compare a mirror or a merge with its source, record by record",
       .task = Task::mirror,
       .usages = {direct, from_file},
       .options = options_with({file_options(), merge_selection_options()}),
       .operands = Operands::topics,
       .examples = {"verify --from a:9092 --to b:9092 orders",
                    "verify --from eu:9092 --source-id eu --to hub:9092 orders --into all"},
       .run = std::bind_front(run_verdict, verdict::Question::verify)},
      {.name = "status",
       .summary = "Show lag and problems of mirrors and merges, and readiness to move",
       .task = Task::mirror,
       .usages = {direct, from_file},
       .options = options_with({sync_options(), file_options(), merge_selection_options()}),
       .operands = Operands::topics,
       .examples = {"status --from a:9092 --to b:9092 orders", "status --config mirrorpid.yaml",
                    "status --from eu:9092 --source-id eu --to hub:9092 --merged orders"},
       .run = std::bind_front(run_verdict, verdict::Question::status)},
      {.name = "promote",
       .summary = "Planned: make the copies writable without loss; applications restart",
       .task = Task::move,
       .usages = {direct, from_file},
       .options = cutover_options(
           {{"--prepare", "", "Only the reversible half: fence and drain"},
            {"--commit", "", "Only the irreversible half, after --prepare"},
            {"--cancel", "", "Undo a promotion that is not committed"},
            {"--no-fence", "",
             "Do not alter the source. Stop its producers first, because their later records are not copied"}}),
       .operands = Operands::topics,
       .examples = {"promote --from a:9092 --to b:9092 orders"},
       .run = run_promote},
      {.name = "failover",
       .summary = "Emergency: the source is lost; make the copies writable as they are",
       .task = Task::move,
       .usages = {"--to HOST:PORT [OPTIONS] TOPIC...", from_file},
       .options = cutover_options({}),
       .operands = Operands::topics,
       .examples = {"failover --to b:9092 orders"},
       .run = run_failover},
      {.name = "reverse",
       .summary = "After a move: make the old cluster (--to) a copy of the new (--from)",
       .task = Task::move,
       .usages = {direct, from_file},
       .options = cutover_options({{"--save-diverged", "FILE", "Save the records that only the --to cluster has"},
                                   {"--recopy", "",
                                    "Delete diverged topics at --to, to copy them again. Without --save-diverged, the "
                                    "diverged records are lost"}}),
       .operands = Operands::topics,
       .examples = {"reverse --from b:9092 --to a:9092 orders"},
       .run = run_reverse},
      {.name = "release",
       .summary = "Make copies ordinary topics, as for a test; the source is not changed",
       .task = Task::move,
       .usages = {"--to HOST:PORT [OPTIONS] TOPIC...", from_file},
       .options = cutover_options(
           {{"--discard", "", "Delete the released topics, so that the mirror copies them again. Needs the source"}}),
       .operands = Operands::topics,
       .examples = {"release --to b:9092 orders", "release --from a:9092 --to b:9092 --discard orders"},
       .run = run_release},
  };
}

}  // namespace proxy::cli
