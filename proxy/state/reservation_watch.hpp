#pragma once
#include <string>
#include <thread>

#include "config/types/cluster.hpp"

namespace proxy {

// Logs `warning` once a broker reserves the state topic's usual name. A process that writes no salts would otherwise
// learn of the upgrade only when it needs one. `destination` must outlive the thread.
std::jthread watch_for_reservation(const config::Cluster& destination, std::string warning);

}  // namespace proxy
