#pragma once
#include "proxy/jobs/copy/model/item_tasks.hpp"
#include "proxy/jobs/mirror/access/plan.hpp"
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy {

class LedgerTopic;

// Copies ACLs and client quotas, if the configuration asks for it. Any number of instances may do so at once.
class AccessSync {
 public:
  explicit AccessSync(MirrorClusters& clusters);
  ~AccessSync();

  // Syncs periodically until it is cancelled.
  Async<> run();
  // Syncs once, with retries, and waits until the brokers have the changes. A failure is reported by problem().
  Async<> sync_now();
  Problem problem() const { return tasks_.problem(); }
  // Gives an empty copy its ACLs, unless this instance has done that, and returns whether it has synced. Throws
  // FatalError if a cluster refuses it.
  Async<bool> sync_new_copy(SelectedTopic topic);

 private:
  using Sync = Async<> (AccessSync::*)();

  Async<> round(kafka::Freshness freshness);
  Async<> attempt(Sync sync, kafka::Freshness freshness);
  Async<kafka::Nothing> sync_for_new_copies();
  Async<> sync_acls();
  Async<> sync_quotas();
  void warn_once(std::set<std::string>& previous, std::set<std::string> remarks);

  MirrorClusters& clusters_;
  std::unique_ptr<LedgerTopic> ledger_, source_ledger_;
  Semaphore ledger_lock_;
  std::set<std::string> acl_remarks_, quota_remarks_;
  std::set<mapping::TopicId> synced_copies_;
  Coalesced<kafka::Nothing> sync_for_new_copies_{clusters_.scheduler, [this] { return sync_for_new_copies(); }};
  ItemTasks tasks_;
};

// The ACLs that a promotion has left out, as in AclPlan.
struct SkippedAcls {
  std::vector<std::string> withheld, meaningless;
};

// Creates the ACLs that were held back while the topics were copies, and waits until the brokers have them. A topic
// reaches the stage `promoted` only once, so that a repetition cannot undo an operator's changes.
Async<SkippedAcls> release_write_access(kafka::Client& destination, TopicRecords& records,
                                        std::set<std::string> destination_topics, AccessStage stage);

// What the ledger holds back for each of the copies that has an entry. Needs no source. Throws BlockedError if the
// ledger may not be read.
struct HeldAccess {
  std::set<std::string> topics;
  bool changes_acls = false;
  bool needs_promotion = false;  // AccessStage::unfinished would withhold some
  SkippedAcls skipped;
};
Async<HeldAccess> preview_release(kafka::Client& destination, std::map<std::string, TopicRecord> copies);

// Printable lines. ACLs that a promotion will release are no difference, nor is what only the destination has.
struct AccessDifferences {
  std::vector<std::string> acls, quotas, scram_users;
  std::string obstacle;  // why ACLs cannot be synced at all
  SkippedAcls skipped;
  std::string quota_refusal;           // why quotas could not be compared
  std::vector<std::string> unchecked;  // what else could not be compared, or is deliberately not synced
};

// Changes nothing, and also works for a mirror that syncs neither ACLs nor quotas.
Async<AccessDifferences> compare_access(MirrorClusters& clusters);

}  // namespace proxy
