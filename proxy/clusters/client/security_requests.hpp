#pragma once
#include "proxy/clusters/client/client.hpp"

// ACLs, client quotas and SCRAM users. Each function makes one attempt, and throws Error if it fails.
namespace proxy::kafka {

// The enumerators have the protocol's values. Brokers may send others.
struct Acl {
  enum class Resource : std::int8_t { topic = 2, group, cluster, transactional_id };
  enum class Pattern : std::int8_t { literal = 3, prefixed };
  enum class Operation : std::int8_t {
    all = 2,
    read,
    write,
    create,
    remove,
    alter,
    describe,
    cluster_action,
    describe_configs,
    alter_configs,
    idempotent_write,
  };
  enum class Permission : std::int8_t { deny = 2, allow };

  Resource resource;
  Pattern pattern;
  std::string name;
  std::string principal = {};
  std::string host = {};
  Operation operation = Operation::all;
  Permission permission = Permission::allow;

  bool allows() const { return permission == Permission::allow; }
  auto operator<=>(const Acl&) const = default;
};
using Acls = std::set<Acl>;

// Names by entity type, such as "user". An empty name is the type's default.
using QuotaEntity = std::map<std::string, std::string>;

struct QuotaKey {
  QuotaEntity entity;
  std::string name;  // such as "producer_byte_rate"

  auto operator<=>(const QuotaKey&) const = default;
};
using Quotas = std::map<QuotaKey, double>;
using QuotaChanges = std::map<QuotaKey, std::optional<double>>;  // no value: remove

using ScramUsers = std::set<std::pair<std::string, std::string>>;  // user and mechanism

// The client's own principal, or a description without "User:" if only the broker knows it.
std::string principal_of(Client& client);

// Nothing if the cluster has no authorizer.
Async<std::optional<Acls>> describe_acls(Client& client, std::int32_t node);
// These two send one request. If it fails, some of the ACLs may have changed.
Async<> create_acls(Client& client, std::vector<Acl> acls, SendGuard guard);
Async<> delete_acls(Client& client, std::vector<Acl> acls, SendGuard guard);
// False if allow.everyone.if.no.acl.found is known to be off. Brokers show that it is set, but withhold its value.
Async<bool> may_allow_everyone(Client& client);

Async<Quotas> describe_quotas(Client& client, std::int32_t node);  // needs Kafka 2.6
Async<> alter_quotas(Client& client, QuotaChanges changes, SendGuard guard);

Async<ScramUsers> describe_scram_users(Client& client);  // needs Kafka 2.7

}  // namespace proxy::kafka
