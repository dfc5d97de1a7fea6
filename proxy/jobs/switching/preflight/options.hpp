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

// Before a group's id, this accepts `uncommitted` for that group alone.
inline constexpr std::string_view uncommitted_group_prefix = "uncommitted:";
// Those of GroupPositions::at_risk() that are not accepted.
Finding::Subjects unaccepted_positions(Finding::Subjects at_risk, const AcceptedCodes& accepted);

// As in checks/acceptance.hpp, and also for single groups.
Findings with_accepted(const Findings& findings, const AcceptedCodes& accepted);
Findings with_overrides(const Findings& findings, const AcceptedCodes& accepted);

}  // namespace proxy::switching
