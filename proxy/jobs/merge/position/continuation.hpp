#pragma once
#include "proxy/jobs/merge/position/position.hpp"

namespace proxy {

// Throws FindingError if going on at the chosen position would duplicate records, unless that is accepted: `partitions`
// has changed since a crash, or a merge in another group has passed an operator's commit.
void require_safe_continuation(const MergeRoute& route, const PositionChoice& choice);

}  // namespace proxy
