#pragma once
#include <cstdint>
#include <filesystem>
#include <optional>

namespace proxy {

// The lowest memory limit of the process's control group and those above it, in bytes. `root` has /proc and /sys.
std::optional<std::uint64_t> container_memory(const std::filesystem::path& root = "/");

// How many threads may run at a time. A container's quota counts, not the cores of its host.
std::size_t container_cores();

}  // namespace proxy
