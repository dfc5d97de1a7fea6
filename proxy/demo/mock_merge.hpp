#pragma once
#include <string>

#include "config/host_port.hpp"

namespace proxy {

// Copies partition 0 of a mock cluster's topic as `merge` does, but without a consumer group, and without
// `listener_of` straight to a broker. Throws std::runtime_error if that fails.
void merge_partition(const config::HostPort& from, const config::HostPort& to, const std::string& topic,
                     const std::string& into, const std::string* listener_of = nullptr);

}  // namespace proxy
