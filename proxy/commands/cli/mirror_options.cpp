#include "proxy/commands/cli/mirror_options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/mirrors.hpp"
#include "config/patterns.hpp"
#include "proxy/commands/configuration.hpp"
#include "proxy/mirror/model/selection.hpp"

namespace proxy::cli {
namespace {

template <typename Parse>
auto read_list(const std::string& name, const std::vector<std::string>& values, Parse parse) {
  std::vector<decltype(Arguments::parsed(name, name, parse))> items;
  for (const auto& value : values)
    for (const auto& item : config::split_list(value)) items.push_back(Arguments::parsed(name, item, parse));
  return items;
}

std::vector<config::HostPort> read_servers(const Arguments& arguments, const std::string& name) {
  arguments.required(name);
  return read_list(name, arguments.values(name), config::parse_host_port);
}

std::vector<std::string> read_patterns(const std::string& name, const std::vector<std::string>& values) {
  auto patterns = read_list(name, values, config::parse_pattern);
  for (const auto& pattern : patterns)
    if (const auto warning = config::pattern_warning(pattern)) log::warn(*warning);
  return patterns;
}

void read_clusters(const Arguments& arguments, SourceServers source, MirrorCommand& command) {
  if (arguments.has("--mirror")) throw UsageError("--mirror names a mirror in a file: add --config FILE");
  auto& mirror = command.mirror;
  mirror.name = "mirror";
  if (source == SourceServers::required || arguments.has("--from"))
    mirror.source.bootstrap_servers = read_servers(arguments, "--from");
  command.destination.bootstrap_servers = read_servers(arguments, "--to");
  mirror.source.client_key = "--source-config";
  command.destination.client_key = "--destination-config";
  arguments.read("--source-config", command.source_properties, config::parse_not_empty);
  arguments.read("--destination-config", command.destination_properties, config::parse_not_empty);
  mirror.group = arguments.value("--instance-group");
  arguments.read("--prefix", mirror.topic_prefix, config::parse_topic_part);
}

const config::Mirror& choose_mirror(const Arguments& arguments, const std::vector<config::Mirror>& mirrors) {
  const auto path = arguments.value("--config"), name = arguments.value("--mirror");
  if (mirrors.empty()) throw UsageError(path + " has no `mirrors`");
  if (!arguments.has("--mirror") && mirrors.size() == 1) return mirrors.front();
  std::vector<std::string> names;
  for (const auto& mirror : mirrors) {
    if (mirror.name == name) return mirror;
    names.push_back(mirror.name);
  }
  throw UsageError(fmt::format("{} has {}: use --mirror with one of {}", path,
                               arguments.has("--mirror") ? "no mirror '" + name + "'" : "several mirrors",
                               fmt::join(names, ", ")));
}

void read_file(const Arguments& arguments, MirrorCommand& command) {
  for (const auto* name : {"--from", "--to", "--source-config", "--destination-config", "--prefix", "--instance-group"})
    if (arguments.has(name)) throw UsageError(fmt::format("{} cannot be combined with --config, which sets it", name));
  const auto file = load_configuration(arguments.value("--config"));
  if (!file) throw UsageError("--config: " + arguments.value("--config") + " is not a valid configuration");
  if (file->switching) {
    if (!file->switching->peer) throw UsageError(arguments.value("--config") + " has no `switch.peer`");
    if (arguments.has("--mirror"))
      throw UsageError("--mirror: " + arguments.value("--config") + " has `switch`, and no `mirrors`");
    command.switch_file = std::make_shared<const config::Config>(*file);
    command.mirror = config::switch_mirror(*file, file->destination);
    command.destination = static_cast<const config::Cluster&>(*file->switching->peer);
    return;
  }
  command.mirror = choose_mirror(arguments, file->mirrors);
  command.destination = static_cast<const config::Cluster&>(file->destination);
}

// Restricts a file's mirror to those of its topics that also match `topics`.
void narrow(config::Mirror& mirror, std::vector<std::string> topics) {
  for (const auto& topic : topics) {
    const auto name = config::as_topic_name(topic);
    if (name && (!matches(mirror.topics, *name) || matches(mirror.exclude, *name)))
      throw UsageError(
          fmt::format("mirror '{}' does not select topic '{}': see its `topics` and `exclude`", mirror.name, *name));
  }
  mirror.exclude.push_back(config::complement_of(mirror.topics));
  mirror.topics = std::move(topics);
}

}  // namespace

MirrorCommand read_mirror_options(const Arguments& arguments, SourceServers source) {
  MirrorCommand command;
  auto& mirror = command.mirror;
  command.format = arguments.format();
  command.log_level = arguments.log_level();
  log::configure(command.log_level, command.format == Format::json);
  command.is_dry_run = arguments.has("--dry-run");
  auto topics = read_patterns("TOPIC", arguments.operands);
  if (arguments.has("--config")) {
    read_file(arguments, command);
    if (!topics.empty()) narrow(mirror, std::move(topics));
  } else {
    read_clusters(arguments, source, command);
    if (topics.empty()) throw UsageError("at least one TOPIC is required; '.*' selects all topics");
    mirror.topics = std::move(topics);
  }
  for (auto& pattern : read_patterns("--exclude", arguments.values("--exclude")))
    mirror.exclude.push_back(std::move(pattern));
  if (arguments.has("--groups")) mirror.groups = read_patterns("--groups", arguments.values("--groups"));
  mirror.acls = mirror.acls || arguments.has("--acls");
  mirror.quotas = mirror.quotas || arguments.has("--quotas");
  return command;
}

}  // namespace proxy::cli
