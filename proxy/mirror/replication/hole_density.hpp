#pragma once
#include "proxy/mirror/replication/read.hpp"

namespace proxy {

// The holes per offset in a sample of the log's last `offsets` stable offsets.
Async<double> newest_hole_density(LogView source, std::int64_t offsets, Semaphore& memory);

}  // namespace proxy
