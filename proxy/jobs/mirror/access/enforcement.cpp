#include "proxy/jobs/mirror/access/enforcement.hpp"

namespace proxy {

using Operation = Acl::Operation;

Acls withhold_allows(Acls& acls, const Acl& deny, const std::set<std::string>& exempt) {
  // A mirror's ACLs on topics are literal, so only those of one name need a look.
  const bool is_topic = deny.resource == Acl::Resource::topic;
  Acls withheld;
  for (auto next = acls.lower_bound({deny.resource, Acl::Pattern::literal, is_topic ? deny.name : ""});
       next != acls.end() && next->resource == deny.resource && (!is_topic || next->name == deny.name); ++next)
    if (limits(deny, *next) && !exempt.contains(next->principal)) withheld.insert(*next);
  for (auto acl : withheld) {
    acls.erase(acl);
    if (acl.operation != Operation::all) continue;
    for (const auto operation : {Operation::read, Operation::write, Operation::describe, Operation::describe_configs}) {
      acl.operation = operation;
      if (!limits(deny, acl)) acls.insert(acl);
    }
  }
  return withheld;
}

Enforceable enforceable(Acls acls, const AclSupport& support, const std::set<std::string>& exempt) {
  Enforceable result{std::move(acls)};
  std::map<Acl, std::string> unusable;
  for (const auto& acl : result.acls) {
    if (acl.operation == Operation::two_phase_commit && !support.features.has_two_phase_commit_acls)
      result.meaningless.insert(acl);
    else if (acl.host.contains('/') && !support.features.matches_host_ranges)
      unusable[acl] = "the destination does not match ranges of hosts";
    else if (const auto refusal = support.refused.find(acl); refusal != support.refused.end())
      unusable[acl] = "the destination refuses it with " + refusal->second;
  }
  for (const auto& acl : result.meaningless) result.acls.erase(acl);
  for (const auto& entry : unusable) result.acls.erase(entry.first);
  for (const auto& [acl, reason] : unusable) {
    if (acl.allows())
      result.withheld[acl] = reason;
    else
      for (const auto& allow : withhold_allows(result.acls, acl, exempt))
        result.withheld[allow] = "it is limited by " + describe(acl) + ", and " + reason;
  }
  return result;
}

}  // namespace proxy
