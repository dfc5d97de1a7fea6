#pragma once
#include "proxy/commands/commands.hpp"
#include "proxy/merge/groups/plan.hpp"

namespace proxy {

struct GroupMoveCommand {
  enum class Mode { dry_run, ask, confirmed };

  std::vector<MergeCommand> merges;
  group_move::Request request;
  Mode mode = Mode::ask;
  Format format = Format::text;
};

// `groups move`. Returns the exit code.
int move_groups(GroupMoveCommand command);

}  // namespace proxy
