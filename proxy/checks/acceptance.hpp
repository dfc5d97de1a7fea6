#pragma once
#include <set>
#include <span>
#include <string>

#include "proxy/checks/finding.hpp"

// An operator who knows better lets a command go on despite a problem. `CODE:SUBJECT` does that for one topic, group or
// other subject of the finding, or for those that a pattern matches. `CODE` alone does it for all.
namespace proxy {

// The types that a command lets its operator accept.
using AcceptableTypes = std::span<const FindingType* const>;
using AcceptedCodes = std::set<std::string>;  // as the operator has written them

AcceptedCodes codes_of(AcceptableTypes types);

bool is_accepted(const AcceptedCodes& accepted, const FindingType& type, const std::string& subject);
// Whether that holds for all its subjects.
bool is_accepted(const AcceptedCodes& accepted, const Finding& finding);
Finding::Subjects unaccepted(const AcceptedCodes& accepted, const FindingType& type, Finding::Subjects subjects);

// Where a remedy tells the operator to write an acceptance: after --accept, or under `accept` in the job's file.
enum class AcceptPlace { option, file };
std::string accept_text(const AcceptedCodes& items, AcceptPlace place);
// It covers no other subjects, and names ten at most.
std::string accept_text(const FindingType& type, const Finding::Subjects& subjects, AcceptPlace place);
// The remedy, and then "CONDITION, add ACCEPTANCE".
std::string with_offer(std::string remedy, std::string_view condition, const std::string& acceptance);

// The regular expression that matches only this name, and that no list splits.
std::string exact_pattern(std::string_view name);

// The warning that takes the place of an accepted problem.
Finding as_accepted(Finding problem);
// Makes warnings of the problems of accepted subjects. `implied` is the subject of the findings that name none.
Findings with_accepted(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted,
                       const std::string& implied = {});
// The same, and the remedies of the other acceptable problems say how to accept them.
Findings with_overrides(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted,
                        const std::string& implied = {});

}  // namespace proxy
