#pragma once
#include "proxy/mirror/clusters.hpp"
#include "proxy/mirror/preflight/report.hpp"
#include "proxy/mirror/selection.hpp"

namespace proxy::preflight {

// Checks that the mirror could create or continue the topic's copy, with the source's settings. Uses the topic records
// as last read.
Async<> check_copy(MirrorClusters& clusters, const SelectedTopic& topic, Report& report);

}  // namespace proxy::preflight
