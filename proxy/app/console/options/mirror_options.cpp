#include "proxy/app/console/options/mirror_options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/mirrors.hpp"
#include "config/patterns.hpp"
#include "proxy/jobs/copy/model/selection.hpp"

namespace proxy::cli {
namespace {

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

void read_file(const Arguments& arguments, const std::optional<config::Config>& file, MirrorCommand& command) {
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

MirrorCommand read_mirror_options(const Arguments& arguments, const std::optional<config::Config>& file,
                                  SourceServers source) {
  MirrorCommand command;
  auto& mirror = command.mirror;
  read_output_options(arguments, command);
  command.is_dry_run = arguments.has("--dry-run");
  if (file) {
    auto topics = read_patterns("TOPIC", arguments.operands);
    read_file(arguments, file, command);
    if (!topics.empty()) narrow(mirror, std::move(topics));
    read_exclusions(arguments, mirror);
  } else {
    if (arguments.has("--mirror")) throw UsageError("--mirror names a mirror in a file: add --config FILE");
    read_clusters_and_topics(arguments, command, mirror, source);
    mirror.has_default_groups = true;
    arguments.read("--prefix", mirror.topic_prefix, config::parse_topic_part);
  }
  if (arguments.has("--groups")) {
    // As in a file. An empty value stays an error, because an unset shell variable would turn the sync off.
    const auto values = arguments.values("--groups");
    mirror.groups =
        values == std::vector<std::string>{"[]"} ? std::vector<std::string>() : read_patterns("--groups", values);
    mirror.has_default_groups = false;
    config::expand_all_groups(mirror);
  }
  read_accepted_codes(arguments, mirror, config::parse_mirror_codes);
  arguments.read("--rate", mirror.rate_max, config::parse_rate);
  mirror.acls = mirror.acls || arguments.has("--acls");
  mirror.quotas = mirror.quotas || arguments.has("--quotas");
  return command;
}

}  // namespace proxy::cli
