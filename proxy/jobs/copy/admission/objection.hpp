#pragma once
#include "config/types/copy.hpp"
#include "proxy/checks/acceptance.hpp"

// What a merge, a mirror and a switch ask before a topic's first record: who could read the copy, whether the selection
// sees all that it names, and whether batches may be joined. survey.hpp gathers the facts, readers.hpp and
// selection_rules.hpp judge them without I/O, and admission.hpp keeps them up to date for a job.
namespace proxy::admission {

namespace found {
inline constexpr FindingType open_copy{"open_copy"};
inline constexpr FindingType hidden_topics{.code = "hidden_topics", .subject = SubjectKind::pattern};
inline constexpr FindingType hidden_groups{.code = "no_groups", .lead = "groups {}: ", .subject = SubjectKind::pattern};
inline constexpr FindingType unmatched_groups{
    .code = "no_groups", .lead = "groups {}: ", .subject = SubjectKind::pattern};
}  // namespace found

// Its texts do not name the subject, so that a command can report many topics in one finding.
struct Objection {
  const FindingType* type;
  std::string subject, message, remedy;
  const char* offer = "";  // the condition under which the operator may accept it; empty: that is not suggested
};

inline AcceptPlace accept_place(const config::Copy& config) {
  return config.is_from_file() ? AcceptPlace::file : AcceptPlace::option;
}

// The job's problem. Nothing if it is accepted.
inline std::optional<Finding> problem_of(const Objection& objection, const config::Copy& config) {
  if (is_accepted(config.accepted, *objection.type, objection.subject)) return std::nullopt;
  Finding problem{objection.type, Severity::problem, {objection.subject}, objection.message, objection.remedy};
  if (*objection.offer != '\0')
    problem.remedy =
        with_offer(problem.remedy, objection.offer, accept_text(*problem.type, problem.subjects, accept_place(config)));
  return problem;
}

}  // namespace proxy::admission
