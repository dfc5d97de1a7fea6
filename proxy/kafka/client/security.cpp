// The client's calls about permissions, ACLs, client quotas and SCRAM users.
#include "proxy/kafka/client/client.hpp"

namespace proxy::kafka {

Async<Permissions> Client::topic_permissions(std::string topic) {
  try {
    co_return co_await cluster_.request<Permissions>(metadata().controller, {"Metadata", "Describe", topic},
                                                     [&](Broker& to) { return to.permissions(topic); });
  } catch (const Error& error) {
    if (error.code() != Code::unsupported_api) throw;
    co_return Permissions();
  }
}

Async<> Client::probe_group(const std::string& group, Permission permission) {
  const bool reads = permission == Permission::read;
  return cluster_.request<void>(metadata().controller,
                                {reads ? "Heartbeat" : "DescribeGroups", reads ? "Read" : "Describe", group},
                                [&](Broker& to) { return to.probe_group(group, permission); });
}

Async<std::optional<Acls>> Client::describe_acls(std::int32_t node) {
  return cluster_.request<std::optional<Acls>>(node, {"DescribeAcls"}, [](Broker& to) { return to.describe_acls(); });
}

Async<RefusedAcls> Client::create_acls(std::vector<Acl> acls, SendGuard guard) {
  return cluster_.request<RefusedAcls>(metadata().controller, {"CreateAcls", "Alter"},
                                       [&](Broker& to) { return to.create_acls(acls, guard); });
}

Async<> Client::delete_acls(std::vector<Acl> acls, SendGuard guard) {
  return cluster_.request<void>(metadata().controller, {"DeleteAcls", "Alter"},
                                [&](Broker& to) { return to.delete_acls(acls, guard); });
}

Async<bool> Client::may_allow_everyone() {
  const auto node = metadata().controller;
  try {
    co_return co_await cluster_.request<bool>(node, {"DescribeConfigs", "DescribeConfigs"},
                                              [node](Broker& to) { return to.may_allow_everyone(node); });
  } catch (const Error& error) {
    if (error.is_retriable()) throw;
    co_return true;
  }
}

Async<Quotas> Client::describe_quotas(std::int32_t node) {
  return cluster_.request<Quotas>(node, {"DescribeClientQuotas", "DescribeConfigs"},
                                  [](Broker& to) { return to.describe_quotas(); });
}

Async<> Client::alter_quotas(QuotaChanges changes, SendGuard guard) {
  return cluster_.request<void>(metadata().controller, {"AlterClientQuotas", "AlterConfigs"},
                                [&](Broker& to) { return to.alter_quotas(changes, guard); });
}

Async<ScramUsers> Client::describe_scram_users() {
  return cluster_.request<ScramUsers>(metadata().controller, {"DescribeUserScramCredentials"},
                                      [](Broker& to) { return to.describe_scram_users(); });
}

}  // namespace proxy::kafka
