#pragma once
#include <vector>

#include "proxy/app/console/commands.hpp"
#include "proxy/jobs/mirror/lifecycle/direction.hpp"

// Aims a command about a file's mirror in the direction that `reverse` has recorded.
namespace proxy {

// Nothing goes back unless the command is about a file's mirror.
Directions find_directions(const MirrorCommand& command);

void turn_around(MirrorCommand& command);
// Leaves out the topics of the other direction.
void aim_back(MirrorCommand& command, const Directions& directions);

// One for each direction that has topics, or else the command itself.
std::vector<MirrorCommand> in_each_direction(const MirrorCommand& command);

}  // namespace proxy
