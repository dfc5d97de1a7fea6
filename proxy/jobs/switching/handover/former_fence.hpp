#pragma once
#include "proxy/jobs/switching/journal/presence.hpp"

// The fence at the cluster that the clients have left, which is set once they run again.
namespace proxy::switching {

// Fences the topics that are not fenced yet, and records that all are. Throws std::runtime_error if it has to be
// repeated, and then keeps what it has done.
Async<> fence_former(Journals& journals, Presence& presence, State state);

// After a planned switch: the partitions that have got records at the former cluster since, with a problem for them.
Async<std::optional<Finding>> find_left_behind(Journals& journals, State state);

}  // namespace proxy::switching
