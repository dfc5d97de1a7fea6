#include "proxy/checks/acceptance.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace proxy {
namespace {

bool is_acceptable(const Finding& finding, AcceptableTypes types) {
  return finding.severity == Severity::problem && std::ranges::contains(types, finding.type);
}

std::string cost_after(const char* lead, const FindingType& type) {
  return *type.if_accepted == '\0' ? "" : std::string(lead) + type.if_accepted;
}

}  // namespace

AcceptedCodes codes_of(AcceptableTypes types) {
  AcceptedCodes codes;
  for (const auto* type : types) codes.insert(type->code);
  return codes;
}

Finding as_accepted(Finding problem) {
  problem.severity = Severity::warning;
  problem.is_accepted = true;
  problem.remedy = cost_after("This is accepted, so ", *problem.type);
  return problem;
}

Findings with_accepted(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted) {
  auto all = findings.all();
  for (auto& finding : all)
    if (is_acceptable(finding, types) && accepted.contains(finding.type->code)) finding = as_accepted(finding);
  return Findings(std::move(all));
}

Findings with_overrides(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted) {
  auto all = with_accepted(findings, types, accepted).all();
  for (auto& finding : all)
    if (is_acceptable(finding, types))
      finding.remedy += fmt::format("{}--accept {} proceeds anyway{}", finding.remedy.empty() ? "" : ". ",
                                    finding.type->code, cost_after(", and ", *finding.type));
  return Findings(std::move(all));
}

}  // namespace proxy
