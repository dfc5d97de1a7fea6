#include "proxy/app/console/options/merge_options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/merges.hpp"
#include "config/mirrors.hpp"
#include "config/patterns.hpp"
#include "proxy/base/shell.hpp"

namespace proxy::cli {
namespace {

constexpr std::array settings_of_merges{"--into",
                                        "--partitions",
                                        "--start",
                                        "--chained",
                                        "--source-id",
                                        "--earlier-copies",
                                        "--alter-topics",
                                        "--source-registry",
                                        "--destination-registry",
                                        "--translate-schemas",
                                        "--ignore-schemas"};

void read_schema_options(const Arguments& arguments, MergeCommand& command) {
  auto& merge = command.merge;
  for (const auto& [name, cluster] :
       {std::pair("--source-registry", &merge.source), std::pair("--destination-registry", &command.destination)}) {
    if (!arguments.has(name)) continue;
    const auto url = config::parse_registry_url(arguments.value(name));
    if (!url) throw UsageError(fmt::format("{} {}", name, url.error()));
    cluster->schema_registry = *url;
  }
  if (merge.translates_schemas() == command.destination.schema_registry.empty())
    throw UsageError("--source-registry and --destination-registry must be given together");
  for (const auto& [name, patterns] : {std::pair("--translate-schemas", &merge.translate_schemas),
                                       std::pair("--ignore-schemas", &merge.ignore_schemas)}) {
    *patterns = read_patterns(name, arguments.values(name));
    if (arguments.has(name) && !merge.translates_schemas())
      throw UsageError(fmt::format("{} needs --source-registry and --destination-registry", name));
  }
}

}  // namespace

MergeCommand merge_of_flags(const Arguments& arguments) {
  MergeCommand command;
  auto& merge = command.merge;
  read_output_options(arguments, command);
  read_clusters_and_topics(arguments, command, merge);
  read_copy_options(arguments, command, merge);
  arguments.read("--into", merge.into, config::parse_merged_topic);
  arguments.read("--partitions", merge.partitions, config::parse_partition_count);
  arguments.read("--chained", merge.chained, config::parse_chained);
  arguments.read("--alter-topics", merge.alter_topics, config::parse_alter_topics);
  arguments.read("--source-id", merge.source_id, config::parse_source_id);
  arguments.read("--batches", merge.batches, config::parse_batches);
  arguments.read("--origin-header", merge.origin_header, config::parse_header_name);
  arguments.read("--earlier-copies", merge.earlier_copies, config::parse_earlier_copies);
  if (const auto conflict = start_conflict(merge); !conflict.empty()) throw UsageError("--earlier-copies " + conflict);
  read_accepted_codes(arguments, merge, config::parse_merge_codes);
  read_schema_options(arguments, command);
  return command;
}

std::vector<Option> schema_options() {
  return {{"--source-registry", "URL", "The source's schema registry, whose ids are translated"},
          {"--destination-registry", "URL", "The destination's schema registry, which gets the schemas that it lacks"},
          {"--translate-schemas", "PATTERN,...", "TOPIC-key or TOPIC-value, where ids belong to other subjects"},
          {"--ignore-schemas", "PATTERN,...", "TOPIC-key or TOPIC-value, where the bytes only look like an id"}};
}

// The name of a merge's default consumer group depends on its `topics`, so replacing them with the TOPIC operands could
// select another group's offsets. The operands therefore exclude all other topics instead.
MergeCommand merge_of_file(const Arguments& arguments, const config::Config& file, const config::Merge& merge) {
  for (const auto* name : settings_of_merges)
    if (arguments.has(name)) throw UsageError(fmt::format("{} cannot be combined with --config, which sets it", name));
  MergeCommand command;
  read_output_options(arguments, command);
  command.merge = merge;
  command.destination = config::readable_destination_of(file, merge);
  if (!arguments.operands.empty())
    command.merge.exclude.push_back(config::complement_of(read_patterns("TOPIC", arguments.operands)));
  read_exclusions(arguments, command.merge);
  arguments.read("--rate", command.merge.rate_max, config::parse_rate);
  return command;
}

std::vector<Option> merge_selection_options() {
  const auto* unused = "Has no effect, and is accepted so that the options of `merge` can be repeated";
  std::vector<Option> all{
      {"--merge", "NAME", "Only this merge of the file (default: all its mirrors and merges)"},
      {"--merged", "", "The topics are merged, not mirrored. Each option from --into to --ignore-schemas implies that"},
      {"--into", "TOPIC", "As given to `merge`"},
      {"--partitions", "K", "As given to `merge`"},
      {"--start", "earliest|latest|TIME", "As given to `merge`"},
      {"--chained", "auto|copy|skip", "As given to `merge`"},
      {"--source-id", "ID", "As given to `merge`"},
      {"--earlier-copies", "ask|continue|none", "As given to `merge`"},
      {"--alter-topics", "created|all", "As given to `merge`"},
      {"--batches", "keep|join", "As given to `merge`"},
      {"--origin-header", "NAME", "As given to `merge`"}};
  for (const auto& option : schema_options()) all.push_back({option.names, option.value, "As given to `merge`"});
  all.push_back({"--pipelining", "on|off", unused});
  for (const auto& option : copy_options())
    all.push_back({option.names, option.value,
                   option.names == "--rate" ? "Maximum bytes per second to read from the source" : unused});
  return all;
}

bool names_merges(const Arguments& arguments) {
  const auto has = [&](const char* name) { return arguments.has(name); };
  return std::ranges::any_of(settings_of_merges, has) ||
         std::ranges::any_of(std::array{"--merge", "--merged", "--batches", "--origin-header"}, has);
}

std::string verify_command_for(const Arguments& arguments) {
  const auto looks_like_option = [](const std::string& word) { return word.starts_with('-'); };
  std::vector names{"--from",           "--source-config", "--to",    "--destination-config",
                    "--instance-group", "--exclude",       "--accept"};
  names.append_range(settings_of_merges);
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
