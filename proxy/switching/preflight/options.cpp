#include "proxy/switching/preflight/options.hpp"

#include <algorithm>
#include <array>

namespace proxy::switching {
namespace {

constexpr std::array overridable{
    &found::api_version,           &found::epoch_limit,         &found::group_protocol,   &found::lagging,
    &found::login_refused,         &found::login_untested,      &found::member_bypass,    &found::not_permitted,
    &found::open_transaction,      &found::producer_bypass,     &found::replica_problem,  &found::report_incomplete,
    &found::sasl_differs,          &found::scram_users,         &found::share_group,      &found::subscription_unknown,
    &found::table_limit,           &found::transaction_timeout, &found::transaction_used, &found::transaction_version,
    &found::transactions_unlisted, &found::uncommitted,         &found::under_replicated, &found::weak_topic};

}  // namespace

std::set<std::string> overridable_codes() {
  std::set<std::string> codes;
  for (const auto* type : overridable) codes.insert(type->code);
  return codes;
}

Findings with_overrides(const Findings& findings, const std::set<std::string>& accepted) {
  Findings result;
  for (auto finding : findings.all()) {
    const std::string code = finding.type->code;
    if (finding.severity == Severity::problem && std::ranges::count(overridable, finding.type) > 0) {
      if (accepted.contains(code))
        finding = {finding.type, Severity::warning, finding.subjects, finding.message};
      else
        finding.remedy += (finding.remedy.empty() ? "--accept " : ". --accept ") + code + " proceeds anyway";
    }
    result.add(std::move(finding));
  }
  return result;
}

}  // namespace proxy::switching
