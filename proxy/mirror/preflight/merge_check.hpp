#pragma once
#include "proxy/mirror/preflight/preflight.hpp"

namespace proxy::preflight {

// Takes the steps with which the merge would begin, without changing either cluster.
Async<MirrorReport> check_merge(const config::Mirror& config, kafka::Client& source, kafka::Client& destination);

}  // namespace proxy::preflight
