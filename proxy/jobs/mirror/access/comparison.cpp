// Compares the ACLs, quotas and SCRAM users of a mirror's clusters.
#include <fmt/format.h>

#include "proxy/checks/finding.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/access/access_sync.hpp"
#include "proxy/jobs/mirror/access/ledger_topic.hpp"
#include "proxy/jobs/mirror/access/owned_topics.hpp"
#include "proxy/jobs/mirror/access/plan.hpp"

namespace proxy {
namespace {

bool is_synced(const MirrorClusters& clusters, bool TopicRecord::MirrorOptions::* option) {
  return std::ranges::any_of(owned_topics(clusters),
                             [&](const auto& entry) { return clusters.records.find(entry.first)->mirror.*option; });
}

Async<> compare_acls(MirrorClusters& clusters, LedgerTopic& stored, AccessDifferences& differences) {
  auto pending = list_acls(clusters.source);
  const auto destination = co_await list_acls(clusters.destination);
  const auto source = co_await pending;
  if (!source && destination)
    differences.unchecked.emplace_back(
        "ACLs: only the destination has an authorizer, so applications need new ACLs there");
  if (!source) co_return;
  const bool syncs_acls = clusters.config.acls || is_synced(clusters, &TopicRecord::MirrorOptions::acls);
  if (!destination) {
    (syncs_acls ? differences.acls : differences.unchecked)
        .emplace_back("the destination has no authorizer, so the source's ACLs do not apply there");
    co_return;
  }
  co_await stored.refresh();
  const auto now = clusters.scheduler.timestamp();
  auto current = stored.ledger();
  TranslationInput input{clusters.source.metadata().cluster_id, owned_topics(clusters), *source,
                         current.foreign(*destination, now), clusters.destination.cluster().principal()};
  LedgerTopic at_source(clusters.source);
  if (syncs_acls) input.released = co_await released_at_source(clusters, at_source, input.topics);
  std::set<std::string> remarks;
  try {
    remarks = co_await translate_for_sources(clusters.source, input, current);
  } catch (const BlockedError& error) {
    if (!syncs_acls) throw;
    differences.obstacle = error.what();
    co_return;
  }
  AclSupport support;
  support.features = co_await clusters.destination.features();
  const auto topics = names_of(input.topics);
  differences.acls = acl_differences(stored.ledger(), current, *destination, topics, now, support);
  if (syncs_acls) {
    const auto plan = plan_acls(current, *destination, topics, AccessStage::promoted, now, support);
    differences.skipped = {plan.withheld, plan.meaningless};
  }
  if (syncs_acls) differences.unchecked.append_range(remarks);
  std::set<std::string> without_acls;
  for (const auto& [name, topic] : input.topics)
    if (current.topics.at(name).acls.promoted.empty() &&
        clusters.source.metadata().topic(topic.source_name).partitions() > 0)
      without_acls.insert(topic.source_name);
  if (!without_acls.empty())
    differences.unchecked.push_back(log::printable(fmt::format(
        "the source has no ACLs for {}, whose clients depend on super.users or allow.everyone.if.no.acl.found",
        list_of(without_acls))));
}

Async<> compare_quotas(MirrorClusters& clusters, LedgerTopic& stored, AccessDifferences& differences) {
  auto pending = clusters.source.describe_quotas();
  const auto destination = co_await clusters.destination.describe_quotas();
  const auto source = co_await pending;
  if (source == destination) co_return;
  co_await stored.refresh();
  const auto plan = plan_quotas(stored.ledger(), clusters.source.metadata().cluster_id, source, destination);
  for (const auto& [key, value] : plan.changes)
    differences.quotas.push_back(value ? fmt::format("{} is {} at the source only", describe(key), *value)
                                       : describe(key) + " is deleted at the source only");
  const bool syncs_quotas = clusters.config.quotas || is_synced(clusters, &TopicRecord::MirrorOptions::quotas);
  auto& lines = syncs_quotas ? differences.unchecked : differences.quotas;
  lines.append_range(plan.kept);
}

Async<> compare_scram_users(MirrorClusters& clusters, AccessDifferences& differences) {
  const auto source = co_await clusters.source.describe_scram_users();
  if (source.empty()) co_return;
  const auto destination = co_await clusters.destination.describe_scram_users();
  for (const auto& user : source)
    if (!destination.contains(user))
      differences.scram_users.push_back(
          log::printable(fmt::format("{} has no {} credential at the destination", user.first, user.second)));
}

// Empty if the comparison has been made.
Async<std::string> refusal_of(const char* subject, Async<> comparison) {
  std::string reason;
  try {
    co_await comparison;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    reason = error.what();
  } catch (const BlockedError& error) {
    reason = error.what();
  }
  co_return reason.empty() ? reason : log::printable(fmt::format("{}: {}", subject, reason));
}

Async<AccessDifferences> compare_once(MirrorClusters& clusters, kafka::Freshness freshness) {
  if (freshness == kafka::Freshness::refreshed) co_await clusters.source.refresh_metadata();
  co_await clusters.destination.refresh_metadata();
  const bool has_records = co_await clusters.records.refresh();
  LedgerTopic stored(clusters.destination);
  AccessDifferences differences;
  auto refusal = log::printable("ACLs: " + clusters.records.refusal());
  if (has_records) refusal = co_await refusal_of("ACLs", compare_acls(clusters, stored, differences));
  if (!refusal.empty()) differences.unchecked.push_back(refusal);
  differences.quota_refusal = co_await refusal_of("quotas", compare_quotas(clusters, stored, differences));
  refusal = co_await refusal_of("SCRAM users", compare_scram_users(clusters, differences));
  if (!refusal.empty()) differences.unchecked.push_back(refusal);
  co_return differences;
}

}  // namespace

Async<AccessDifferences> compare_access(MirrorClusters& clusters) {
  return clusters.destination.retry(
      [&clusters](kafka::Freshness freshness) { return compare_once(clusters, freshness); });
}

}  // namespace proxy
