#pragma once
#include "proxy/jobs/mirror/replication/destination_writer.hpp"

namespace proxy {

inline constexpr std::int64_t quick_markers_max = 1'000'000;  // under a minute

// Writes markers from the writer's end up to `to`.
Async<> fill_with_markers(DestinationWriter& writer, std::int64_t to);

// Advances the destination towards `source_start`, the source's log start offset, by a few seconds' work.
//
// Padding is hundreds of times faster than markers, but consumers can read it until it is deleted, and deleting it
// deletes everything before it. So it is used only in a log that no group is subscribed to, and that has no records
// or `may_empty`, at a destination that deletes records on request. Markers can be slower than a busy source deletes.
// Returns true if subscribers forced markers.
Async<bool> advance_to_log_start(const PartitionLink& link, LogView destination, DestinationWriter& writer,
                                 std::int64_t source_start, bool may_empty);

}  // namespace proxy
