#pragma once
#include "proxy/checks/finding.hpp"
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// What the destination lacks for a recovery. A merge that has a position gets a warning, and any other a problem.
Async<std::optional<Finding>> judge_destination_apis(MergeClusters& clusters);

}  // namespace proxy
