#pragma once
#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/copy/reading/catch_up.hpp"
#include "proxy/jobs/merge/following/follower.hpp"
#include "proxy/jobs/merge/inspect/earlier_copies/first_starts.hpp"
#include "proxy/jobs/merge/instance/partition_merger.hpp"
#include "proxy/jobs/merge/topics/merged_topics.hpp"

namespace proxy {

// One instance of a merge. Its positions are the commits of its consumer group.
class Merger final : public Instance, private CatchUp::Subject {
 public:
  // Without `mapper`, the destination is a listener of the proxy.
  Merger(const config::Merge& config, Job::Setting setting, std::unique_ptr<IdMapper> mapper,
         const DestinationTables& tables);

  void assign(const std::vector<TopicPartition>& partitions) override;
  Async<> revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) override;
  Async<MirrorOutcome> copy_once() override;
  Async<> close() override;
  // Waits until the group has the final positions. False: the next run has to look for records at the destination.
  Async<bool> finish(MirrorOutcome outcome) override;
  bool finishes_as_owner() const override { return false; }
  MirrorStatus status(const std::string& membership_error) const override;

 private:
  struct Slot {
    std::shared_ptr<PartitionMerger> merger;  // null while its topic is not ready
    bool is_closed = false;
    std::optional<PositionRequest> request;  // the last one for which it got a new merger
    std::int64_t last_position = -1;         // as busy_topics() has seen it
  };

  // What `--once` copies: the topics at the first moment at which each was ready or refused.
  struct FirstTopics {
    std::map<std::string, CatchUp::Topic> ready;
    bool is_complete;  // none was refused or missing
  };

  void update_slots();
  void add_paused_topics(MirrorStatus& status) const;
  Async<Beginning> find_beginning(const MergeRoute& route);
  std::set<std::string> busy_topics();
  void retire(Slot& slot);
  Async<std::size_t> close(std::vector<TopicPartition> partitions);

  std::map<std::string, CatchUp::Topic> ready_topics() override;
  bool has_pending_topics(const std::set<std::string>&) const override { return !first_topics_; }
  std::string topics_problem() const override { return "The topics are not ready: " + topics_.problem(); }
  bool is_preparing() const override { return !first_starts_.progress().empty(); }
  std::optional<PartitionStatus> owned(const TopicPartition& partition) const override;
  Async<std::optional<std::int64_t>> position_of(TopicPartition partition, std::int64_t target) override;
  Async<std::int64_t> confirm_commit(const MergeRoute& route, std::int64_t position, CommitDetails details);

  MergeClusters clusters_;
  const Scheduler::Time began_at_ = clusters_.scheduler.now();
  MergedTopics topics_;
  inspect::FirstStarts first_starts_{clusters_};
  std::map<TopicPartition, Slot> slots_;  // the assigned partitions
  Copied retired_;                        // by the mergers that are gone
  std::size_t unacknowledged_ = 0;        // partitions with a batch in doubt, after close()
  std::optional<FirstTopics> first_topics_;
  std::map<TopicPartition, std::uint64_t>
      first_doubts_;                             // of other instances' partitions, when `--once` first saw them
  std::optional<following::Follower> follower_;  // only with `groups`
  Async<> topic_task_;
};

}  // namespace proxy
