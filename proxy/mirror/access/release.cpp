// Gives promoted topics the ACLs that the ledger has held back.
#include <fmt/format.h>

#include "proxy/mirror/access/access_sync.hpp"
#include "proxy/mirror/access/plan_writer.hpp"

namespace proxy {
namespace {

class Release {
 public:
  Release(kafka::Client& destination, TopicRecords& records, std::set<std::string> topics)
      : destination_(destination), records_(records), topics_(std::move(topics)), ledger_(destination, "") {}

  Async<std::size_t> run() {
    const bool has_ledger = co_await read_ledger();
    if (!has_ledger) co_return 0;
    const auto unsynced =
        std::ranges::count_if(topics_, [this](const auto& name) { return syncs_acls(name) && !entry_of(name); });
    if (unsynced > 0)
      log::warn(
          fmt::format("the ACLs of {} topics were never synced: create them at the destination yourself", unsynced));
    const auto topics = unreleased();
    if (topics.empty()) co_return 0;
    if (!std::ranges::all_of(topics, [this](const auto& name) { return syncs_acls(name); }))
      log::warn(
          "the mirror last ran without `acls`, so the ACLs that are released may have been revoked since: check them");
    auto pending = destination_.retry([this](kafka::Freshness freshness) { return attempt(freshness); });
    co_await pending;
    co_return changed_;
  }

 private:
  bool syncs_acls(const std::string& name) const {
    const auto record = records_.find(name);
    return record && record->mirror.acls;
  }

  // Topics that were mirrored without ACLs can be promoted without access to the ledger.
  Async<bool> read_ledger() {
    try {
      co_await ledger_.refresh();
      co_return true;
    } catch (const BlockedError&) {
      if (std::ranges::any_of(topics_, [this](const auto& name) { return syncs_acls(name); })) throw;
      co_return false;
    }
  }

  // ACLs go by name, so an entry still counts after the copy was recreated.
  const TopicAccess* entry_of(const std::string& name) const {
    const auto record = records_.find(name);
    const auto found = ledger_.ledger().topics.find(name);
    if (!record || found == ledger_.ledger().topics.end()) return nullptr;
    return found->second.source_cluster_id == record->source_cluster_id ? &found->second : nullptr;
  }

  std::set<std::string> unreleased() const {
    std::set<std::string> names;
    for (const auto& name : topics_)
      if (const auto* entry = entry_of(name); entry != nullptr && !entry->is_released) names.insert(name);
    return names;
  }

  Async<> attempt(kafka::Freshness freshness) {
    if (freshness == kafka::Freshness::refreshed) co_await destination_.refresh_metadata();
    const auto existing = co_await kafka::describe_acls(destination_, destination_.metadata().controller);
    co_await ledger_.refresh();
    const auto topics = unreleased();
    if (!existing || topics.empty()) co_return;
    const auto plan =
        plan_acls(ledger_.ledger(), *existing, topics, AccessStage::promoted, destination_.scheduler().timestamp());
    changed_ = std::max(changed_, plan.size());  // a retry plans only what is left
    PlanWriter writer(destination_, records_, ledger_, topics);
    co_await writer.apply(plan);
  }

  kafka::Client& destination_;
  TopicRecords& records_;
  std::set<std::string> topics_;
  LedgerTopic ledger_;
  std::size_t changed_ = 0;
};

}  // namespace

Async<std::size_t> release_write_access(kafka::Client& destination, TopicRecords& records,
                                        std::set<std::string> destination_topics) {
  Release release(destination, records, std::move(destination_topics));
  co_return co_await release.run();
}

}  // namespace proxy
