#pragma once
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// A position at the destination can be another log's: a cloned disk has the same cluster id and topic ids, and before
// Kafka 2.8 a recreated topic looks like the old one.
namespace proxy {

// Whether the group's commit shows that this cluster has reached the copy's position.
bool confirms(const std::optional<MergeCommit>& own, const MergeCommit& copy);

enum class LastRecord { present, absent, unknown };

// Whether the source has the last record before the position. Unknown: it has deleted, compacted or truncated it.
Async<LastRecord> find_last_record(const MergeRoute& route, MergeCommit copy);

}  // namespace proxy
