#pragma once
#include "proxy/mirror/merge/context.hpp"

namespace proxy {

// Brokers roll segments by their records' timestamps, so the history of a compacted topic would get a segment for each
// segment.ms, where the source's cleaner has joined them. A topic that a merge has created therefore has
// history_settings() until its sources have caught up. This is one merge's part in that.
class History {
 public:
  using Partitions = std::map<TopicPartition, std::shared_ptr<const TopicSettings>>;

  // Before a source topic's first write. Null: the destination has the usual settings, and keeps them.
  static Async<std::shared_ptr<History>> begin(MergeClusters& clusters, std::string topic, kafka::TopicConfig source,
                                               kafka::TopicConfig destination);

  History(MergeClusters& clusters, std::string destination, const kafka::TopicConfig& source);

  // Whether the group has copied what these partitions had at the first call.
  Async<bool> has_caught_up(Partitions partitions);
  // Gives the topic the source's settings. False: another source's history is arriving, whose merge will do that.
  Async<bool> end();

 private:
  Async<bool> gets_old_records(TopicPartition partition);

  MergeClusters& clusters_;
  std::string destination_;
  kafka::ConfigChanges after_;
  std::int64_t segment_ms_;
  std::map<TopicPartition, std::int64_t> ends_;  // at the source
  std::optional<Scheduler::Time> waits_since_;
};

}  // namespace proxy
