#pragma once
#include "proxy/jobs/switching/handover/gap_rules.hpp"
#include "proxy/jobs/switching/journal/presence.hpp"

// How a failover keeps new records from the offsets that consumers have passed at the lost cluster.
namespace proxy::switching {

// For the plan: asks the instances at the target, and changes nothing else. They may hand out more afterwards.
Async<KnownBounds> inquire_bounds(Journal& target, mapping::Term since);

// `topics` are those of the tables that the failover writes.
Async<GapPlan> measure_gaps(kafka::Client& target, std::vector<mapping::Translation::Topic> topics, KnownBounds known);

// For a state with open gaps: writes the markers, and proposes the state that lets the clients go on. What cannot be
// filled after 30 s of failures is only noted there. Several members may do this at once.
Async<> fill_gaps(Journals& journals, Presence& presence, State state);

}  // namespace proxy::switching
