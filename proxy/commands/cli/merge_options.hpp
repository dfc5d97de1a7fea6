#pragma once
#include "proxy/commands/cli/copy_options.hpp"

// The readers throw UsageError.
namespace proxy::cli {

// --into, --partitions, --chained and --source-id.
void read_merge_options(const Arguments& arguments, config::Merge& merge);

// What makes `status` and `verify` take merges.
std::vector<Option> merge_selection_options();
// Empty: the arguments are about a mirror.
std::vector<MergeCommand> read_merges(const Arguments& arguments, const std::optional<config::Config>& file);

// The command line that verifies what `merge` has copied with these arguments.
std::string verify_command_for(const Arguments& arguments);

}  // namespace proxy::cli
