#pragma once
#include "proxy/jobs/merge/inspect/check/check.hpp"
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy::preflight {

// Tries a merge's two schema registries. If it has none, looks whether topics that it shares need them.
Async<> check_registries(MergeClusters& clusters, MergeReport& report);

}  // namespace proxy::preflight
