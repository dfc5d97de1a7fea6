#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "config/parse.hpp"
#include "config/patterns.hpp"
#include "proxy/app/commands/cli/commit_arguments.hpp"
#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/commands/switch.hpp"
#include "proxy/app/console/options/syntax.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"

namespace proxy::cli {
namespace {

enum class Peer { required, optional };

void read_switch_file(const Arguments& arguments, Peer peer, CutoverCommand& command) {
  command.format = arguments.format();
  command.log_level = arguments.log_level();
  log::configure(command.log_level, command.format == Format::json);
  command.is_dry_run = arguments.has("--dry-run");
  command.is_confirmed = arguments.has("--yes");
  const auto path = arguments.required("--config");
  auto file = load_configuration(path);
  if (!file) throw UsageError("--config: " + path + " is unreadable or not a valid configuration");
  if (!file->switching || (peer == Peer::required && !file->switching->peer))
    throw UsageError(path + " has no `switch.peer`: add it, and start the instances with that file");
  command.switch_file = std::make_shared<const config::Config>(std::move(*file));
}

std::size_t read_target(const Arguments& arguments, const config::Config& file) {
  const auto text = arguments.required("--to");
  const auto server = Arguments::parsed("--to", text.substr(0, text.find(',')), config::parse_bootstrap_server);
  const auto clusters = config::clusters_of(file);
  for (std::size_t i = 0; i < clusters.size(); ++i) {
    if (!std::ranges::contains(clusters[i]->bootstrap_servers, server.address)) continue;
    auto named = *clusters[i];
    named.add(server);
    if (const auto security = auth::read_security(named); !security)
      throw UsageError("--to: " + security.error().reason);
    return i;
  }
  throw UsageError(fmt::format("--to: '{}' is not a bootstrap server of the file: use {} or {}", text,
                               to_string(clusters.front()->bootstrap_servers.front()),
                               to_string(clusters.back()->bootstrap_servers.front())));
}

int run_switch_command(const Arguments& arguments) {
  using namespace std::chrono_literals;
  SwitchCommand command;
  command.is_failover = arguments.has("--failover");
  if (command.is_failover && !arguments.has("--accept-data-loss") && !arguments.has("--dry-run"))
    throw UsageError("--failover loses the records that were not copied: add --accept-data-loss");
  if (!command.is_failover && arguments.has("--accept-data-loss"))
    throw UsageError("--accept-data-loss belongs to --failover");
  for (const auto* name : {"--replicas", "--settle", "--timeout", "--client-config"})
    if (command.is_failover && arguments.has(name))
      throw UsageError(fmt::format("{} has no effect with --failover", name));

  auto& options = command.options;
  arguments.read("--replicas", options.instances,
                 [](std::string_view text) { return config::parse_number(text, 1, 10'000); });
  arguments.read("--settle", options.settle,
                 [](std::string_view text) { return config::parse_duration(text, 0s, 1min); });
  // Clients give up after a minute by default.
  arguments.read("--timeout", options.timeout,
                 [](std::string_view text) { return config::parse_duration(text, 1s, 1min); });
  options.accepted = read_accepted(arguments, switching::acceptable_types());
  for (const auto& value : arguments.values("--client-config"))
    for (auto& file : config::split_list(value)) command.client_files.push_back(std::move(file));
  read_switch_file(arguments, Peer::required, command);
  command.target = read_target(arguments, *command.switch_file);
  return run_switch(std::move(command));
}

}  // namespace

Command switch_command() {
  const Option file{"-c,--config", "FILE", "The instances' YAML file, with `switch`"};
  const Option yes{"-y,--yes", "", "Do not ask for confirmation"};
  const Option dry_run{"--dry-run", "", "Print the plan and change nothing"};
  const Command status{.name = "status",
                       .summary = "Show the active cluster, the phase and the instances",
                       .usages = {"--config FILE [OPTIONS]"},
                       .options = {file, log_level_option(), format_option()},
                       .examples = {"switch status --config mirrorpid.yaml"},
                       .run = [](const Arguments& arguments) {
                         CutoverCommand command;
                         read_switch_file(arguments, Peer::optional, command);
                         return switch_status(command);
                       }};
  const Command cancel{.name = "cancel",
                       .summary = "Cancel a switch that is not committed, or lift a fence that one has left",
                       .usages = {"--config FILE [OPTIONS]"},
                       .options = {file, dry_run, yes, log_level_option(), format_option()},
                       .examples = {"switch cancel --config mirrorpid.yaml"},
                       .run = [](const Arguments& arguments) {
                         CutoverCommand command;
                         read_switch_file(arguments, Peer::required, command);
                         return cancel_switch(std::move(command));
                       }};
  const Command end{.name = "end",
                    .summary = "Remove the journals of a deployment whose instances have stopped",
                    .usages = {"--config FILE [OPTIONS]"},
                    .options = {file, dry_run, yes, log_level_option(), format_option()},
                    .examples = {"switch end --config mirrorpid.yaml"},
                    .run = [](const Arguments& arguments) {
                      CutoverCommand command;
                      read_switch_file(arguments, Peer::optional, command);
                      return end_deployment(std::move(command));
                    }};
  return {
      .name = "switch",
      .summary = "Planned or emergency: move the proxy's clients while they keep running",
      .task = Task::move,
      .usages = {"--config FILE --to HOST:PORT [OPTIONS]", "SUBCOMMAND --config FILE [OPTIONS]"},
      .options = {file,
                  {"--to", "HOST:PORT", "A bootstrap server of the file's `destination` or `switch.peer`"},
                  dry_run,
                  yes,
                  {"--replicas", "N", "Refuse unless exactly this many instances report"},
                  {"--settle", "DURATION",
                   "The longest time between two polls of a group's member, up to 1m (default: 6s)"},
                  {"--timeout", "DURATION",
                   "Cancel if clients are held for longer after --settle, 1s to 1m (default: 30s)"},
                  {"--client-config", "FILE,...", "Client properties of applications, to test their logins at --to"},
                  {"--accept", "CODE:SUBJECT,...", "Proceed despite these refusals; CODE alone covers all subjects"},
                  {"--failover", "", "Switch without the active cluster"},
                  {"--accept-data-loss", "", "Confirm that --failover loses the records that were not copied"},
                  log_level_option(),
                  format_option()},
      .examples = {"switch --config mirrorpid.yaml --to b:9092 --dry-run",
                   "switch --config mirrorpid.yaml --to b:9092"},
      .run = run_switch_command,
      .subcommands = {status, cancel, end}};
}

}  // namespace proxy::cli
