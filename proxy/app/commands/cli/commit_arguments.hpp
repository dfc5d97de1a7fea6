#pragma once
#include "proxy/app/commands/commit_command.hpp"
#include "proxy/app/console/options/syntax.hpp"
#include "proxy/checks/acceptance.hpp"

// The options that `groups move` and `import offsets` share.
namespace proxy::cli {

// A command's own options, and then the shared ones.
std::vector<Option> with_commit_options(std::vector<Option> own);

// The merges are named as for `verify --merged`.
void read_commit_options(Arguments arguments, CommitCommand& command, std::chrono::milliseconds& timeout);

AcceptedCodes read_accepted(const Arguments& arguments, AcceptableTypes acceptable);

}  // namespace proxy::cli
