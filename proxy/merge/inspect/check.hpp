#pragma once
#include "proxy/copy/preflight/checks.hpp"

namespace proxy::preflight {

// Takes the steps with which the merge would begin, without changing either cluster.
Async<CopyReport> check_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination);

}  // namespace proxy::preflight
