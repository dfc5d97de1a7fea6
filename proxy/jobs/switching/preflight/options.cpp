#include "proxy/jobs/switching/preflight/options.hpp"

#include <algorithm>
#include <array>

#include "proxy/base/shell.hpp"

namespace proxy::switching {
namespace {

constexpr std::array overridable{&found::acl_pattern,
                                 &found::broker_limit,
                                 &found::group_ahead,
                                 &found::incomplete_copy,
                                 &found::no_access,
                                 &found::no_route,
                                 &found::source_deleted,
                                 &found::api_version,
                                 &found::epoch_limit,
                                 &found::group_protocol,
                                 &found::lagging,
                                 &found::fewer_permissions,
                                 &found::instance_login,
                                 &found::instance_untested,
                                 &found::names_differ,
                                 &found::users_differ,
                                 &found::login_refused,
                                 &found::login_untested,
                                 &found::member_bypass,
                                 &found::not_permitted,
                                 &found::unacknowledged,
                                 &found::unfilled_gap,
                                 &found::unknown_bounds,
                                 &found::open_transaction,
                                 &found::producer_bypass,
                                 &found::replica_problem,
                                 &found::report_incomplete,
                                 &found::sasl_differs,
                                 &found::scram_users,
                                 &found::share_group,
                                 &found::subscription_unknown,
                                 &found::table_limit,
                                 &found::transaction_timeout,
                                 &found::transaction_used,
                                 &found::transaction_version,
                                 &found::transactions_unlisted,
                                 &found::uncommitted,
                                 &found::under_replicated,
                                 &found::weak_topic};

bool is_uncommitted(const Finding& finding) {
  return finding.severity == Severity::problem && finding.is(found::uncommitted);
}

// The subject is "GROUP in PARTITION", and a topic's name has no space.
std::string group_override(const std::string& subject) {
  return std::string(uncommitted_group_prefix) + subject.substr(0, subject.rfind(" in "));
}

std::string group_overrides_text(const Finding& finding) {
  constexpr std::size_t groups_max = 10;
  std::set<std::string> overrides;
  for (const auto& subject : finding.subjects)
    if (overrides.size() < groups_max) overrides.insert(group_override(subject));
  std::string text;
  for (const auto& one : overrides) text += "--accept " + shell_word(one) + " ";
  return text + "accepts this only for the named groups";
}

}  // namespace

Finding::Subjects unaccepted_positions(Finding::Subjects at_risk, const AcceptedCodes& accepted) {
  std::erase_if(at_risk, [&](const std::string& subject) {
    return accepted.contains(found::uncommitted.code) || accepted.contains(group_override(subject));
  });
  return at_risk;
}

AcceptableTypes acceptable_types() {
  return overridable;
}

Findings with_accepted(const Findings& findings, const AcceptedCodes& accepted) {
  Findings result;
  for (auto finding : findings.all()) {
    if (is_uncommitted(finding)) {
      auto of_accepted_groups = as_accepted(finding);
      finding.subjects = unaccepted_positions(finding.subjects, accepted);
      for (const auto& subject : finding.subjects) of_accepted_groups.subjects.erase(subject);
      if (!of_accepted_groups.subjects.empty()) result.add(std::move(of_accepted_groups));
      if (finding.subjects.empty()) continue;
    }
    result.add(std::move(finding));
  }
  return proxy::with_accepted(result, overridable, accepted);
}

Findings with_overrides(const Findings& findings, const AcceptedCodes& accepted) {
  auto all = with_accepted(findings, accepted).all();
  for (auto& finding : all)
    if (is_uncommitted(finding)) finding.remedy += (finding.remedy.empty() ? "" : ". ") + group_overrides_text(finding);
  return proxy::with_overrides(Findings(std::move(all)), overridable, accepted);
}

}  // namespace proxy::switching
