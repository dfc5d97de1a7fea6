#pragma once
#include "tests/switching/applications.hpp"

namespace switch_simulation {

inline constexpr const char* quiet_topic = "quiet";

// Two groups of one member with auto.offset.reset=latest. `billing` reads the producers' topic and commits at every
// poll. `audit` reads the quiet topic and commits only after a record. That topic gets its records while a switch
// settles, and loses them afterwards, so the group's commit is missing or below the log start.
//
// Their heartbeats pass through the replicas. Fetches and commits are a model that follows the gate, and only
// partition 0 is checked.
std::vector<std::unique_ptr<Application>> start_groups(Environment& environment);

}  // namespace switch_simulation
