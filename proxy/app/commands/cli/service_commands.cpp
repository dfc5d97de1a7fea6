#include "config/parse.hpp"
#include "proxy/app/commands/cli/config_option.hpp"
#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/commands/decode_records.hpp"
#include "proxy/app/commands/demo.hpp"
#include "proxy/app/commands/state_backup.hpp"
#include "proxy/app/commands/state_list.hpp"
#include "proxy/app/console/options/copy_options.hpp"
#include "proxy/app/service/reload_socket.hpp"
#include "proxy/app/service/served_file.hpp"
#include "proxy/base/output.hpp"

namespace proxy::cli {
namespace {

std::string config_path(const Arguments& arguments) {
  if (!arguments.has("--config")) throw UsageError(std::string("--config is required; ") + where_to_begin);
  return arguments.value("--config");
}

int run_serve(const Arguments& arguments) {
  return serve(config_path(arguments), arguments.has("--join"));
}

std::vector<pid_t> processes_to_reload(const Arguments& arguments) {
  if (arguments.has("--config") == arguments.has("--process"))
    throw UsageError("either --config or --process is required");
  if (arguments.has("--config")) return processes_serving(arguments.value("--config"));
  return {static_cast<pid_t>(Arguments::parsed("--process", arguments.value("--process"), [](std::string_view text) {
    return config::parse_number(text, 1, std::numeric_limits<pid_t>::max());
  }))};
}

int run_reload(const Arguments& arguments) {
  const auto processes = processes_to_reload(arguments);
  if (processes.empty())
    complain("no `mirrorpid serve` runs with " + arguments.value("--config") +
             " here: run this command on its machine or in its container, with the path that it was given");
  int exit_code = processes.empty() ? exit_failed : exit_done;
  for (const auto process : processes)
    if (const auto reloaded = request_reload(process); !reloaded) {
      complain(reloaded.error().reason);
      exit_code = exit_failed;
    }
  return exit_code;
}

int run_decode(const Arguments& arguments) {
  const auto file = read_configuration(arguments);
  return file ? decode_records(*file, arguments.operands, arguments.format())
              : decode(arguments.operands, arguments.format());
}

int run_check(const Arguments& arguments) {
  const auto depth = arguments.has("--trial")     ? CheckDepth::trial
                     : arguments.has("--connect") ? CheckDepth::connect
                                                  : CheckDepth::file;
  return check(config_path(arguments), depth, arguments.format());
}

int run_health(const Arguments& arguments) {
  std::int64_t timeout_ms = 3000;
  arguments.read("--timeout-ms", timeout_ms,
                 [](std::string_view text) { return config::parse_number(text, 1, 60000); });
  return health(config_path(arguments), std::chrono::milliseconds(timeout_ms), arguments.format());
}

int run_map(const Arguments& arguments) {
  if (arguments.value("--cluster-id").empty() && !arguments.has("--region"))
    throw UsageError("--cluster-id or --region is required");
  MapOptions options{arguments.value("--cluster-id"), std::nullopt, arguments.operands, arguments.format()};
  arguments.read("--region", options.region, config::parse_region);
  return map(options);
}

int run_state_list(const Arguments& arguments) {
  StateListOptions options;
  options.config_path = config_path(arguments);
  options.topic_id = arguments.value("--topic");
  options.source = arguments.value("--source");
  options.format = arguments.format();
  return state_list(options);
}

StateBackupOptions read_backup_options(const Arguments& arguments) {
  if (arguments.operands.empty() || arguments.operands.front().empty()) throw UsageError("FILE is required");
  StateBackupOptions options{arguments.operands.front(), {}, {.is_assumed = true}, arguments.format()};
  if (const auto file = read_configuration(arguments)) {
    if (!file->state) throw UsageError("this configuration has no state topic (`state: off`)");
    options.destination = static_cast<const config::Cluster&>(file->destination);
    options.state = *file->state;
    return options;
  }
  if (!arguments.has("--to")) throw UsageError("--config or --to is required");
  read_servers(arguments, "--to", options.destination);
  options.destination.client_key = "--destination-config";
  std::string client_file;
  arguments.read("--destination-config", client_file, config::parse_not_empty);
  if (const auto used = use_client_file(client_file, options.destination); !used) throw UsageError(used.error().reason);
  return options;
}

Command backup_command(const std::string& name, const std::string& summary, int (*run)(const StateBackupOptions&)) {
  return {.name = name,
          .summary = summary,
          .usages = {"FILE --config FILE [OPTIONS]", "FILE --to HOST:PORT [OPTIONS]"},
          .options = {{"-c,--config", "FILE", "YAML configuration file"},
                      {"--to", "HOST:PORT,...", "Bootstrap servers of the destination cluster"},
                      {"--destination-config", "FILE", "Client properties for --to"},
                      format_option()},
          .operands = Operands::file,
          .examples = {"state " + name + " state.backup --config mirrorpid.yaml",
                       "state " + name + " state.backup --to hub:9092"},
          .run = [run](const Arguments& arguments) { return run(read_backup_options(arguments)); }};
}

int run_version(const Arguments&) {
  print("mirrorpid " MIRRORPID_VERSION);
  return exit_done;
}

}  // namespace

std::vector<Command> service_commands() {
  const Option file{"-c,--config", "FILE", "YAML configuration file"};
  const Command list{.name = "list",
                     .summary = "List the salted producers and the owner of each region",
                     .usages = {"--config FILE [OPTIONS]"},
                     .options = {file,
                                 {"--topic", "ID", "Only this topic, by its 22-character topic ID"},
                                 {"--source", "NAME", "Only this source, by name or cluster ID"},
                                 format_option()},
                     .examples = {"state list --config mirrorpid.yaml"},
                     .run = run_state_list};
  return {
      {.name = "serve",
       .summary = "Run the proxy, and the merges and mirrors of a configuration file",
       .task = Task::proxy,
       .usages = {"--config FILE [OPTIONS]"},
       .options = {file, {"--join", "", "Share the ports of a running mirrorpid with the same configuration"}},
       .examples = {"serve --config mirrorpid.yaml"},
       .run = run_serve},
      {.name = "reload",
       .summary = "Make `serve` read its file again, and fail if it refuses it",
       .task = Task::proxy,
       .usages = {"--config FILE", "--process NUMBER"},
       .options = {{"-c,--config", "FILE", "The file of `serve`, which must run on this machine as the same user"},
                   {"--process", "NUMBER", "Its process ID instead"}},
       .examples = {"reload --config mirrorpid.yaml"},
       .run = run_reload},
      {.name = "check",
       .summary = "Validate a configuration file and report all problems",
       .task = Task::inspect,
       .usages = {"--config FILE [OPTIONS]"},
       .options = {file,
                   {"--connect", "", "Also check the clusters: brokers, TLS, authentication, ACLs and topics"},
                   {"--trial", "", "As --connect, and try the destination on a scratch topic"},
                   format_option()},
       .examples = {"check --config mirrorpid.yaml --connect"},
       .run = run_check},
      {.name = "health",
       .summary = "Send a request to a broker through each proxy listener",
       .task = Task::proxy,
       .usages = {"--config FILE [OPTIONS]"},
       .options = {file,
                   {"--timeout-ms", "NUMBER", "Timeout per listener, 1 to 60000 (default: 3000)"},
                   format_option()},
       .examples = {"health --config mirrorpid.yaml"},
       .run = run_health},
      {.name = "map",
       .summary = "Show the IDs that the proxy gives to a source's producer IDs",
       .task = Task::inspect,
       .usages = {"--cluster-id ID [OPTIONS] PID...", "--region NUMBER [OPTIONS] PID..."},
       .options = {{"--cluster-id", "ID", "The source's cluster ID"},
                   {"--region", "NUMBER", "The source's region, 0 to 4294967295; overrides --cluster-id"},
                   format_option()},
       .operands = Operands::producer_ids,
       .examples = {"map --region 42 5 1000"},
       .run = run_map},
      {.name = "decode",
       .summary = "Name the source of a stored record, or split mapped producer IDs",
       .task = Task::inspect,
       .usages = {"--config FILE [OPTIONS] TOPIC:PARTITION@OFFSET...", "[OPTIONS] PID..."},
       .options = {{"-c,--config", "FILE", "YAML file whose destination has the records"}, format_option()},
       .operands = Operands::producer_ids,
       .examples = {"decode --config mirrorpid.yaml orders:0@344", "decode 0x8000001500000005"},
       .run = run_decode},
      {.name = "state",
       .summary = "List, back up or restore the state topic",
       .task = Task::inspect,
       .usages = {"SUBCOMMAND [OPTIONS]"},
       .examples = list.examples,
       .subcommands = {list,
                       backup_command("backup", "Save the state topic to a file, or with - to standard output",
                                      state_backup),
                       backup_command("restore", "Fill the state topic from a file, or with - from standard input",
                                      state_restore)}},
      {.name = "demo",
       .summary = "Show on mock clusters how the proxy separates equal producer IDs",
       .task = Task::proxy,
       .usages = {"[OPTIONS]"},
       .options = {format_option()},
       .examples = {"demo"},
       .run = [](const Arguments& arguments) { return run_demo({arguments.format() == Format::json}); }},
      {.name = "version",
       .summary = "Print the version",
       .task = Task::inspect,
       .examples = {"version"},
       .run = run_version},
  };
}

}  // namespace proxy::cli
