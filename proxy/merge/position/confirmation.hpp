#pragma once
#include "proxy/merge/model/commit.hpp"
#include "proxy/merge/model/context.hpp"

// A position at the destination can be another log's: a cloned disk has the same cluster id and topic ids, and before
// Kafka 2.8 a recreated topic looks like the old one.
namespace proxy {

// Whether the group's commit shows that this cluster has reached the copy's position.
bool confirms(const std::optional<MergeCommit>& own, const MergeCommit& copy);

// Whether the source lacks the last record before the position, although it has not deleted or truncated it.
Async<bool> is_contradicted(const MergeRoute& route, MergeCommit copy);

}  // namespace proxy
