#include "proxy/commands/cli/merge_options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/merges.hpp"
#include "config/mirrors.hpp"
#include "config/patterns.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/copy/model/selection.hpp"

namespace proxy::cli {
namespace {

constexpr std::array settings_of_merges{"--into", "--partitions", "--start", "--chained", "--source-id"};

void refuse_mirror_options(const Arguments& arguments) {
  for (const auto* name : {"--mirror", "--prefix", "--groups", "--acls", "--quotas"})
    if (arguments.has(name))
      throw UsageError(fmt::format("{} is for mirrors, and this command is about a merge", name));
}

MergeCommand merge_of_flags(const Arguments& arguments) {
  if (arguments.has("--merge")) throw UsageError("--merge names a merge in a file: add --config FILE, or use --merged");
  MergeCommand command;
  read_output_options(arguments, command);
  read_clusters_and_topics(arguments, command, command.merge);
  read_merge_options(arguments, command.merge);
  arguments.read("--start", command.merge.start, config::parse_start);
  return command;
}

// The name of a merge's default consumer group depends on its `topics`, so replacing them with the TOPIC operands could
// select another group's offsets. The operands therefore exclude all other topics instead. A merge that selects none of
// the operands is left out.
std::vector<MergeCommand> merges_of_file(const Arguments& arguments, const config::Config& file) {
  const auto path = arguments.value("--config");
  for (const auto* name : settings_of_merges)
    if (arguments.has(name)) throw UsageError(fmt::format("{} cannot be combined with --config, which sets it", name));
  if (file.merges.empty()) throw UsageError(path + " has no `merges`");
  const auto topics = read_patterns("TOPIC", arguments.operands);
  std::vector<MergeCommand> commands;
  std::vector<std::string> names;
  for (const auto& merge : file.merges) {
    names.push_back(merge.name);
    const auto may_select = [&](const std::string& pattern) {
      const auto name = config::as_topic_name(pattern);
      return !name || (matches(merge.topics, *name) && !matches(merge.exclude, *name));
    };
    if (arguments.has("--merge") && arguments.value("--merge") != merge.name) continue;
    if (!topics.empty() && std::ranges::none_of(topics, may_select)) continue;
    auto& command = commands.emplace_back();
    read_output_options(arguments, command);
    command.merge = merge;
    command.destination = config::readable_destination_of(file, merge);
    if (!topics.empty()) command.merge.exclude.push_back(config::complement_of(topics));
    read_exclusions(arguments, command.merge);
  }
  if (arguments.has("--merge") && std::ranges::count(names, arguments.value("--merge")) == 0)
    throw UsageError(fmt::format("{} has no merge '{}': use --merge with one of {}", path, arguments.value("--merge"),
                                 fmt::join(names, ", ")));
  if (commands.empty())
    throw UsageError(fmt::format("no merge selects {}: see their `topics` and `exclude`", fmt::join(topics, ", ")));
  return commands;
}

}  // namespace

void read_merge_options(const Arguments& arguments, config::Merge& merge) {
  arguments.read("--into", merge.into, config::parse_merged_topic);
  arguments.read("--partitions", merge.partitions, config::parse_partition_count);
  arguments.read("--chained", merge.chained, config::parse_chained);
  arguments.read("--source-id", merge.source_id, config::parse_source_id);
}

std::vector<Option> merge_selection_options() {
  return {{"--merge", "NAME", "Which merge of the file (default: all, if it has no mirrors)"},
          {"--merged", "", "The topics are merged, not mirrored. Each of the next five options implies that"},
          {"--into", "TOPIC", "As given to `merge`"},
          {"--partitions", "K", "As given to `merge`"},
          {"--start", "earliest|latest|TIME", "As given to `merge`"},
          {"--chained", "auto|copy|skip", "As given to `merge`"},
          {"--source-id", "ID", "As given to `merge`"}};
}

std::vector<MergeCommand> read_merges(const Arguments& arguments, const std::optional<config::Config>& file) {
  const bool has_only_merges = file && !file->merges.empty() && file->mirrors.empty() && !file->switching;
  const bool is_merge = has_only_merges || arguments.has("--merge") || arguments.has("--merged") ||
                        std::ranges::any_of(settings_of_merges, [&](const char* name) { return arguments.has(name); });
  if (!is_merge) return {};
  refuse_mirror_options(arguments);
  return file ? merges_of_file(arguments, *file) : std::vector{merge_of_flags(arguments)};
}

std::string verify_command_for(const Arguments& arguments) {
  const auto looks_like_option = [](const std::string& word) { return word.starts_with('-'); };
  std::vector names{"--from", "--source-config", "--to", "--destination-config", "--instance-group", "--exclude"};
  std::ranges::copy(settings_of_merges, std::back_inserter(names));
  std::string command = "mirrorpid verify";
  for (const auto* name : names)
    for (const auto& value : arguments.values(name))
      command += fmt::format(" {}{}{}", name, looks_like_option(value) ? "=" : " ", shell_word(value));
  if (!arguments.has("--into")) command += " --merged";
  if (std::ranges::any_of(arguments.operands, looks_like_option)) command += " --";
  for (const auto& topic : arguments.operands) command += " " + shell_word(topic);
  return command;
}

}  // namespace proxy::cli
