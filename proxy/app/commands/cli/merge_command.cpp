#include "proxy/app/console/options/merge_options.hpp"

namespace proxy::cli {
namespace {

std::vector<Option> merge_options() {
  std::vector<Option> all{
      {"--from", "HOST:PORT,...", "Bootstrap servers of the source cluster"},
      {"--to", "HOST:PORT,...", "Bootstrap servers of the destination cluster, or the proxy's listener for the source"},
      {"--source-config", "FILE", "Client properties for --from"},
      {"--destination-config", "FILE", "Client properties for --to"},
      {"--dry-run", "", "Check both clusters and the first waiting records; change nothing"},
      {"--trial", "", "With --dry-run: also try the destination on scratch topics"},
      {"--into", "TOPIC", "The topic at the destination, or a name like eu.{topic} (default: each keeps its name)"},
      {"--source-id", "ID", "Tells this source from others with the same cluster ID (default: its cluster ID)"},
      {"--partitions", "K", "Send partition n to partition n modulo K (default: to n)"},
      {"--start", "earliest|latest|TIME", "Where partitions begin that have no position yet (default: earliest)"},
      {"--earlier-copies", "ask|continue|none",
       "If a first start finds copies at the destination: wait, continue after them, or do not search (default: ask)"},
      {"--alter-topics", "created|all",
       "The destination topics whose partition count and limits are raised to the source's (default: created)"},
      {"--chained", "auto|copy|skip",
       "Records that were merged into the source (default: auto, which skips the destination's)"},
      {"--batches", "keep|join", "Keep each producer's batches and mapped ID, which is slower (default: join)"},
      {"--origin-header", "NAME", "Add this header, with the source's ID, to each record that lacks it"},
      {"--pipelining", "on|off", "Send batches in runs with acks=0, which can duplicate records (default: off)"},
      accept_option(),
      {"--exclude", "PATTERN,...", "Topics to leave out"},
      {"--group,--instance-group", "NAME",
       "The instances' own consumer group at the source, for one --into only (default: named after the destination and "
       "--into). An application's group would lose its partitions and offsets"}};
  all.append_range(schema_options());
  all.append_range(copy_options());
  all.push_back(log_level_option());
  all.push_back(format_option());
  return all;
}

int run_merge(const Arguments& arguments) {
  auto command = merge_of_flags(arguments);
  command.is_dry_run = arguments.has("--dry-run");
  command.has_trial = arguments.has("--trial");
  if (command.has_trial && !command.is_dry_run) throw UsageError("--trial needs --dry-run");
  return command.is_dry_run ? dry_run(std::move(command)) : merge(std::move(command), verify_command_for(arguments));
}

}  // namespace

Command merge_command() {
  return {.name = "merge",
          .summary = "Copy topics into a cluster, keeping the sources' producers apart",
          .task = Task::merge,
          .usages = {"--from HOST:PORT --to HOST:PORT [OPTIONS] TOPIC..."},
          .options = merge_options(),
          .operands = Operands::topics,
          .examples = {"merge --from eu:9092 --source-id eu --to hub:9092 orders --into all",
                       "merge --from eu:9092 --to mirrorpid:19092 orders --once"},
          .run = run_merge,
          .instead_of_config = "`mirrorpid serve --config FILE` runs the merges of a file"};
}

}  // namespace proxy::cli
