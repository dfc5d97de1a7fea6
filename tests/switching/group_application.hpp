#pragma once
#include "tests/switching/applications.hpp"

namespace switch_simulation {

inline constexpr const char* quiet_topic = "quiet";

// Three groups of two members read the producers' topic: `billing` is eager and has one static member, `search` is
// cooperative, and `alerts` has the consumer protocol if both clusters have it. Their client ids are GROUP-1 and
// GROUP-2.
//
// The one member of `audit` reads the quiet topic and commits only after a record. That topic gets its records while a
// switch settles, and loses them afterwards, so the group's commit is missing or below the log start.
std::vector<std::unique_ptr<Application>> start_groups(Environment& environment, const Workload& workload);

}  // namespace switch_simulation
