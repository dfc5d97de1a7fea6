#pragma once
#include "proxy/mirror/service/mirror.hpp"

namespace proxy {

// Lets a merge of this file map its producer IDs as a listener does: to the state topic it is one more proxy. Empty if
// the merge has a listener. `on_failure`: as the Server's.
Mirror::MakeMapper mapper_for(const config::Config& config, const config::Mirror& merge,
                              std::function<void()> on_failure);

}  // namespace proxy
