#include "proxy/app/console/options/copy_options.hpp"

#include "config/merges.hpp"
#include "config/mirrors.hpp"
#include "config/patterns.hpp"

namespace proxy::cli {
namespace {

template <typename Parse>
auto read_list(const std::string& name, const std::vector<std::string>& values, Parse parse) {
  std::vector<decltype(Arguments::parsed(name, name, parse))> items;
  for (const auto& value : values)
    for (const auto& item : config::split_list(value)) items.push_back(Arguments::parsed(name, item, parse));
  return items;
}

}  // namespace

void read_servers(const Arguments& arguments, const std::string& name, config::Cluster& cluster) {
  arguments.required(name);
  for (const auto& server : read_list(name, arguments.values(name), config::parse_bootstrap_server))
    cluster.add(server);
}

void read_output_options(const Arguments& arguments, CopyCommand& command) {
  command.format = arguments.format();
  command.log_level = arguments.log_level();
  log::configure(command.log_level, command.format == Format::json);
}

std::vector<std::string> read_patterns(const std::string& name, const std::vector<std::string>& values) {
  auto patterns = read_list(name, values, config::parse_pattern);
  for (const auto& pattern : patterns)
    if (const auto warning = config::pattern_warning(pattern)) log::warn(*warning);
  return patterns;
}

void read_exclusions(const Arguments& arguments, config::Copy& copy) {
  for (auto& pattern : read_patterns("--exclude", arguments.values("--exclude")))
    copy.exclude.push_back(std::move(pattern));
}

void read_clusters_and_topics(const Arguments& arguments, CopyCommand& command, config::Copy& copy,
                              SourceServers source) {
  copy.name = copy.kind();
  copy.topics = read_patterns("TOPIC", arguments.operands);
  if (source == SourceServers::required || arguments.has("--from")) read_servers(arguments, "--from", copy.source);
  read_servers(arguments, "--to", command.destination);
  copy.source.client_key = "--source-config";
  command.destination.client_key = "--destination-config";
  arguments.read("--source-config", command.source_properties, config::parse_not_empty);
  arguments.read("--destination-config", command.destination_properties, config::parse_not_empty);
  copy.group = arguments.value("--instance-group");
  if (copy.topics.empty()) throw UsageError("at least one TOPIC is required; '.*' selects all topics");
  read_exclusions(arguments, copy);
}

Option accept_option() {
  return {"--accept", "CODE:SUBJECT,...", "Go on despite these findings; CODE alone covers all subjects"};
}

void read_accepted_codes(const Arguments& arguments, config::Copy& copy, config::ParseCodes parse) {
  for (const auto& value : arguments.values("--accept"))
    for (auto& code : Arguments::parsed("--accept", value, parse)) copy.accepted.insert(std::move(code));
}

std::vector<Option> copy_options() {
  return {{"--once", "", "Exit when the records that exist now are copied"},
          {"--rate", "SIZE", "Maximum bytes per second, such as 200MiB"},
          {"--memory", "SIZE", "Memory for records (default: 64MiB)"},
          {"--linger", "DURATION", "Once caught up, fetch from a broker at most this often (0 to 1s; default: 35ms)"},
          {"--session-timeout", "DURATION", "Time until another instance takes over from a failed one (default: 10s)"},
          {"--replication-factor", "N",
           "Replicas of new copies (default: as at the source, or the destination's default if higher)"}};
}

void read_copy_options(const Arguments& arguments, CopyCommand& command, config::Copy& copy) {
  command.is_once = arguments.has("--once");
  arguments.read("--start", copy.start, config::parse_start);
  arguments.read("--pipelining", copy.pipelining, config::parse_pipelining);
  arguments.read("--linger", copy.linger, config::parse_linger);
  arguments.read("--rate", copy.rate_max, config::parse_rate);
  arguments.read("--memory", copy.memory_max, config::parse_memory);
  arguments.read("--session-timeout", copy.session_timeout, config::parse_session_timeout);
  arguments.read("--replication-factor", copy.replication_factor, config::parse_replication_factor);
}

}  // namespace proxy::cli
