#pragma once
#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "proxy/switching/finding_types.hpp"

namespace proxy::switching {

struct SwitchOptions {
  std::optional<std::size_t> replicas = {};
  std::chrono::milliseconds settle = std::chrono::seconds(6);
  std::chrono::milliseconds timeout = std::chrono::seconds(30);  // for which producers may be held
  bool accepts_untested_logins = false;
  bool accepts_uncommitted = false;
  std::set<std::string> tested_users = {};  // that have authenticated at the target
  Findings known = {};                      // what the caller has found
  bool do_brokers_see_clients = false;      // the replicas send the PROXY protocol
};

}  // namespace proxy::switching
