#pragma once
#include "proxy/merge/takeover.hpp"

// The part of a takeover for a position that was taken before the source or the destination moved.
namespace proxy {

// Stops the instances that merge from the former source. False: the destination refuses to store that.
Async<bool> announce_departure(const MergeRoute& route, FormerTopic former, std::int64_t serial);

// Returns the position once no instance merges from the former source any more.
Async<Position> await_departure(const MergeRoute& route, PositionChoice choice, Position position, FormerTopic former);

// Cuts the takeover back to what has survived, and looks for the records that were sent after the position.
Async<> follow_move(const MergeRoute& route, LogPair logs, Position position, Takeover& takeover);

}  // namespace proxy
