#pragma once
#include "proxy/jobs/mirror/cutover/command_topics.hpp"
#include "proxy/jobs/mirror/cutover/instances.hpp"
#include "proxy/jobs/mirror/sync/group_sync.hpp"

namespace proxy::cutover {

// Brings copies and their group offsets level with their sources. Each call is one attempt, and throws RetriableError
// while something is behind. Lists of offsets are in the order of partitions_of().
class Drain {
 public:
  using Offsets = std::vector<std::int64_t>;

  Drain(MirrorClusters& clusters, StandIn& stand_in, Topics& topics, Report& report)
      : clusters_(clusters), stand_in_(stand_in), topics_(topics), report_(report) {
    barrier_.end_waits_with([this] { return awaited_.check_unawaited(); });
  }

  // Must be called for each topic first.
  void add(const assessment::TopicFacts& topic);
  // The groups' offsets also wait for the other topics in this list.
  void set_list(TopicList list) { awaited_.set_list(std::move(list)); }

  // Gives the copies the partitions that their sources have now, which mirrors leave to the command. Returns whether
  // there were new ones. Throws FatalError if a source was recreated.
  Async<bool> add_partitions();
  // Throws FatalError if a copy has lost its first records.
  Async<> sync_log_starts();
  // Requires that the copies reach the source's last stable offsets within two seconds.
  Async<> catch_up();
  // The same for these offsets.
  Async<> await_ends(const Offsets& targets);
  // Compares the copies with their sources, as far as they have grown since their last inspection.
  Async<> inspect_copies();
  // Requires that the copies end at these offsets, and inspects those that have grown since their last inspection.
  Async<> require_level(const Offsets& ends);
  // Copies the groups' offsets before the fence, which finds obstacles early and leaves the final sync little to do.
  Async<> presync_groups();
  // The applications are about to move, and need their exact offsets. So from now on those overtake the mirror's other
  // topics after a moment. Until then a command holds them without a limit, because it may yet be cancelled.
  void end_holds(Applications applications);
  // Removes the gaps of the topics, once they are level. Without a fence, a later failover would still count those.
  Async<> close_gaps();
  // Copies them and reads them back. Groups that are held resume at the destination, so theirs must be the same.
  Async<> sync_final_groups(Applications applications);
  // The same for groups that are held, after presync_groups(). It reads back only if an offset is not as it has left
  // it.
  Async<> sync_held_groups(const Offsets& ends);

 private:
  Async<> sync_groups();
  void require_no_own_commits();
  Async<std::int64_t> inspect(const TopicPartition& partition);
  Async<bool> add_partitions(SelectedTopic& topic);
  Async<Offsets> copy_ends();
  Async<CopiedPartitions> positions();
  CopiedPartitions positions_at(const Offsets& ends) const;
  Async<> require_no_pending_offsets();
  Async<> require_no_pending_offsets(const kafka::Group& group);
  std::set<std::string> names() const;

  MirrorClusters& clusters_;
  StandIn& stand_in_;
  Topics& topics_;
  Report& report_;
  CommandTopics::Settings settings_;
  CommandTopics awaited_{clusters_, settings_};
  CopyBarrier barrier_{clusters_, awaited_,
                       clusters_.holds_offsets() ? config::unbounded_hold : std::chrono::milliseconds()};
  GroupSync groups_{clusters_, barrier_};
  bool has_waiting_deletions_ = false;
  std::map<TopicPartition, std::int64_t> inspected_ends_;
};

// Throws RetriableError if a group that is behind at the destination has members there.
Async<> require_settable(kafka::Client& destination, const GroupComparison& compared, config::Origin origin);

}  // namespace proxy::cutover
