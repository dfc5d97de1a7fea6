#pragma once
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "proxy/app/console/commands.hpp"

// The command line as data, from which both the parser and the help are built. Only parser.cpp includes CLI11, which
// is slow to compile.
namespace proxy::cli {

// A mistake on the command line. The program prints it and exits with `exit_usage`.
class UsageError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// What was typed after a command's name.
struct Arguments {
  std::map<std::string, std::vector<std::string>> options;  // by long name, as in "--from"
  std::vector<std::string> operands;

  bool has(const std::string& name) const { return options.contains(name); }
  std::vector<std::string> values(const std::string& name) const;
  std::string value(const std::string& name) const;     // empty if the option is absent
  std::string required(const std::string& name) const;  // throws if it is absent
  Format format() const;
  log::Level log_level() const;

  // Sets `out` with one of the configuration's parsers, if the option is present.
  template <typename T, typename Parse>
  void read(const std::string& name, T& out, Parse parse) const {
    if (has(name)) out = parsed(name, value(name), parse);
  }
  template <typename Parse>
  static auto parsed(const std::string& name, const std::string& text, Parse parse) {
    auto result = parse(text);
    if (!result) throw UsageError(name + ": '" + text + "' " + result.error());
    return std::move(*result);
  }
};

struct Option {
  std::string names;  // "-c,--config"; `Arguments` knows it by the last one
  std::string value;  // its placeholder in the help; empty: a flag
  std::string description;

  bool is_list() const { return value.ends_with(",..."); }  // a list may be given more than once
  std::string long_name() const { return names.substr(names.rfind("--")); }
};

enum class Operands { none, topics, positions, producer_ids, file, files, code };

// The heading under which the program's help lists a command.
enum class Task { none, proxy, merge, mirror, move, inspect };

struct Command {
  std::string name;
  std::string summary;
  Task task = Task::none;
  std::vector<std::string> usages = {""};  // what follows the name
  std::vector<Option> options = {};
  Operands operands = Operands::none;
  std::vector<std::string> examples = {};         // without the program's name
  std::function<int(const Arguments&)> run = {};  // returns the exit code; empty: a subcommand is required
  std::vector<Command> subcommands = {};
  std::string instead_of_config = {};  // advice for a --config that this command does not take
};

Option format_option();
Option log_level_option();

Command merge_command();
Command groups_command();
Command position_command();
Command import_command();
Command import_offsets_command();
std::vector<Command> mirror_commands();
Command switch_command();
Command explain_command();
std::vector<Command> service_commands();

// `path` is the command's full name, as in "mirrorpid state list".
std::string help_text(const Command& command, const std::string& path);

// The error message for a word that is neither an option nor a subcommand of `command`.
std::string unknown_word_message(const Command& command, const std::string& word);

// Runs the command that the arguments name, and returns the exit code.
int dispatch(const Command& program, std::vector<std::string> arguments);

}  // namespace proxy::cli
