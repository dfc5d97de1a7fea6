#include "tests/memory/authorizer.hpp"

#include <arpa/inet.h>

#include <charconv>

namespace memory {
namespace {

using kafka::Acl;
using kafka::Permission;

struct HostRange {
  bool is_valid = false, has_client = false;
};

HostRange parse_range(const std::string& host) {
  const auto slash = host.find('/');
  const auto address = host.substr(0, slash);
  unsigned bits = 0;
  const auto [end, error] = std::from_chars(host.data() + slash + 1, host.data() + host.size(), bits);
  if (error != std::errc() || end != host.data() + host.size()) return {};
  if (in6_addr v6{}; inet_pton(AF_INET6, address.c_str(), &v6) == 1) return {bits <= 128, false};
  in_addr v4{};
  if (inet_pton(AF_INET, address.c_str(), &v4) != 1 || bits > 32) return {};
  return {true, std::uint64_t{ntohl(v4.s_addr) ^ INADDR_LOOPBACK} >> (32 - bits) == 0};
}

bool is_range(const std::string& host) {
  return host.contains('/');
}

bool matches_host(const Options& options, const std::string& host) {
  if (host == "*" || host == "127.0.0.1") return true;
  return options.features.matches_host_ranges && is_range(host) && parse_range(host).has_client;
}

bool matches_name(const Acl& acl, std::string_view name) {
  return acl.pattern == Acl::Pattern::prefixed ? name.starts_with(acl.name) : acl.name == name || acl.name == "*";
}

// Only an ALLOW implies other operations.
bool matches_operation(const Acl& acl, Permission permission) {
  if (acl.operation == Permission::all || acl.operation == permission) return true;
  if (!acl.allows()) return false;
  if (permission == Permission::describe_configs) return acl.operation == Permission::alter_configs;
  return permission == Permission::describe &&
         (acl.operation == Permission::read || acl.operation == Permission::write ||
          acl.operation == Permission::remove || acl.operation == Permission::alter);
}

}  // namespace

bool authorize(const Options& options, const kafka::Acls& acls, const std::string& principal, Resource resource,
               std::string_view name, Permission permission) {
  if (!options.has_authorizer || options.super_users.contains(principal)) return true;
  bool has_acls = false, is_allowed = false;
  for (auto acl = acls.lower_bound({resource, Acl::Pattern::literal, ""});
       acl != acls.end() && acl->resource == resource; ++acl) {
    if (!matches_name(*acl, name)) continue;
    has_acls = true;
    if (!matches_operation(*acl, permission) || (acl->principal != principal && acl->principal != "User:*") ||
        !matches_host(options, acl->host))
      continue;
    if (!acl->allows()) return false;
    is_allowed = true;
  }
  return is_allowed || (!has_acls && options.allows_everyone);
}

std::optional<kafka::Error> acl_error(const Options& options, const Acl& acl) {
  const auto invalid = [](std::string_view why) { return kafka::broker_error(kafka::Code::invalid_request, why); };
  if (!options.has_authorizer) return kafka::broker_error(kafka::Code::security_disabled);
  if (acl.operation == Permission::two_phase_commit && !options.features.has_two_phase_commit_acls)
    return invalid("the operation is unknown");
  if (acl.name.empty()) return invalid("the resource name is empty");
  if (acl.resource == Resource::cluster && acl.name != cluster_resource)
    return invalid("the cluster's resource name is kafka-cluster");
  if (!acl.principal.contains(':')) return invalid("the principal has no type");
  if (options.features.matches_host_ranges && is_range(acl.host) && !parse_range(acl.host).is_valid)
    return invalid("the host is no CIDR range");
  return std::nullopt;
}

}  // namespace memory
