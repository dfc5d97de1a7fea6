#include "proxy/jobs/switching/preflight/options.hpp"

#include <algorithm>
#include <array>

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

}  // namespace

AcceptableTypes acceptable_types() {
  return overridable;
}

Findings with_accepted(const Findings& findings, const AcceptedCodes& accepted) {
  return proxy::with_accepted(findings, overridable, accepted);
}

Findings with_overrides(const Findings& findings, const AcceptedCodes& accepted) {
  return proxy::with_overrides(findings, overridable, accepted);
}

}  // namespace proxy::switching
