#pragma once
#include "proxy/jobs/merge/position/takeover.hpp"

// The part of a takeover for a position that was taken before the source or the destination moved.
namespace proxy {

// Stops merges from the former source for a partition that has no position. Throws RetriableError if one has begun.
Async<> stop_former_source(const MergeRoute& route, SourceToStop source);

// Returns the position once no instance merges from the former source any more.
Async<Position> await_departure(const MergeRoute& route, PositionChoice choice, Position position, FormerTopic former);

// Cuts the takeover back to what has survived, and looks for the records that were sent after the position. Throws
// FindingError if those that it finds can be another writer's.
Async<> follow_move(const MergeRoute& route, LogPair logs, Position position, Takeover& takeover);

// Throws unless the partition may continue here at a position from its former source.
Async<> require_complete_move(const MergeRoute& route, Position position);
// Once a copy that is merged has been promoted, keeps its original from taking the partition back.
Async<> confirm_departure(const MergeRoute& route, std::int64_t serial);
// Looks for the records that were sent after the position under another source id, or that a clone has merged.
Async<> follow_id_change(const MergeRoute& route, LogPair logs, std::string former_id, Takeover& takeover);

}  // namespace proxy
