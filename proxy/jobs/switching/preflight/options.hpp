#pragma once
#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "proxy/checks/acceptance.hpp"
#include "proxy/jobs/switching/journal/finding_types.hpp"

namespace proxy::switching {

struct SwitchOptions {
  std::optional<std::size_t> instances = {};
  std::chrono::milliseconds settle = std::chrono::seconds(6);
  std::chrono::milliseconds timeout = std::chrono::seconds(30);  // for which producers may be held
  AcceptedCodes accepted = {};                                   // the codes of refusals that are to be warnings
  Findings known = {};                                           // what the caller has found
};

// These refusals rest on a judgement, or a later step would still stop the switch.
AcceptableTypes acceptable_types();

// As in checks/acceptance.hpp, with those types.
Findings with_accepted(const Findings& findings, const AcceptedCodes& accepted);
Findings with_overrides(const Findings& findings, const AcceptedCodes& accepted);

}  // namespace proxy::switching
