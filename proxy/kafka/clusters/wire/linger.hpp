#pragma once
#include <chrono>
#include <functional>

namespace proxy::kafka {

// The shortest time between a `tail` Fetch request that returns records and the next one to that broker, as of now.
using Linger = std::function<std::chrono::milliseconds()>;

}  // namespace proxy::kafka
