#pragma once
#include "proxy/app/commands/check/report.hpp"
#include "proxy/app/console/commands.hpp"

namespace proxy {

// Finds out what would keep the file's listeners and jobs from working. It prints nothing, and only a trial changes a
// cluster.
CheckReport check_clusters(const config::Config& config, CheckDepth depth);

}  // namespace proxy
