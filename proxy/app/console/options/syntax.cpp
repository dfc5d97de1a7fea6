#include "proxy/app/console/options/syntax.hpp"

#include <fmt/format.h>

#include "config/parse.hpp"
#include "config/spelling.hpp"
#include "proxy/app/console/text/wrap.hpp"

namespace proxy::cli {
namespace {

constexpr std::pair<Task, const char*> task_headings[] = {
    {Task::none, ""},
    {Task::proxy, "\nRun the producer ID proxy:\n"},
    {Task::merge, "\nMerge clusters into one:\n"},
    {Task::mirror, "\nMirror a cluster:\n"},
    {Task::move, "\nMove applications to the copy:\n"},
    {Task::inspect, "\nInspect and diagnose:\n"},
};

// A name and its description in two columns. scripts/package/describe.py reads this layout.
std::string help_entry(const std::string& name, const std::string& description, std::size_t indent) {
  const bool fits = name.size() + 4 <= indent;
  auto lead = fits ? "  " + name : "";
  lead.resize(indent, ' ');
  return (fits ? "" : "  " + name + "\n") + wrap_text(lead, description);
}

}  // namespace

std::vector<std::string> Arguments::values(const std::string& name) const {
  return has(name) ? options.at(name) : std::vector<std::string>();
}

std::string Arguments::value(const std::string& name) const {
  return has(name) ? options.at(name).back() : std::string();
}

std::string Arguments::required(const std::string& name) const {
  if (!has(name)) throw UsageError(name + " is required");
  return value(name);
}

Option format_option() {
  return {"--format", "text|json", "Output format (default: text)"};
}

Format Arguments::format() const {
  auto format = Format::text;
  read("--format", format, [](std::string_view text) {
    return config::parse_choice<Format>(text, {{"text", Format::text}, {"json", Format::json}});
  });
  return format;
}

Option log_level_option() {
  return {"--log-level", "debug|info|warn|error", "Lowest level that is logged (default: info)"};
}

log::Level Arguments::log_level() const {
  using enum log::Level;
  auto level = info;
  read("--log-level", level, [](std::string_view text) {
    return config::parse_choice<log::Level>(text, {{"debug", debug}, {"info", info}, {"warn", warn}, {"error", error}});
  });
  return level;
}

std::string help_text(const Command& command, const std::string& path) {
  constexpr std::size_t option_indent = 30, command_indent = 12;
  auto text = command.summary + "\n\nUsage:\n";
  for (const auto& usage : command.usages)
    text.append("  ").append(path).append(usage.empty() ? "" : " ").append(usage).append("\n");
  if (command.operands == Operands::topics)
    text += "\nArguments:\n" + help_entry("TOPIC...",
                                          "Regular expressions that match whole topic names, separated by spaces or "
                                          "commas; '.*' selects all topics",
                                          option_indent);
  if (command.operands == Operands::positions)
    text += "\nArguments:\n" + help_entry("TOPIC[:PARTITION]@WHERE...",
                                          "A topic of the source, one or all of its partitions, and the next offset to "
                                          "merge. `current` confirms the position",
                                          option_indent);
  if (command.operands == Operands::producer_ids)
    text += "\nArguments:\n" + help_entry("PID...", "Producer IDs, decimal or hexadecimal with 0x", option_indent);
  if (command.operands == Operands::code)
    text += "\nArguments:\n" +
            help_entry("CODE", "A code from a report, with or without its brackets (default: list the codes)",
                       option_indent);
  text += "\nOptions:\n";
  for (const auto& [names, value, description] : command.options)
    // NOLINTNEXTLINE(performance-inefficient-string-concatenation): runs once, on a few short words
    text += help_entry(names + (value.empty() ? "" : " " + value), description, option_indent);
  text += help_entry("-h,--help", "Print this help", option_indent);
  text += "\nExamples:\n";
  for (const auto& example : command.examples) text += "  mirrorpid " + example + "\n";
  if (!command.subcommands.empty()) text += "\nSubcommands:\n";
  for (const auto& [task, heading] : task_headings) {
    std::string entries;
    for (const auto& subcommand : command.subcommands)
      if (subcommand.task == task) entries += help_entry(subcommand.name, subcommand.summary, command_indent);
    if (!entries.empty()) text += heading + entries;
  }
  return text;
}

std::string unknown_word_message(const Command& command, const std::string& word) {
  const bool is_option = word.starts_with('-');
  const auto typed = is_option ? word.substr(0, word.find('=')) : word;
  if (!command.instead_of_config.empty() && (typed == "--config" || typed == "-c"))
    return fmt::format("`{}` takes no {}: {}", command.name, typed, command.instead_of_config);
  std::vector<std::string> names;
  names.reserve(command.subcommands.size() + command.options.size() + 1);
  for (const auto& subcommand : command.subcommands) names.push_back(subcommand.name);
  for (const auto& option : command.options) names.push_back(option.long_name());
  names.emplace_back("--help");
  const std::vector<std::string_view> known(names.begin(), names.end());
  const auto* kind = is_option                     ? "unknown option"
                     : command.subcommands.empty() ? "unexpected argument"
                                                   : "unknown command";
  const auto meant = config::closest_spelling(typed, known);
  return fmt::format("{} '{}'{}", kind, typed, meant ? fmt::format(": did you mean '{}'?", *meant) : "");
}

}  // namespace proxy::cli
