#pragma once
#include "proxy/merge/position/position.hpp"

namespace proxy {

// Whether the partition's last owner has translated schema ids. That outlasts an operator's commit.
bool was_translated(const PositionChoice& choice);

// Whether its next owner does. Ignoring both parts of a topic changes nothing while the registries are set.
bool will_be_translated(const MergeRoute& route, const PositionChoice& choice);

// Throws FindingError if those two differ, and no operator has confirmed the position since. The topic would have the
// ids of two registries.
void require_same_schemas(const MergeRoute& route, const PositionChoice& choice);

}  // namespace proxy
