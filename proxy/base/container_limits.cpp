#include "proxy/base/container_limits.hpp"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <string>
#include <thread>

namespace proxy {

// A container can see the host's path of its group, and have that group mounted at the top. So every level is tried.
std::optional<std::uint64_t> container_memory(const std::filesystem::path& root) {
  constexpr std::uint64_t unlimited = std::uint64_t{1} << 60;  // version 1 has a number above this, and version 2 "max"
  auto lowest = unlimited;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const bool is_version_2 = line.starts_with("0::/");
    if (!is_version_2 && !line.contains(":memory:/")) continue;
    const auto top = root / (is_version_2 ? "sys/fs/cgroup" : "sys/fs/cgroup/memory");
    for (auto group = std::filesystem::path(line.substr(line.find('/'))).relative_path();;
         group = group.parent_path()) {
      std::uint64_t limit = 0;
      if (std::ifstream(top / group / (is_version_2 ? "memory.max" : "memory.limit_in_bytes")) >> limit)
        lowest = std::min(lowest, limit);
      if (group.empty()) break;
    }
  }
  return lowest < unlimited ? std::optional(lowest) : std::nullopt;
}

std::size_t container_cores() {
  const auto all = std::max(1U, std::thread::hardware_concurrency());
  double quota = 0, period = 0;
  std::ifstream("/sys/fs/cgroup/cpu.max") >> quota >> period;  // "max 100000" without one
  if (quota == 0) {                                            // control groups of version 1; -1 without one
    std::ifstream("/sys/fs/cgroup/cpu/cpu.cfs_quota_us") >> quota;
    std::ifstream("/sys/fs/cgroup/cpu/cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return all;
  return std::clamp<std::size_t>(static_cast<std::size_t>(std::ceil(quota / period)), 1, all);
}

}  // namespace proxy
