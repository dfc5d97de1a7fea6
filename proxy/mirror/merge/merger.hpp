#pragma once
#include "proxy/mirror/merge/merged_topics.hpp"
#include "proxy/mirror/merge/partition_merger.hpp"
#include "proxy/mirror/model/instance.hpp"

namespace proxy {

// One instance of `mirrorpid merge`. Its positions are the commits of its consumer group.
class Merger final : public Instance {
 public:
  Merger(MergeClusters& clusters, Subscribe subscribe);

  void assign(const std::vector<TopicPartition>& partitions) override;
  Async<> revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) override;
  Async<MirrorOutcome> copy_once() override;
  Async<> close() override;
  // Waits until the group has the final positions.
  Async<bool> finish(MirrorOutcome outcome) override;
  MirrorStatus status(const std::string& membership_error) const override;

 private:
  struct Slot {
    std::unique_ptr<PartitionMerger> merger;  // null while its topic is not ready
    bool is_closed = false;
  };
  struct Target {
    std::shared_ptr<const TopicSettings> settings;
    std::int64_t offset;
    std::int64_t reached = -1;
  };
  using Targets = std::map<TopicPartition, Target>;

  void update_slots();
  void retire(Slot& slot);
  Async<> close(std::vector<TopicPartition> partitions);
  Async<bool> find_targets(Targets& targets);
  Async<std::size_t> await_targets(Targets targets);
  Async<std::shared_ptr<const kafka::GroupOffsets>> read_commits();

  MergeClusters& clusters_;
  MergedTopics topics_;
  std::map<TopicPartition, Slot> slots_;  // the assigned partitions
  Copied retired_;                        // by the mergers that are gone
  std::string last_error_;                // of read_commits()
  Async<> topic_task_;
};

}  // namespace proxy
