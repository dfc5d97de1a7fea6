// Gives promoted topics the ACLs that the ledger has held back.

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/access/access_sync.hpp"
#include "proxy/jobs/mirror/access/owned_topics.hpp"
#include "proxy/jobs/mirror/access/plan_writer.hpp"

namespace proxy {
namespace {

using Copies = std::map<std::string, TopicRecord>;

// Topics that were mirrored without ACLs can be promoted without access to the ledger.
Async<bool> read_ledger(LedgerTopic& ledger, const Copies& copies) {
  try {
    co_await ledger.refresh();
    co_return true;
  } catch (const BlockedError&) {
    if (std::ranges::any_of(copies, [](const auto& entry) { return entry.second.mirror.acls; })) throw;
    co_return false;
  }
}

// ACLs go by name, so an entry still counts after the copy was recreated.
std::set<std::string> with_entries(const Ledger& ledger, const Copies& copies, bool also_released) {
  std::set<std::string> names;
  for (const auto& [name, record] : copies) {
    const auto entry = ledger.topics.find(name);
    if (entry != ledger.topics.end() && entry->second.source_cluster_id == record.source_cluster_id &&
        (also_released || !entry->second.is_released))
      names.insert(name);
  }
  return names;
}

Async<SkippedAcls> release_once(kafka::Client& destination, TopicRecords& records, LedgerTopic& stored,
                                const Copies& copies, AccessStage stage, kafka::Freshness freshness) {
  if (freshness == kafka::Freshness::refreshed) co_await destination.refresh_metadata();
  const auto existing = co_await list_acls(destination);
  co_await stored.refresh();
  const auto topics = with_entries(stored.ledger(), copies, false);
  if (!existing || topics.empty()) co_return SkippedAcls();
  PlanWriter writer(destination, records, stored, topics);
  const auto plan = co_await writer.apply([&](const AclSupport& support) {
    return plan_acls(stored.ledger(), *existing, topics, stage, destination.scheduler().timestamp(), support);
  });
  co_return SkippedAcls{plan.withheld, plan.meaningless};
}

}  // namespace

Async<SkippedAcls> release_write_access(kafka::Client& destination, TopicRecords& records,
                                        std::set<std::string> destination_topics, AccessStage stage) {
  Copies copies;
  for (const auto& name : destination_topics)
    if (const auto record = records.find(name)) copies.emplace(name, *record);
  if (copies.empty()) co_return SkippedAcls();
  LedgerTopic ledger(destination);
  const bool has_ledger = co_await read_ledger(ledger, copies);
  if (!has_ledger || with_entries(ledger.ledger(), copies, false).empty()) co_return SkippedAcls();
  co_return co_await destination.retry(
      [&](kafka::Freshness freshness) { return release_once(destination, records, ledger, copies, stage, freshness); });
}

Async<HeldAccess> preview_release(kafka::Client& destination, Copies copies) {
  HeldAccess held;
  LedgerTopic stored(destination);
  if (!co_await read_ledger(stored, copies)) co_return held;
  held.topics = with_entries(stored.ledger(), copies, true);
  const auto unreleased = with_entries(stored.ledger(), copies, false);
  held.changes_acls = !unreleased.empty();
  if (held.topics.empty()) co_return held;
  const auto staged = stored.ledger().acls_of(held.topics);
  held.needs_promotion =
      std::ranges::any_of(staged.promoted, [&](const Acl& acl) { return !acl.allows() && !staged.copy.contains(acl); });

  AclSupport support;
  support.features = co_await destination.features();
  auto plan = plan_acls(stored.ledger(), {}, held.topics, AccessStage::promoted, 0, support);
  if (!plan.withheld.empty()) {  // the operator may have granted that access since
    const auto existing = co_await list_acls(destination);
    plan = plan_acls(stored.ledger(), existing.value_or(Acls()), held.topics, AccessStage::promoted,
                     destination.scheduler().timestamp(), support);
  }
  held.skipped = {plan.withheld, plan.meaningless};
  co_return held;
}

}  // namespace proxy
