#pragma once
#include <string>
#include <utility>

#include "proxy/base/async.hpp"
#include "proxy/checks/finding.hpp"
#include "proxy/kafka/client/error.hpp"

namespace proxy::preflight {

// What the preflight finds, beyond the assessment.
namespace found {
inline constexpr FindingType unchecked{"unchecked"};
inline constexpr FindingType unreachable{"unreachable", "{}: ", "; "};
inline constexpr FindingType cannot_forward{"cannot_forward"};
inline constexpr FindingType no_port{"no_port", "source {}: ", ": "};
inline constexpr FindingType no_coordinator{"no_coordinator"};
inline constexpr FindingType old_format{"old_format"};
inline constexpr FindingType journal_damaged{"journal_damaged"};
inline constexpr FindingType wrong_cluster{"wrong_cluster"};
inline constexpr FindingType cluster_id_missing{"cluster_id_missing"};
inline constexpr FindingType no_topic_ids{"no_topic_ids"};
inline constexpr FindingType same_cluster{"same_cluster"};
inline constexpr FindingType foreign_group{"foreign_group"};
inline constexpr FindingType unmatched{"unmatched"};
inline constexpr FindingType reserved{"missing"};
inline constexpr FindingType unavailable{"unavailable"};
inline constexpr FindingType missing_acl{"not_permitted", "{}: ", ": "};
inline constexpr FindingType missing_api{"missing_api"};
inline constexpr FindingType own_topic_refused{"own_topic_refused"};
inline constexpr FindingType group_unchecked{"unchecked", "group {}: "};
inline constexpr FindingType no_groups{"no_groups"};
inline constexpr FindingType no_authorizer{"acls", "{}: ", ": "};
inline constexpr FindingType estimate{"estimate"};
inline constexpr FindingType markers{"markers"};
inline constexpr FindingType falling_behind{"falling_behind"};
inline constexpr FindingType unfillable{"unfillable"};
}  // namespace found

struct Report {
  Findings findings;
  bool names_admin_file = false;  // in the commands that grant a missing ACL, as a placeholder

  void add(const FindingType& type, Severity severity, Finding::Subjects subjects, std::string message,
           std::string remedy = {}) {
    findings.add(type, severity, std::move(subjects), std::move(message), std::move(remedy));
  }
  // `text` quotes the error.
  void add_error(const std::exception& error, Severity severity, std::string text) {
    const auto* refusal = dynamic_cast<const kafka::Error*>(&error);
    const bool is_denied = refusal != nullptr && refusal->is_authorization_failure();
    add(is_denied ? found::missing_acl : found::unchecked, severity, {}, std::move(text));
  }
  bool has(Severity severity) const { return findings.has(severity); }
};

std::string text_of(const Report& report);
void log_findings(const Report& report);

template <typename T>
Async<> report_failure(Async<T> check, Report& report) {
  try {
    co_await check;
  } catch (const std::runtime_error& error) {
    report.add_error(error, Severity::failure, error.what());
  }
}

}  // namespace proxy::preflight
