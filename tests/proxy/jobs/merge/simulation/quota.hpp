#pragma once
#include "tests/proxy/jobs/world/world.hpp"

namespace standby {

// On two new clusters, instances of a merge work through a backlog under a byte quota, and stop cleanly or hand
// partitions over at random moments. Throws Violation if one sends a run while it is throttled, if a stop outlasts
// the chart's grace period, if that of a lone instance fails, or if a record is not stored exactly once.
void stop_under_quota(World& world);

}  // namespace standby
