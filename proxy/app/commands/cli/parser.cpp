#include <CLI/CLI.hpp>

#include "proxy/app/console/options/syntax.hpp"
#include "proxy/base/output.hpp"

namespace proxy::cli {
namespace {

// CLI11 reads an argument in brackets as a list and drops the brackets, which would change the pattern `[ab]-[0-9]`.
// It also takes the next argument as the value of `--prefix=`. A final character that no real argument can contain
// prevents both.
constexpr char guard = '\0';

std::vector<std::string> without_guards(std::vector<std::string> values) {
  for (auto& value : values) std::erase(value, guard);
  return values;
}

bool has_topics(const Command& command) {
  return command.operands == Operands::topics || command.operands == Operands::positions;
}

void declare(CLI::App& app, const Command& command, const std::string& path) {
  app.formatter_fn(
      [&command, path](const CLI::App*, const std::string&, CLI::AppFormatMode) { return help_text(command, path); });
  for (const auto& option : command.options) {
    if (option.names == "--version")
      app.set_version_flag(option.names, "mirrorpid " MIRRORPID_VERSION);
    else if (option.value.empty())
      app.add_flag(option.names);
    else if (option.is_list())
      app.add_option(option.names)->take_all();
    else
      app.add_option(option.names);
  }
  if (has_topics(command)) app.add_option("topics")->expected(1, -1)->allow_extra_args()->take_all();
  if (command.operands == Operands::file) app.add_option("file");
  if (command.operands == Operands::code) app.add_option("code");
  if (command.operands == Operands::files) app.add_option("file")->expected(1, -1)->allow_extra_args()->take_all();
  // Producer IDs are mostly negative and would be read as options, so they are taken from what is left over.
  if (command.operands == Operands::producer_ids) app.allow_extras();
  if (!command.subcommands.empty()) app.require_subcommand(0, 1);
  for (const auto& subcommand : command.subcommands)
    declare(*app.add_subcommand(subcommand.name), subcommand, path + " " + subcommand.name);
}

// `arguments` has the options that stand before the subcommand's name. None may be ignored, least of all --dry-run.
int run(const CLI::App& app, const Command& command, Arguments arguments = {}) {
  for (const auto& entry : arguments.options)
    if (app.get_option_no_throw(entry.first) == nullptr)
      throw UsageError(entry.first + " is not an option of `" + command.name + "`");
  for (const auto& option : command.options) {
    const auto name = option.long_name();
    const auto* given = app.get_option(name);
    if (given->empty() || (option.value.empty() && !given->as<bool>())) continue;  // as in --yes=false
    arguments.options[name] = without_guards(given->results());
  }
  for (const auto& subcommand : command.subcommands)
    if (app.got_subcommand(subcommand.name))
      return run(*app.get_subcommand(subcommand.name), subcommand, std::move(arguments));
  if (!command.run) throw UsageError("a subcommand is required");
  if (command.operands == Operands::producer_ids) arguments.operands = without_guards(app.remaining());
  for (const auto& operand : arguments.operands)
    if (operand.size() > 2 && operand.starts_with("--")) throw UsageError(unknown_word_message(command, operand));
  if (has_topics(command)) arguments.operands = without_guards(app.get_option("topics")->results());
  if (command.operands == Operands::file || command.operands == Operands::files)
    arguments.operands = without_guards(app.get_option("file")->results());
  if (command.operands == Operands::code) arguments.operands = without_guards(app.get_option("code")->results());
  return command.run(arguments);
}

std::vector<std::string> extras_of(const CLI::App& app) {
  auto extras = without_guards(app.remaining());
  std::erase(extras, "--");
  return extras;
}

// The message for the first word that no command has taken.
std::string describe_extras(const CLI::App& app, const Command& command) {
  if (const auto extras = extras_of(app); !extras.empty()) return unknown_word_message(command, extras.front());
  for (const auto& subcommand : command.subcommands)
    if (app.got_subcommand(subcommand.name)) return describe_extras(*app.get_subcommand(subcommand.name), subcommand);
  return unknown_word_message(command, "--");
}

// Rewords CLI11's message about an option's number of values, which begins with the option's name and a colon.
std::string describe_mismatch(const std::string& message, const std::string& last_word) {
  // An option takes whatever follows it, so only the last word can lack its value.
  if (message.ends_with(" missing")) return last_word + " needs a value";
  const auto end_of_name = message.find(": At ");
  return end_of_name == std::string::npos ? message : message.substr(0, end_of_name) + " is given more than once";
}

// Points to the help of the last command before a word that was not understood: `swich status` is not about `status`.
int report_mistake(const CLI::App& app, const std::string& message) {
  auto path = app.get_name();
  for (const auto* at = &app; extras_of(*at).empty() && !at->get_subcommands().empty();) {
    at = at->get_subcommands().front();
    path += " " + at->get_name();
  }
  complain(message, {"see `" + path + " --help`"});
  return exit_usage;
}

}  // namespace

int dispatch(const Command& program, std::vector<std::string> arguments) {
  CLI::App app(program.summary, program.name);
  declare(app, program, program.name);
  const auto last_word = arguments.empty() ? std::string() : arguments.back();
  for (auto& argument : arguments)
    if ((argument.starts_with('[') && argument.ends_with(']')) ||
        (argument.starts_with("--") && argument.ends_with('=')))
      argument += guard;
  std::ranges::reverse(arguments);  // the order that CLI11 expects
  try {
    app.parse(arguments);
    return run(app, program);
  } catch (const CLI::ExtrasError&) {
    return report_mistake(app, describe_extras(app, program));
  } catch (const CLI::CallForHelp& request) {
    return extras_of(app).empty() ? app.exit(request) : report_mistake(app, describe_extras(app, program));
  } catch (const CLI::ArgumentMismatch& error) {
    return report_mistake(app, describe_mismatch(error.what(), last_word));
  } catch (const CLI::ParseError& error) {
    return error.get_exit_code() == 0 ? app.exit(error) : report_mistake(app, error.what());
  } catch (const UsageError& error) {
    return report_mistake(app, error.what());
  }
}

}  // namespace proxy::cli
