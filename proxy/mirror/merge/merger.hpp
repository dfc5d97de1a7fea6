#pragma once
#include "proxy/mirror/merge/merged_topics.hpp"
#include "proxy/mirror/merge/partition_merger.hpp"
#include "proxy/mirror/model/instance.hpp"

namespace proxy {

// One instance of a merge. Its positions are the commits of its consumer group.
class Merger final : public Instance {
 public:
  Merger(MergeClusters& clusters, Subscribe subscribe);

  void assign(const std::vector<TopicPartition>& partitions) override;
  Async<> revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) override;
  Async<MirrorOutcome> copy_once() override;
  Async<> close() override;
  // Waits until the group has the final positions. False: the next run has to look for records at the destination.
  Async<bool> finish(MirrorOutcome outcome) override;
  MirrorStatus status(const std::string& membership_error) const override;

 private:
  struct Slot {
    std::shared_ptr<PartitionMerger> merger;  // null while its topic is not ready
    bool is_closed = false;
  };

  void update_slots();
  void retire(Slot& slot);
  Async<std::size_t> close(std::vector<TopicPartition> partitions);
  Async<MirrorOutcome> await_partition(TopicPartition partition, std::shared_ptr<const TopicSettings> settings);
  Async<std::int64_t> position_of(const TopicPartition& partition, const TopicSettings& settings);

  MergeClusters& clusters_;
  MergedTopics topics_;
  std::map<TopicPartition, Slot> slots_;  // the assigned partitions
  Copied retired_;                        // by the mergers that are gone
  std::size_t unacknowledged_ = 0;        // partitions with a batch in doubt, after close()
  Scheduler::Time advanced_at_;           // when copy_once() last saw progress
  Async<> topic_task_;
};

}  // namespace proxy
