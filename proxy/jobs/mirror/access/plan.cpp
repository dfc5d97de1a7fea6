#include "proxy/jobs/mirror/access/plan.hpp"

#include <algorithm>

#include <fmt/ranges.h>

#include "proxy/base/log.hpp"

namespace proxy {
namespace {

// The ACLs on groups, transactional ids and the cluster that the other topics need. Any of those may be in the middle
// of its release.
Acls needed_by_others(const Ledger& ledger, const std::set<std::string>& topics) {
  std::set<const Acls*> sets;
  for (const auto& [name, topic] : ledger.topics) {
    if (topics.contains(name)) continue;
    const auto& acls = ledger.clients.at(topic.clients);
    sets.insert(&acls.promoted);
    if (!topic.is_released) sets.insert(&acls.copy);
  }
  Acls needed;
  for (const auto* acls : sets) needed.insert_range(*acls);
  return needed;
}

void drop_unused(Ledger& ledger, std::int64_t now) {
  std::set<std::string> used;
  for (const auto& entry : ledger.topics) used.insert(entry.second.clients);
  std::erase_if(ledger.clients, [&](const auto& entry) { return !used.contains(entry.first); });
  std::erase_if(ledger.claims, [&](const auto& entry) { return !entry.second.holds(now); });
}

std::set<std::string> mirror_principals(const Ledger& ledger, const std::set<std::string>& topics) {
  std::set<std::string> mirrors;
  for (const auto& [name, topic] : ledger.topics)
    if (topics.contains(name)) mirrors.insert_range(topic.mirror_principals);
  return mirrors;
}

Acls acls_at(AccessStage stage, const StagedAcls& staged, const std::set<std::string>& mirrors) {
  auto acls = stage == AccessStage::copy ? staged.copy : staged.promoted;
  if (stage != AccessStage::unfinished) return acls;
  for (const auto& acl : staged.promoted) {
    if (acl.allows() || acl.resource > Acl::Resource::group || staged.copy.contains(acl)) continue;
    acls.erase(acl);
    withhold_allows(acls, acl, mirrors);
  }
  return acls;
}

std::optional<double> value_of(const kafka::Quotas& quotas, const kafka::QuotaKey& key) {
  const auto found = quotas.find(key);
  return found == quotas.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

bool AclPlan::is_applied(const Acls& destination) const {
  const auto exists = [&](const Acl& acl) { return destination.contains(acl); };
  return std::ranges::all_of(present, exists) && std::ranges::none_of(absent, exists);
}

AclPlan plan_acls(Ledger ledger, const Acls& destination, const std::set<std::string>& topics, AccessStage stage,
                  std::int64_t now, const AclSupport& support) {
  drop_unused(ledger, now);
  const auto mirrors = mirror_principals(ledger, topics);
  const auto possible = enforceable(acls_at(stage, ledger.acls_of(topics), mirrors), support, mirrors);
  const auto& wanted = possible.acls;
  const auto foreign = ledger.foreign(destination, now);

  AclPlan plan;
  plan.stage = stage;
  for (const auto& [acl, reason] : possible.withheld)
    if (!is_covered(acl, foreign)) plan.withheld.push_back(describe(acl) + " is withheld: " + reason);
  for (const auto& acl : possible.meaningless)
    plan.meaningless.push_back(describe(acl) + " is skipped: the destination does not know the operation");
  for (const auto& acl : wanted) {
    if (is_covered(acl, foreign)) continue;
    plan.present.insert(acl);
    const auto claim = ledger.claims.find(acl);
    const bool is_revoked = claim != ledger.claims.end() && claim->second.is_revoked;
    if (destination.contains(acl) && !is_revoked) continue;
    (!acl.allows() ? plan.deny : mirrors.contains(acl.principal) ? plan.admit : plan.allow).insert(acl);
    ledger.claims[acl] = {now};
  }
  plan.before = ledger;

  const auto needed = needed_by_others(ledger, topics);
  for (auto& [acl, claim] : ledger.claims) {
    const bool is_of_others = acl.resource == Acl::Resource::topic ? !topics.contains(acl.name) : needed.contains(acl);
    if (is_of_others || wanted.contains(acl)) continue;
    plan.absent.insert(acl);
    const bool was_revoked = std::exchange(claim.is_revoked, true);
    // A recent ACL is deleted once even if it is not listed, because the broker that was asked may lag.
    if (destination.contains(acl) || (!was_revoked && claim.holds(now)))
      (acl.allows() ? plan.revoke : plan.lift).insert(acl);
  }
  for (auto& [name, topic] : ledger.topics)
    if (topics.contains(name)) topic.is_released = stage == AccessStage::promoted;
  drop_unused(ledger, now);
  plan.after = std::move(ledger);
  return plan;
}

std::vector<std::string> acl_differences(const Ledger& stored, const Ledger& current, const Acls& destination,
                                         const std::set<std::string>& topics, std::int64_t now,
                                         const AclSupport& support) {
  std::set<std::string> unreleased;
  for (const auto& [name, topic] : stored.topics)
    if (topics.contains(name) && !topic.is_released &&
        topic.source_cluster_id == current.topics.at(name).source_cluster_id)
      unreleased.insert(name);
  const auto mirrors = mirror_principals(current, topics);
  const auto possible = [&](Acls acls) { return enforceable(std::move(acls), support, mirrors).acls; };
  const auto staged = stored.acls_of(unreleased);
  const StagedAcls held{possible(staged.copy), possible(staged.promoted)};
  const auto wanted = possible(current.acls_of(topics).promoted);
  const auto foreign = stored.foreign(destination, now);
  auto expected = destination;
  std::ranges::set_difference(held.promoted, held.copy, std::inserter(expected, expected.end()));

  std::vector<std::string> lines;
  for (const auto& acl : wanted) {
    auto denial = acl;
    denial.permission = Acl::Permission::deny;
    if (!is_covered(acl, expected))
      lines.push_back("missing at the destination: " + describe(acl));
    else if (is_covered(denial, foreign) && !is_covered(denial, wanted))
      lines.push_back("overridden by a DENY at the destination: " + describe(acl));
  }
  for (const auto& acl : held.promoted)
    if (!wanted.contains(acl) && expected.contains(acl) && !foreign.contains(acl))
      lines.push_back("deleted at the source only: " + describe(acl));
  return lines;
}

bool QuotaPlan::is_applied(const kafka::Quotas& destination) const {
  return std::ranges::all_of(changes,
                             [&](const auto& change) { return value_of(destination, change.first) == change.second; });
}

QuotaPlan plan_quotas(const Ledger& ledger, const std::string& source_cluster_id, const kafka::Quotas& source,
                      const kafka::Quotas& destination) {
  std::set<kafka::QuotaKey> keys;
  for (const auto& entry : source)
    if (!entry.first.entity.contains("ip")) keys.insert(entry.first);  // addresses belong to the source's network
  for (const auto& [key, claim] : ledger.quotas)
    if (claim.source_cluster_id == source_cluster_id) keys.insert(key);

  QuotaPlan plan{{}, {}, ledger, ledger};
  for (const auto& key : keys) {
    const auto wanted = value_of(source, key), actual = value_of(destination, key);
    const auto claim = ledger.quotas.find(key);
    const bool is_claimed = claim != ledger.quotas.end() && claim->second.source_cluster_id == source_cluster_id;
    if (actual && !(is_claimed && claim->second.values.contains(*actual))) {
      if (wanted && wanted != actual)
        plan.kept.insert(
            fmt::format("{} is {} at the source and stays {} at the destination, where this mirror did not set it",
                        describe(key), *wanted, *actual));
      if (is_claimed && !wanted) plan.after.quotas.erase(key);
    } else if (wanted) {
      plan.after.quotas[key] = {source_cluster_id, {*wanted}};
      if (wanted == actual) continue;
      plan.before.quotas[key] = {source_cluster_id, {*wanted, actual.value_or(*wanted)}};
      plan.changes[key] = wanted;
    } else if (actual && source.empty()) {
      plan.kept.insert(
          describe(key) +
          " stays at the destination, because the source lists no quotas at all. If that is intended, delete it");
    } else {
      if (actual) plan.changes[key] = std::nullopt;
      plan.after.quotas.erase(key);
    }
  }
  return plan;
}

std::string describe(const kafka::QuotaKey& key) {
  std::vector<std::string> parts;
  parts.reserve(key.entity.size());
  for (const auto& [type, name] : key.entity)
    parts.push_back(name.empty() ? "the default " + type : fmt::format("{} {}", type, name));
  return log::printable(fmt::format("{} of {}", key.name, fmt::join(parts, " and ")));
}

}  // namespace proxy
