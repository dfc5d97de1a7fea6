#pragma once
#include "config/config.hpp"
#include "proxy/checks/report.hpp"

namespace proxy::preflight {

// Reports the listeners that need salts, if the destination has no topic IDs. A listener asks for those before it
// salts a batch, whereas a merge does without them.
void check_salts(const config::Config& config, Report& report);

}  // namespace proxy::preflight
