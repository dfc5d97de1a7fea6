#pragma once
#include <set>
#include <span>
#include <string>

#include "proxy/checks/finding.hpp"

// An operator who knows better lets a command go on despite a problem, by naming its code.
namespace proxy {

// The types that a command lets its operator accept.
using AcceptableTypes = std::span<const FindingType* const>;
using AcceptedCodes = std::set<std::string>;

AcceptedCodes codes_of(AcceptableTypes types);

// The warning that takes the place of an accepted problem.
Finding as_accepted(Finding problem);
// Makes warnings of the accepted problems.
Findings with_accepted(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted);
// The same, and the remedies of the other acceptable problems say how to accept them.
Findings with_overrides(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted);

}  // namespace proxy
