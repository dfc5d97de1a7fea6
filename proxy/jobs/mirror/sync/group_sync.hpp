#pragma once
#include "proxy/jobs/copy/model/item_tasks.hpp"
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"
#include "proxy/jobs/mirror/lifecycle/group_journal.hpp"
#include "proxy/jobs/mirror/lifecycle/groups.hpp"
#include "proxy/jobs/mirror/model/group_lag.hpp"
#include "proxy/jobs/mirror/sync/copy_barrier.hpp"
#include "proxy/jobs/mirror/sync/offset_decision.hpp"

namespace proxy {

// The group task: copies the committed offsets of the selected groups, each group independently; see decide().
//
// To tell its own commits from the group's, it keeps a journal at the destination. It reads that only for an offset
// that it does not remember, as after a restart or a rebalance.
class GroupSync {
 public:
  GroupSync(MirrorClusters& clusters, CopyBarrier& barrier);

  // Runs until it is cancelled.
  Async<> run(std::function<CopiedPartitions()> copied);
  // Syncs the offsets as they are now, and waits for the result. run() must have been cancelled.
  Async<> sync_now(CopiedPartitions copied);
  // For how long each sync waits for the barrier. If that does not suffice, a later sync copies the offsets.
  void wait_for_barrier(Scheduler::Duration patience) { barrier_patience_ = patience; }
  // Whether the last sync of some group has left offsets waiting.
  bool is_held() const;

  // The same after an earlier call, without reading the destination for groups that have not moved since.
  Async<> sync_changes(CopiedPartitions copied);
  Problem problem() const { return tasks_.problem(); }
  // The groups that have offsets for this instance's partitions.
  std::vector<GroupStatus> statuses() const;
  // By destination name, the sum of OffsetLag::reread() over the groups.
  std::map<TopicPartition, std::int64_t> rereads(const CopiedPartitions& copied) const;
  // By destination name, a few of the groups whose first offset is held back.
  std::map<TopicPartition, std::set<std::string>> missing_groups() const;
  // By destination name, the groups that are behind only because of a transaction of ordinary age.
  std::map<TopicPartition, std::set<std::string>> held_groups() const;
  bool has_synced(const std::string& group, const TopicPartition& copy) const;
  // The lowest offset in the range that a group has at the destination. `from` if some group's is not known yet.
  std::optional<std::int64_t> lowest_offset(const TopicPartition& partition, std::int64_t from, std::int64_t to) const;
  // The groups that the last sync has left behind or ahead of the source, because they have committed at the
  // destination.
  std::map<std::string, OffsetAction> left_groups() const;

 private:
  using Snapshot = std::shared_ptr<const CopiedPartitions>;
  using States = std::map<TopicPartition, OffsetState>;  // by destination name

  struct Memory {
    kafka::Group group;
    std::map<TopicPartition, kafka::CommittedOffset> synced;
    std::map<TopicPartition, OffsetAction> left;           // where the group has committed at the destination
    std::map<TopicPartition, std::int64_t> noted_as_left;  // see JournalEntries
    Snapshot surveyed;                                     // the partitions that `lags` cover
    std::string warning;                                   // the last one logged
    Scheduler::Time listed_at, next_check, next_renewal;
    std::map<TopicPartition, OffsetLag> lags;
    GroupStatus status;  // of `lags`, as of the end of the last sync
    // The last offsets at the source that have passed the barrier, and the wait for later ones.
    std::shared_ptr<const kafka::GroupOffsets> released = std::make_shared<const kafka::GroupOffsets>();
    std::shared_ptr<const kafka::GroupOffsets> waiting = released;
    Signal has_passed;
    Async<> passing;
    bool is_held = false;
    std::set<TopicPartition> missing;  // where it may have no offset at the destination
    bool is_before_start = false;

    void follow_resets(const kafka::GroupOffsets& source);
    void update_status();
  };

  Async<> sync_once(CopiedPartitions copied, Scheduler::Time next_check, kafka::Freshness metadata_age);
  Async<> start_round(Snapshot copied, kafka::Freshness metadata_age);
  bool waits_for_transaction(const Memory& memory) const;
  void note_listed(const std::vector<kafka::Group>& groups);
  Async<> sync(kafka::Group group, Snapshot copied, std::shared_ptr<Memory> memory);
  Async<> sync_offsets(const kafka::Group& group, const CopiedPartitions& copied, Memory& memory);
  Async<> await_release(std::shared_ptr<const kafka::GroupOffsets> source, const CopiedPartitions& copied,
                        Memory& memory);
  Async<> release(std::shared_ptr<const kafka::GroupOffsets> source, Memory& memory);
  using Refusals = std::map<TopicPartition, kafka::Error>;
  Async<Refusals> commit(kafka::Group group, const kafka::GroupOffsets& commits, const States& states,
                         kafka::SendGuard guard);
  Async<> consult_journal(const std::string& group, States& states, Memory& memory);
  Async<> keep_unreleased(const std::string& group, States& states, Memory& memory);
  void ensure_safe(const States& states, const kafka::GroupOffsets& released) const;
  Async<> note_expired(const std::string& group, const kafka::GroupOffsets& source, Memory& memory);
  Async<> apply(const kafka::Group& group, const States& states, Memory& memory);
  void warn_once(Memory& memory, const std::string& message) const;

  MirrorClusters& clusters_;
  CopyBarrier& barrier_;
  Scheduler::Duration barrier_patience_ = std::chrono::seconds(2);
  InternalTopic journal_;
  InternalTopic::Table journal_table_;
  Coalesced<bool> read_journal_{clusters_.scheduler, [this] { return journal_.update(journal_table_); }};
  bool has_listed_ = false;
  std::map<std::string, std::shared_ptr<Memory>> memories_;
  std::set<std::string> checked_patterns_;  // that have matched a group, or were reported
  ItemTasks tasks_;
};

}  // namespace proxy
