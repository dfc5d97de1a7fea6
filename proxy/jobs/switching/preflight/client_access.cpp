#include "proxy/jobs/switching/preflight/client_access.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/jobs/copy/admission/acl_matching.hpp"
#include "proxy/jobs/switching/journal/finding_types.hpp"

namespace proxy::switching {
namespace {

bool has_name(const std::string& user) {
  return user != ClientUse::no_login && user != ClientUse::unknown_user;
}

bool is_for(const Acl& acl, const std::string& user) {
  return acl.principal == any_principal || (has_name(user) && acl.principal == "User:" + user);
}

std::vector<const Acl*> acls_for(const Acls& acls, const NeededAccess& need) {
  auto matching = acls_on(acls, {need.resource, Acl::Pattern::literal, need.name});
  std::erase_if(matching, [&](const Acl* acl) { return !implies(acl->operation, need.operation); });
  return matching;
}

// Nothing: no ACL decides. The address that brokers see of an instance is unknown, so an ALLOW counts for any host.
std::optional<Access> decision_of(const std::optional<Authorizer>& authorizer, const NeededAccess& need) {
  std::optional<Access> decision;
  if (!authorizer || !authorizer->acls) return decision;
  for (const auto* acl : acls_for(*authorizer->acls, need)) {
    if (!is_for(*acl, need.user)) continue;
    if (!acl->allows() && acl->host == "*") return Access::denied;
    if (acl->allows()) decision = Access::allowed;
  }
  return decision;
}

// Whether a DENY may be one with which mirrorpid suspends a writer's access after `reverse` has made the topic a copy.
// The next promotion deletes those, so they will not stop the clients after the switch.
bool may_be_suspension(const Acl& acl) {
  return acl.resource == Acl::Resource::topic && acl.pattern == Acl::Pattern::literal && acl.name != "*" &&
         acl.operation == Acl::Operation::write;
}

bool stays_denied(const Authorizer& target, const NeededAccess& need) {
  return target.acls && std::ranges::any_of(acls_for(*target.acls, need), [&](const Acl* acl) {
           return !acl->allows() && acl->host == "*" && is_for(*acl, need.user) && !may_be_suspension(*acl);
         });
}

// For a user without a name: whoever the source's ACLs allow is allowed at the target too.
bool are_grants_kept(const AccessFacts& facts, const NeededAccess& need) {
  if (!facts.source || !facts.source->acls) return false;
  auto granting = acls_for(*facts.source->acls, need);
  std::erase_if(granting, [](const Acl* acl) { return !acl->allows(); });
  const auto is_kept = [&](const Acl* acl) {
    const Acl exact{need.resource, Acl::Pattern::literal, need.name, acl->principal, acl->host, need.operation};
    return facts.moves_acls || (facts.target->acls && is_covered(exact, *facts.target->acls));
  };
  return !granting.empty() && std::ranges::all_of(granting, is_kept);
}

std::string name_of_user(const std::string& user) {
  if (has_name(user)) return user;
  return user == ClientUse::no_login ? "without a login" : "of a token or ticket";
}

std::string describe_need(const NeededAccess& need) {
  return fmt::format("{} on {} {}", need.operation == kafka::Permission::read ? "Read" : "Write",
                     need.resource == Acl::Resource::topic   ? "topic"
                     : need.resource == Acl::Resource::group ? "group"
                                                             : "transactional id",
                     need.name);
}

// Whether the ACL lets applications create topics, or use topics that do not exist yet. The mirror copies topic ACLs
// only as literal ACLs on its copies, so the operator has to create such an ACL at the target.
bool is_about_new_topics(const Acl& acl) {
  const bool creates = implies(acl.operation, Acl::Operation::create);
  if (acl.resource == Acl::Resource::cluster) return acl.operation == Acl::Operation::create;
  const bool is_pattern = acl.pattern == Acl::Pattern::prefixed || acl.name == "*";
  return acl.resource == Acl::Resource::topic && is_pattern && (creates || acl.operation <= Acl::Operation::write);
}

void judge_patterns(const AccessFacts& facts, cutover::Report& report) {
  if (!facts.source || !facts.source->acls || !facts.target->acls) return;
  std::set<std::string> users, missing;
  for (const auto& need : facts.needs) users.insert(need.user);
  for (const auto& acl : *facts.source->acls) {
    const auto may_be_for = [&](const std::string& user) { return !has_name(user) || is_for(acl, user); };
    if (acl.allows() && is_about_new_topics(acl) && std::ranges::any_of(users, may_be_for) &&
        !is_covered(acl, *facts.target->acls))
      missing.insert(describe(acl));
  }
  for (const auto& [user, names] : facts.users.principals)
    for (auto acl : *facts.source->acls) {
      if (acl.principal != names.source || names.target.empty()) continue;
      acl.principal = names.target;
      if (acl.allows() && is_about_new_topics(acl) && !is_covered(acl, *facts.target->acls))
        missing.insert(describe(acl));
    }
  if (!missing.empty())
    report.refuse(found::acl_pattern, missing,
                  "is missing at the destination, so its applications could not create or use new topics",
                  "Create it there");
}

}  // namespace

Access judge_need(const AccessFacts& facts, const NeededAccess& need) {
  if (!facts.target) return Access::allowed;
  const auto tested = facts.tested.find(need);
  if (tested != facts.tested.end() && tested->second) return Access::allowed;
  const auto before = decision_of(facts.source, need);
  if (before == Access::denied) return Access::allowed;  // who is refused now loses nothing
  if (stays_denied(*facts.target, need)) return Access::denied;
  if (before && facts.moves_acls) return Access::allowed;  // a standby withholds the ACLs of writers until the switch
  if (!has_name(need.user) && are_grants_kept(facts, need)) return Access::allowed;
  if (tested != facts.tested.end()) return Access::denied;
  if (const auto decision = decision_of(facts.target, need)) return *decision;
  if (!facts.target->acls) return Access::unknown;

  // Brokers tell neither their super users nor whether everyone is allowed.
  const auto& acls = *facts.target->acls;
  const bool may_be_open =
      facts.target->may_allow_everyone && acls_on(acls, {need.resource, Acl::Pattern::literal, need.name}).empty();
  const bool may_be_super_user = facts.source && !before;
  const bool may_be_named = !has_name(need.user) && std::ranges::any_of(acls_for(acls, need), &Acl::allows);
  return may_be_open || may_be_super_user || may_be_named ? Access::unknown : Access::denied;
}

void judge_access(const AccessFacts& facts, Severity doubt, cutover::Report& report) {
  if (!facts.target) return;
  std::map<std::string, std::set<std::string>> denied, unknown;  // by user
  for (const auto& need : facts.needs)
    if (const auto access = judge_need(facts, need); access != Access::allowed)
      (access == Access::denied ? denied : unknown)[name_of_user(need.user)].insert(describe_need(need));
  for (const auto& [user, needs] : denied)
    report.refuse(
        found::no_access, {user}, "the destination does not allow it " + list_of(needs),
        facts.source && !facts.moves_acls ? "Create its ACLs there, or set `switch.acls`" : "Create its ACLs there");
  for (const auto& [user, needs] : unknown)
    report.findings.add(found::login_untested, doubt, {user},
                        "no ACL shows that the destination allows it " + list_of(needs),
                        "Create its ACLs there, or give the switch its --client-config");
  judge_patterns(facts, report);
}

}  // namespace proxy::switching
