#include "proxy/jobs/mirror/access/translation.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"

namespace proxy {
namespace {

using Operation = Acl::Operation;
using Resource = Acl::Resource;
using Principals = std::set<std::string>;

constexpr std::size_t acls_max = 200'000;  // every broker keeps all ACLs in memory
constexpr std::array reading{Operation::read, Operation::describe, Operation::describe_configs};
constexpr std::array changing{Operation::write, Operation::remove, Operation::alter, Operation::alter_configs};
constexpr std::array reading_or_changing{Operation::read, Operation::write, Operation::remove, Operation::alter,
                                         Operation::alter_configs};

Acl literal(Resource resource, const std::string& name) {
  return {resource, Acl::Pattern::literal, name};
}

Acl with(Acl acl, Operation operation) {
  acl.operation = operation;
  return acl;
}

Acl with(Acl acl, const std::string& principal) {
  acl.principal = principal;
  return acl;
}

Acl narrowed_to(Acl acl, const std::string& name) {
  acl.pattern = Acl::Pattern::literal;
  acl.name = name;
  return acl;
}

Acl denial_of(Acl grant, const std::string& topic) {
  grant.permission = Acl::Permission::deny;
  return narrowed_to(std::move(grant), topic);
}

bool denies_reading(const Acl& deny) {
  return deny.operation == Operation::all || std::ranges::contains(reading, deny.operation);
}

// What a topic's ACLs on groups, transactional ids and the cluster depend on.
struct Clients {
  Principals all, writers, mirrors;
  std::vector<std::string> groups;

  auto operator<=>(const Clients&) const = default;
};

class Translator {
 public:
  Translator(const TranslationInput& input, Ledger& ledger) : input_(input), ledger_(ledger) {
    // Whoever syncs ACLs may alter the cluster. Going by that, all instances and commands protect the same principals,
    // even those that do not know their own. Without any, the mirror is a super user, whom no DENY affects.
    for (const auto* acl : acls_on(input.foreign, literal(Resource::cluster, "kafka-cluster")))
      if (acl->allows() && implies(acl->operation, Operation::alter)) administrators_.insert(acl->principal);
    const bool is_open = administrators_.erase(std::string(any_principal)) > 0;
    if (is_open || (administrators_.empty() && input.may_allow_everyone)) administrators_.insert(input.own_principal);
  }

  // Call it for all topics before add(). A former source keeps its own ACLs, whatever the promoted cluster revokes.
  void find_revoked(const std::string& name, const OwnedTopic& topic) {
    if (!topic.was_source) return;
    for (const auto* acl : acls_on(input_.foreign, literal(Resource::topic, name)))
      for (const auto operation : reading_or_changing) {
        const auto grant = with(*acl, operation);
        if (acl->allows() && implies(acl->operation, operation) && may_be_released(grant, name) &&
            !is_granted_at_source(grant, topic))
          revoked_.insert(grant);
      }
  }

  void add(const std::string& name, const OwnedTopic& topic) {
    Acls acls;
    Clients clients{{}, {}, {}, topic.groups};
    for (const auto* acl : acls_on(input_.source, literal(Resource::topic, topic.source_name))) {
      acls.insert(narrowed_to(*acl, name));  // a pattern would also match topics that the mirror does not own
      if (acl->allows()) clients.all.insert(acl->principal);
      if (acl->allows() && implies(acl->operation, Operation::write)) clients.writers.insert(acl->principal);
    }
    count(acls);
    const bool stays_closed = acls.empty() && input_.may_allow_everyone && has_had_acls(name, topic);
    if (!acls.empty() || stays_closed) clients.mirrors = principals_to_admit(name);
    for (const auto& principal : clients.mirrors)
      remarks.insert(log::printable(
          fmt::format("the destination may have allow.everyone.if.no.acl.found, so {} gets ACLs of its own. Other "
                      "clients lose access to topics, groups and transactional ids that get their first ACL",
                      principal)));
    auto& key = digests_[clients];
    if (key.empty()) {
      auto shared = stage(acls_of(clients), clients.mirrors);
      key = digest(shared);
      ledger_.clients[key] = std::move(shared);
    }
    auto& entry =
        ledger_.topics[name] = {input_.source_cluster_id, topic.id, stage(acls, clients.mirrors), key, clients.mirrors};
    if (stays_closed) keep_closed(name, entry);
    if (topic.was_source) suspend_writers(name, entry);
    deny_revoked(name, topic, entry);
  }

  std::set<std::string> remarks;

 private:
  void count(const Acls& acls) {
    count_ += acls.size();
    if (count_ > acls_max)
      throw BlockedError(
          fmt::format("the source's ACLs expand to more than {} on single topics: create prefixed ACLs at the "
                      "destination yourself, and turn `acls` off",
                      acls_max));
  }

  bool has_had_acls(const std::string& name, const OwnedTopic& topic) const {
    const auto stored = ledger_.topics.find(name);
    return stored != ledger_.topics.end() && stored->second.topic_id == topic.id && !stored->second.acls.copy.empty();
  }

  // Under allow.everyone.if.no.acl.found, revoking a copy's last ACL would let everybody read it.
  void keep_closed(const std::string& name, TopicAccess& entry) {
    for (const auto& principal : entry.mirror_principals) {
      admit(principal, {literal(Resource::topic, name)}, entry.acls);
      remarks.insert(log::printable(
          fmt::format("topic {} has lost its last ACL at the source, and {} keeps its own so that the copy is not open "
                      "to all. Give its clients ACLs at the source",
                      name, principal)));
    }
  }

  // Under allow.everyone.if.no.acl.found, a topic's first ACL would lock the mirror out.
  Principals principals_to_admit(const std::string& name) const {
    if (!acls_on(input_.foreign, literal(Resource::topic, name)).empty()) return {};
    const auto stored = ledger_.topics.find(name);
    auto principals = stored == ledger_.topics.end() ? Principals() : stored->second.mirror_principals;
    if (!input_.may_allow_everyone) return principals;
    if (!input_.own_principal.starts_with("User:"))
      throw BlockedError(fmt::format(
          "the first ACL on topic {} could lock the mirror out, because the destination may have "
          "allow.everyone.if.no.acl.found: grant the mirror's principal its operations on the topics and groups there",
          name));
    principals.insert(input_.own_principal);
    return principals;
  }

  // Future group and transactional ids are unknown, so these ACLs keep their patterns. They are limited to the
  // topic's principals instead.
  Acls acls_of(const Clients& clients) const {
    Acls acls;
    for (auto next = input_.source.lower_bound(literal(Resource::group, ""));
         next != input_.source.end() && next->resource <= Resource::transactional_id; ++next) {
      auto acl = *next;
      if (acl.resource == Resource::cluster) {
        if (!implies(acl.operation, Operation::idempotent_write)) continue;
        acl.operation = Operation::idempotent_write;
      }
      if (acl.resource == Resource::group && acl.pattern == Acl::Pattern::literal && acl.name != "*" &&
          !clients.groups.empty()) {
        const bool is_selected = matches(clients.groups, acl.name);
        if (is_selected) acls.insert(acl);
        if (is_selected || acl.allows()) continue;
      }
      const auto& principals = acl.resource == Resource::group ? clients.all : clients.writers;
      if (principals.contains(acl.principal) || principals.contains(std::string(any_principal)))
        acls.insert(acl);
      else if (acl.principal == any_principal)
        for (const auto& principal : principals) acls.insert(with(acl, principal));
    }
    add_group_denials(acls, clients.groups);
    return acls;
  }

  // A selected group has the ALLOWs of all principals, so it needs all DENYs too.
  void add_group_denials(Acls& acls, const std::vector<std::string>& groups) const {
    Acls denials;
    for (const auto& acl : acls) {
      if (acl.resource != Resource::group || acl.pattern != Acl::Pattern::literal || acl.name == "*" ||
          !matches(groups, acl.name))
        continue;
      for (const auto* wider : acls_on(input_.source, acl))
        if (!wider->allows()) denials.insert(narrowed_to(*wider, acl.name));
    }
    std::erase_if(denials, [&](const Acl& denial) { return is_covered(denial, acls); });
    acls.merge(denials);
  }

  bool may_apply_to_mirror(const Acl& acl, const Principals& mirrors) const {
    if (acl.principal == any_principal) return !administrators_.empty() || !mirrors.empty();
    return administrators_.contains(acl.principal) || mirrors.contains(acl.principal);
  }

  // A DENY for one host is not deferred: the address that brokers see of the mirror is unknown, and rarely that one.
  bool locks_out(const Acl& acl, const Principals& mirrors) const {
    return !acl.allows() && acl.host == "*" && may_apply_to_mirror(acl, mirrors) &&
           (acl.resource == Resource::topic || denies_reading(acl));
  }

  StagedAcls stage(const Acls& acls, const Principals& mirrors) {
    StagedAcls staged{{}, acls};
    std::vector<Acl> deferred;
    for (const auto& acl : acls) {
      if (acl.resource > Resource::group) continue;  // only producers need these
      if (locks_out(acl, mirrors)) {
        remarks.insert(describe(acl) +
                       " could lock the mirror out, so it and the ALLOWs that it limits are created at promotion");
        if (denies_reading(acl)) deferred.push_back(acl);
      } else if (!acl.allows() || acl.operation == Operation::read) {
        staged.copy.insert(acl);
      } else {
        for (const auto operation : reading)
          if (implies(acl.operation, operation)) staged.copy.insert(with(acl, operation));
      }
    }
    for (const auto& deny : deferred)
      std::erase_if(staged.copy, [&](const Acl& acl) {
        return acl.allows() && resources_overlap(acl, deny) &&
               (acl.principal == deny.principal || acl.principal == any_principal || deny.principal == any_principal);
      });
    for (const auto& principal : mirrors) admit(principal, acls, staged);
    return staged;
  }

  void admit(const std::string& principal, const Acls& acls, StagedAcls& staged) const {
    for (const auto& acl : acls) {
      if (acl.resource > Resource::group || !acls_on(input_.foreign, acl).empty()) continue;
      const Acl own{acl.resource, acl.pattern, acl.name,
                    principal,    "*",         acl.resource == Resource::topic ? Operation::all : Operation::read};
      staged.copy.insert(own);
      staged.promoted.insert(own);
    }
  }

  // A former source still has its applications' ACLs. They are an operator's and may be patterns, so they stay, and
  // DENYs suspend them until the next promotion.
  void suspend_writers(const std::string& name, TopicAccess& entry) {
    for (const auto* acl : acls_on(input_.foreign, literal(Resource::topic, name))) {
      if (acl->allows() && !administrators_.contains(acl->principal) &&
          !is_covered(narrowed_to(*acl, name), entry.acls.promoted))
        remarks.insert(fmt::format(
            "{} at the destination grants more on {} than the source does: if it was revoked, delete it there too",
            describe(*acl), log::printable(name)));
      for (const auto operation : changing) {
        if (!acl->allows() || !implies(acl->operation, operation)) continue;
        const auto deny = denial_of(with(*acl, operation), name);
        if (!may_apply_to_mirror(deny, entry.mirror_principals))
          entry.acls.copy.insert(deny);
        else if (acl->principal != input_.own_principal)
          remarks.insert(describe(*acl) +
                         " at the destination still permits changes to copies: a DENY could lock the mirror out");
      }
    }
  }

  bool may_be_released(const Acl& grant, const std::string& name) const {
    if (!input_.released) return true;
    const auto released = input_.released->find(name);
    return released != input_.released->end() && is_covered(narrowed_to(grant, name), released->second);
  }

  // Whether a DENY in place of this ALLOW would take away anything that the source grants on the topic.
  bool is_granted_at_source(const Acl& grant, const OwnedTopic& topic) const {
    const auto deny = denial_of(grant, topic.source_name);
    return std::ranges::any_of(acls_on(input_.source, deny), [&](const Acl* acl) { return limits(deny, *acl); });
  }

  // These DENYs outlast the next promotion. A revoked pattern can also match the copy of a topic that is new.
  void deny_revoked(const std::string& name, const OwnedTopic& topic, TopicAccess& entry) {
    for (const auto* grant : acls_on(revoked_, literal(Resource::topic, name))) {
      const auto deny = denial_of(*grant, name);
      if (is_granted_at_source(*grant, topic) || may_apply_to_mirror(deny, entry.mirror_principals)) continue;
      if (!input_.released)
        throw BlockedError(fmt::format(
            "the source lacks {}, and only its topic {} says whether that was revoked. Grant Read on that topic",
            describe(*grant), ledger_topic_name));
      entry.acls.copy.insert(deny);
      entry.acls.promoted.insert(deny);
      remarks.insert(describe(deny) +
                     " stays at the destination after a promotion, because that access was revoked at the source");
    }
  }

  const TranslationInput& input_;
  Ledger& ledger_;
  Principals administrators_;
  Acls revoked_;  // the destination's own ALLOWs, each for one operation
  std::map<Clients, std::string> digests_;
  std::size_t count_ = 0;
};

}  // namespace

std::set<std::string> names_of(const OwnedTopics& topics) {
  std::set<std::string> names;
  for (const auto& entry : topics) names.insert(entry.first);
  return names;
}

std::set<std::string> translate_acls(const TranslationInput& input, Ledger& ledger) {
  if (input.source.empty() && !ledger.acls_of(names_of(input.topics)).promoted.empty())
    throw BlockedError(
        "the source lists no ACLs at all, so none are revoked. If that is intended, create any ACL at the source");
  Translator translator(input, ledger);
  for (const auto& [name, topic] : input.topics) translator.find_revoked(name, topic);
  for (const auto& [name, topic] : input.topics) translator.add(name, topic);
  return std::move(translator.remarks);
}

}  // namespace proxy
