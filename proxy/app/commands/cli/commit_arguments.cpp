#include "proxy/app/commands/cli/commit_arguments.hpp"

#include <fmt/ranges.h>

#include "config/parse.hpp"
#include "config/patterns.hpp"
#include "proxy/app/commands/cli/config_option.hpp"
#include "proxy/app/console/options/merge_options.hpp"
#include "proxy/app/console/verdict/job_list.hpp"

namespace proxy::cli {

std::vector<Option> with_commit_options(std::vector<Option> own) {
  own.insert(own.end(),
             {{"--dry-run", "", "Print the plan and change nothing"},
              {"-y,--yes", "", "Do not ask for confirmation"},
              {"--timeout", "DURATION", "Limit for each wait, 1s to 7d (default: 90s)"},
              {"--accept", "CODE:SUBJECT,...", "Proceed despite these refusals; CODE alone covers all subjects"},
              {"-c,--config", "FILE", "Take all merges of this YAML file; TOPIC narrows them"},
              {"--merge", "NAME", "Only this merge of the file"},
              {"--from", "HOST:PORT,...", "Bootstrap servers of the source cluster"},
              {"--to", "HOST:PORT,...", "Bootstrap servers of the destination cluster"},
              {"--source-config", "FILE", "Client properties for --from"},
              {"--destination-config", "FILE", "Client properties for --to"},
              {"--exclude", "PATTERN,...", "Topics to leave out"},
              {"--instance-group", "NAME", "The --group that was given to `merge`"}});
  std::ranges::copy_if(merge_selection_options(), std::back_inserter(own),
                       [](const Option& one) { return one.names != "--merge"; });
  own.push_back(log_level_option());
  own.push_back(format_option());
  return own;
}

void read_commit_options(Arguments arguments, CommitCommand& command, std::chrono::milliseconds& timeout) {
  command.format = arguments.format();
  command.mode = arguments.has("--dry-run") ? CommitMode::dry_run
                 : arguments.has("--yes")   ? CommitMode::confirmed
                                            : CommitMode::ask;
  arguments.read("--timeout", timeout, [](std::string_view text) {
    return config::parse_duration(text, std::chrono::seconds(1), std::chrono::days(7));
  });
  arguments.options.try_emplace("--merged");
  arguments.options.erase("--accept");  // its codes are the command's, and not the merge's
  for (auto& job : verdict::list_jobs(arguments, read_configuration(arguments)))
    command.merges.push_back(std::get<MergeCommand>(std::move(job)));
}

AcceptedCodes read_accepted(const Arguments& arguments, AcceptableTypes acceptable) {
  const auto known = codes_of(acceptable);
  const auto has_subject = [&](const std::string& item) {
    const auto colon = item.find(':');
    return colon != std::string::npos && colon + 1 < item.size() && known.contains(item.substr(0, colon));
  };
  AcceptedCodes accepted;
  for (const auto& value : arguments.values("--accept")) {
    const auto items = config::split_list(value);
    const auto unknown =
        std::ranges::find_if(items, [&](const auto& one) { return !known.contains(one) && !has_subject(one); });
    if (unknown == items.end())
      accepted.insert_range(items);
    else if (has_subject(value))  // a group's id can have a comma
      accepted.insert(value);
    else
      throw UsageError(fmt::format("--accept: '{}' is not one of {}, each alone or as CODE:SUBJECT", *unknown,
                                   fmt::join(known, ", ")));
  }
  return accepted;
}

}  // namespace proxy::cli
