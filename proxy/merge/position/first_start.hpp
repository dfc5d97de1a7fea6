#pragma once
#include "proxy/copy/reading/read.hpp"
#include "proxy/merge/position/position.hpp"

namespace proxy {

// Where a partition without a position begins. Throws FindingError if beginning unasked would store records twice,
// skip some, or let the destination delete them at once.
Async<std::int64_t> first_position(const MergeRoute& route, LogPair logs, PositionChoice choice, config::Start start);

}  // namespace proxy
