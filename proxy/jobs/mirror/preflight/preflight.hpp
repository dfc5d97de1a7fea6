#pragma once
#include "proxy/jobs/copy/preflight/checks.hpp"
#include "proxy/jobs/mirror/preflight/estimate.hpp"

// Finds out what would keep a mirror from working, without changing either cluster. A check that fails is
// reported, and those that do not depend on it still run.
namespace proxy::preflight {

struct MirrorReport : CopyReport {
  std::string marker_obstacle;  // why no markers can be written, or empty
  verification::Abilities abilities;
};

Async<MirrorReport> check_mirror(const config::Mirror& config, kafka::Client& source, kafka::Client& destination);

}  // namespace proxy::preflight
