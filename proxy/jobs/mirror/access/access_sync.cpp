#include "proxy/jobs/mirror/access/access_sync.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/access/owned_topics.hpp"
#include "proxy/jobs/mirror/access/plan_writer.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::Freshness;

// Whether the quota applies to the principal, at least with some client id.
bool may_throttle(const kafka::QuotaEntity& entity, const std::string& principal) {
  return std::ranges::all_of(entity, [&](const auto& part) {
    return part.second.empty() ||
           (part.first == "user" ? "User:" + part.second == principal : part.second.starts_with("mirrorpid"));
  });
}

}  // namespace

AccessSync::AccessSync(MirrorClusters& clusters)
    : clusters_(clusters),
      ledger_(std::make_unique<LedgerTopic>(clusters.destination)),
      source_ledger_(std::make_unique<LedgerTopic>(clusters.source)),
      ledger_lock_(clusters.scheduler, 1),
      tasks_(clusters.scheduler) {}

AccessSync::~AccessSync() = default;

Async<> AccessSync::run() {
  auto& scheduler = clusters_.scheduler;
  while (clusters_.config.acls || clusters_.config.quotas) {
    const auto records = clusters_.records.all().size();
    co_await round(Freshness::cached);
    // Each round lists all ACLs of both clusters, so many are synced less often. A new copy does not wait for that.
    const auto interval = std::clamp<Scheduler::Duration>(std::ssize(ledger_->ledger().claims) * 5ms, 5s, 60s);
    const auto due = scheduler.now() + interval;
    do {
      co_await scheduler.sleep(1s);
    } while (scheduler.now() < due && records == clusters_.records.all().size());
  }
}

Async<> AccessSync::sync_now() {
  tasks_.cancel_running();
  for (const auto deadline = clusters_.scheduler.now() + 30s;;) {
    co_await round(Freshness::refreshed);
    if (!problem().is_retriable || clusters_.scheduler.now() > deadline) co_return;
    co_await clusters_.scheduler.sleep(500ms);
  }
}

Async<bool> AccessSync::sync_new_copy(SelectedTopic topic) {
  if (synced_copies_.contains(topic.destination_id)) co_return false;
  const bool is_empty = co_await clusters_.is_copy_empty(topic);
  if (!is_empty) co_return false;
  std::string refusal;
  try {
    co_await sync_for_new_copies_();
  } catch (const BlockedError& error) {
    refusal = error.what();
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    refusal = error.what();
  }
  if (synced_copies_.contains(topic.destination_id)) co_return true;
  if (refusal.empty()) throw RetriableError("its ACLs are not synced yet");
  throw FatalError("its ACLs must come before its records, but cannot be synced: " + refusal);
}

Async<kafka::Nothing> AccessSync::sync_for_new_copies() {
  co_await attempt(&AccessSync::sync_acls, Freshness::refreshed);
  co_return kafka::Nothing();
}

Async<> AccessSync::round(Freshness freshness) {
  const auto start = [&](const char* name, Sync sync) {
    tasks_.start(name, [&] {
      return clusters_.destination.retry(
          [this, sync, freshness](Freshness retried) { return attempt(sync, std::max(freshness, retried)); });
    });
  };
  if (clusters_.config.acls) start("ACLs", &AccessSync::sync_acls);
  if (clusters_.config.quotas && !clusters_.is_replaced) start("quotas", &AccessSync::sync_quotas);
  return tasks_.wait_for_all();
}

Async<> AccessSync::attempt(Sync sync, Freshness freshness) {
  const auto permit = co_await ledger_lock_.acquire(1);
  if (freshness == Freshness::refreshed) co_await clusters_.destination.refresh_metadata();
  if (!co_await clusters_.records.refresh())
    throw BlockedError("only the topic records say which topics are copies: " + clusters_.records.refusal());
  // Without this check, a mirror that may read but not write the records would own nothing and report success.
  if (clusters_.records.all().empty() && !clusters_.records.refusal().empty())
    throw BlockedError("no topic has a record that says it is a copy: " + clusters_.records.refusal());
  const auto may_change = [this](const auto& entry) {
    return clusters_.records.may_change(entry.first) &&
           entry.second->source_cluster_id == clusters_.source.metadata().cluster_id;
  };
  if (std::ranges::none_of(clusters_.records.all(), may_change)) co_return;  // after a failover the source may be gone
  if (freshness == Freshness::refreshed) co_await clusters_.source.refresh_metadata();
  co_await (this->*sync)();
}

// The order of the reads matters. A listed ACL that a mirror created has its claim in a ledger that is read later. And
// a source that is read after the ledger is at least as new as what the ledger's last writer saw.
Async<> AccessSync::sync_acls() {
  auto& destination = clusters_.destination;
  const auto existing = co_await list_acls(destination);
  co_await ledger_->refresh();
  const auto before = changeable_topics(clusters_);
  auto released = co_await released_at_source(clusters_, *source_ledger_, before);
  const auto source = co_await list_acls(clusters_.source);
  auto ledger = ledger_->ledger();
  const auto now = clusters_.scheduler.timestamp();
  TranslationInput input{clusters_.source.metadata().cluster_id, changeable_topics(clusters_), source.value_or(Acls()),
                         ledger.foreign(existing.value_or(Acls()), now), destination.cluster().principal()};
  input.released = std::move(released);
  if (existing) input.may_allow_everyone = co_await destination.may_allow_everyone();
  auto remarks = co_await translate_for_sources(clusters_.source, input, ledger);
  if (!source) remarks.insert("the source has no authorizer, so there are no ACLs to copy");
  auto topics = names_of(input.topics);
  if (!existing && !ledger.acls_of(topics).promoted.empty())
    throw BlockedError(
        "the destination has no authorizer, so everybody may read and write the copies: set authorizer.class.name "
        "there, or turn `acls` off");

  // A deleted copy keeps an empty entry until its ACLs are gone, so that an interrupted sync is resumed.
  const auto deleted = co_await deleted_copies(clusters_, ledger, input.topics);
  for (const auto& name : deleted) {
    auto& entry = ledger.topics.at(name);
    entry = {entry.source_cluster_id, entry.topic_id, {}, digest({})};
    ledger.clients.try_emplace(entry.clients);
    topics.insert(name);
  }
  PlanWriter writer(destination, clusters_.records, *ledger_, topics);
  bool is_refused = false;
  const auto plan = co_await writer.apply([&](const AclSupport& support) {
    auto attempt = plan_acls(ledger, existing.value_or(Acls()), topics, AccessStage::copy, now, support);
    for (const auto& name : deleted) attempt.after.topics.erase(name);
    // The ACLs that an attempt before a refusal has created must stay claimed.
    ledger.claims = attempt.before.claims;
    is_refused = !support.refused.empty();
    return attempt;
  });
  synced_copies_.clear();
  for (const auto& entry : input.topics) synced_copies_.insert(entry.second.id);
  remarks.insert_range(plan.withheld);
  warn_once(acl_remarks_, std::move(remarks));
  const auto removed = plan.revoke.size() + plan.lift.size();
  if (plan.size() > 0)
    log::info("updated ACLs at the destination",
              {{"created", std::to_string(plan.size() - removed)}, {"deleted", std::to_string(removed)}});
  if (is_refused && !plan.withheld.empty()) throw BlockedError(plan.withheld.front());
}

Async<> AccessSync::sync_quotas() {
  auto& destination = clusters_.destination;
  const auto existing = co_await destination.describe_quotas();
  co_await ledger_->refresh();
  const auto source = co_await clusters_.source.describe_quotas();
  const auto topics = names_of(changeable_topics(clusters_));
  if (topics.empty()) co_return;
  const auto plan = plan_quotas(ledger_->ledger(), clusters_.source.metadata().cluster_id, source, existing);
  auto remarks = plan.kept;
  const auto principal = destination.cluster().principal();
  for (const auto& [key, value] : plan.changes)
    if (value && may_throttle(key.entity, principal))
      remarks.insert(describe(key) + " may throttle the mirror too: give its user a higher quota at the destination");
  warn_once(quota_remarks_, std::move(remarks));
  PlanWriter writer(destination, clusters_.records, *ledger_, topics);
  co_await writer.apply(plan);
  if (!plan.changes.empty())
    log::info("updated quotas at the destination", {{"changed", std::to_string(plan.changes.size())}});
}

void AccessSync::warn_once(std::set<std::string>& previous, std::set<std::string> remarks) {
  constexpr std::size_t lines_max = 20;
  std::size_t count = 0;
  for (const auto& remark : remarks)
    if (!previous.contains(remark) && ++count <= lines_max) clusters_.warn(remark);
  if (count > lines_max)
    clusters_.warn(fmt::format("{} more warnings about ACLs or quotas are left out", count - lines_max));
  previous = std::move(remarks);
}

}  // namespace proxy
