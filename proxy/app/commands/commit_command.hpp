#pragma once
#include <functional>

#include "proxy/app/console/commands.hpp"
#include "proxy/jobs/merge/groups/sources.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"

// What the commands share that commit offsets for the merges of a file: `groups move` and `import offsets`.
namespace proxy {

enum class CommitMode { dry_run, ask, confirmed };

struct CommitCommand {
  std::vector<MergeCommand> merges;
  CommitMode mode = CommitMode::ask;
  Format format = Format::text;
};

// Connects the merges, and returns the exit code of `run`. If that throws, the message begins with `unchanged`.
int run_on_merges(CommitCommand& command, const std::string& unchanged,
                  const std::function<int(EventLoop&, std::vector<group_move::NamedMerge>)>& run);

// Asks the operator, and shows `offsets` again unless they have just been printed on the same terminal.
bool confirm_commit(const CommitCommand& command, const std::string& offsets, const std::string& refusals);

}  // namespace proxy
