#pragma once
#include "proxy/app/commands/commit_command.hpp"
#include "proxy/jobs/merge/import/position_change.hpp"

namespace proxy {

// It has one merge.
struct PositionCommand : CommitCommand {
  std::vector<offset_import::WantedPosition> wanted;
};
int set_positions(PositionCommand command);

}  // namespace proxy
