#pragma once
#include "proxy/mirror/cutover/report.hpp"
#include "proxy/switching/journal/journal.hpp"

namespace proxy::switching {

// What the standby's topics lack beyond the latest records. `report` has their ends, from the plan of the failover.
Async<FailoverNote> inspect_copies(Journal& standby, State state, const cutover::Report& report);

}  // namespace proxy::switching
