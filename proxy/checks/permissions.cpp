#include "proxy/checks/permissions.hpp"

#include <fmt/ranges.h>

#include <array>

#include "proxy/base/shell.hpp"

namespace proxy::preflight {
namespace {

using kafka::Permission;

std::string_view name_of(Permission permission) {
  constexpr std::array names{"Read",     "Write",         "Create",          "Delete",      "Alter",
                             "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs"};
  return names.at(static_cast<std::size_t>(permission) - static_cast<std::size_t>(Permission::read));
}

}  // namespace

Async<kafka::Permissions> permissions_to_own(kafka::Client& client, MissingAcls& acls, std::string topic) {
  auto permissions = co_await client.topic_permissions(topic);
  if (!permissions.lacks(Permission::create)) co_return permissions;
  if (!permissions.exists) {
    if (co_await acls.is_denied(client.create_topic(topic, {1}, {}, kafka::AdminMode::validate_only)))
      co_return permissions;
  }
  permissions.allowed.insert(Permission::create);
  co_return permissions;
}

bool MissingAcls::require(Need need, const std::string& resource, const kafka::Permissions& permissions) {
  is_incomplete_ = is_incomplete_ || !permissions.is_known();
  std::erase_if(need.operations, [&](Permission operation) { return !permissions.lacks(operation); });
  if (!need.operations.empty()) add(need, resource);
  return need.operations.empty();
}

// Any other error means that the request is allowed, because brokers authorize first.
void MissingAcls::note_if_inconclusive(const kafka::Error& error) {
  if (error.code() == kafka::Code::unsupported_api || error.code() == kafka::Code::unsupported_version ||
      error.code() == kafka::Code::unknown_server_error || error.code() == kafka::Code::request_timed_out)
    inconclusive_.insert(error.what());
}

void MissingAcls::report(const kafka::Client& client, Report& report) const {
  for (const auto& [need, resources] : missing_) {
    std::vector<std::string_view> names(need.operations.size());
    std::ranges::transform(need.operations, names.begin(), name_of);
    const kafka::Grant grant{names, {resources.begin(), resources.end()}};
    report.add(found::missing_acl, need.severity, {},
               fmt::format("not authorized at the {}: {}, needed {}", client.cluster().role(), fmt::join(names, ", "),
                           need.purpose),
               client.cluster().grant_advice(grant));
  }
  for (const auto& reason : inconclusive_)
    report.add(found::unchecked, Severity::warning, {}, "an ACL was not checked: " + reason);
  if (is_incomplete_)
    report.add(
        found::unchecked, Severity::warning, {},
        "the " + client.cluster().role() + " does not report authorized operations, so not all ACLs were checked");
}

std::string topic_resource(const std::string& topic) {
  return (topic.starts_with('-') ? "--topic=" : "--topic ") + shell_word(topic);
}

std::string group_resource(const std::string& group) {
  return (group.starts_with('-') ? "--group=" : "--group ") + shell_word(group);
}

}  // namespace proxy::preflight
