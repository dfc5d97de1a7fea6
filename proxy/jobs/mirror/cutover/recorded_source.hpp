#pragma once
#include "proxy/jobs/mirror/cutover/operations.hpp"

namespace proxy::cutover {

// For a failover without --from: whether the source of a copy responds at an address that its mirror has recorded. That
// shows only if the source needs neither TLS nor a login. It does not throw, and takes a few seconds at most.
Async<bool> has_recorded_source(const assessment::Facts& facts, decltype(Context::connect_to) connect_to);

}  // namespace proxy::cutover
