#include "proxy/jobs/copy/admission/acl_matching.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "proxy/base/log.hpp"

namespace proxy {
namespace {

bool is_wildcard(const Acl& acl) {
  return acl.pattern == Acl::Pattern::literal && acl.name == "*";
}

bool matches_name(const Acl& acl, const std::string& name) {
  return is_wildcard(acl) || (acl.pattern == Acl::Pattern::prefixed ? name.starts_with(acl.name) : name == acl.name);
}

// The protocol's first two values are "unknown" and "any".
template <typename Enum>
std::string name_of(Enum value, std::span<const char* const> names) {
  const auto index = static_cast<std::size_t>(value) - 2;
  return index < names.size() ? names[index] : std::to_string(static_cast<int>(value));
}

}  // namespace

std::vector<const Acl*> acls_on(const Acls& acls, const Acl& target) {
  std::vector<const Acl*> found;
  const auto add = [&](Acl::Pattern pattern, const std::string& name) {
    for (auto next = acls.lower_bound({target.resource, pattern, name});
         next != acls.end() && next->resource == target.resource && next->pattern == pattern && next->name == name;
         ++next)
      found.push_back(&*next);
  };
  add(Acl::Pattern::literal, "*");
  if (is_wildcard(target)) return found;
  if (target.pattern == Acl::Pattern::literal) add(Acl::Pattern::literal, target.name);
  for (auto prefix = target.name; !prefix.empty(); prefix.pop_back()) add(Acl::Pattern::prefixed, prefix);
  return found;
}

bool resources_overlap(const Acl& one, const Acl& other) {
  return one.resource == other.resource && (matches_name(one, other.name) || matches_name(other, one.name));
}

bool implies(Acl::Operation granted, Acl::Operation operation) {
  using Operation = Acl::Operation;
  if (granted == operation || granted == Operation::all) return true;
  if (operation == Operation::describe_configs) return granted == Operation::alter_configs;
  return operation == Operation::describe && (granted == Operation::read || granted == Operation::write ||
                                              granted == Operation::remove || granted == Operation::alter);
}

bool is_covered(const Acl& acl, const Acls& acls) {
  return acls.contains(acl) || std::ranges::any_of(acls_on(acls, acl), [&](const Acl* wider) {
           const bool has_operation =
               acl.allows() ? implies(wider->operation, acl.operation)
                            : wider->operation == acl.operation || wider->operation == Acl::Operation::all;
           return has_operation && wider->permission == acl.permission &&
                  (wider->principal == acl.principal || wider->principal == any_principal) &&
                  (wider->host == acl.host || wider->host == "*");
         });
}

bool limits(const Acl& deny, const Acl& allow) {
  return allow.allows() && (deny.operation == Acl::Operation::all || implies(allow.operation, deny.operation)) &&
         (allow.principal == deny.principal || allow.principal == any_principal || deny.principal == any_principal) &&
         resources_overlap(allow, deny);
}

std::string describe(const Acl& acl) {
  static constexpr std::array resources{"topic", "group", "cluster", "transactional id"};
  static constexpr std::array operations{"All",
                                         "Read",
                                         "Write",
                                         "Create",
                                         "Delete",
                                         "Alter",
                                         "Describe",
                                         "ClusterAction",
                                         "DescribeConfigs",
                                         "AlterConfigs",
                                         "IdempotentWrite",
                                         "CreateTokens",
                                         "DescribeTokens",
                                         "TwoPhaseCommit"};
  return log::printable(fmt::format("{} {} {} on {} {}{}{}", acl.allows() ? "ALLOW" : "DENY", acl.principal,
                                    name_of(acl.operation, operations), name_of(acl.resource, resources),
                                    acl.pattern == Acl::Pattern::prefixed ? "prefix " : "", acl.name,
                                    acl.host == "*" ? "" : " from " + acl.host));
}

}  // namespace proxy
