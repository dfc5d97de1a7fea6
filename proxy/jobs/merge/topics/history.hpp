#pragma once
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// Brokers roll segments by their records' timestamps, so the history of a compacted topic would get a segment for each
// segment.ms, where the source's cleaner has joined them. A topic that a merge has created therefore has
// history_settings() until its sources have caught up. This is one merge's part in that.
class History {
 public:
  using Partitions = std::map<TopicPartition, std::shared_ptr<const TopicSettings>>;

  // Whether a further source's first write needs those settings again.
  static Async<bool> is_due(MergeClusters& clusters, std::string topic, kafka::TopicConfig source,
                            kafka::TopicConfig destination);
  // Before a source topic's first write. Null: the destination has the usual settings, and keeps them.
  static Async<std::shared_ptr<History>> begin(MergeClusters& clusters, std::string topic, kafka::TopicConfig source,
                                               kafka::TopicConfig destination);

  History(MergeClusters& clusters, std::string destination, const kafka::TopicConfig& source);

  // Whether the group has copied what these partitions had at the first call.
  Async<bool> has_caught_up(Partitions partitions);
  // Gives the topic the source's settings, once it has got no old records for `quiet`. Until then another source's
  // history may be arriving. False: not yet.
  Async<bool> end(Scheduler::Duration quiet);

 private:
  // The destination's high watermarks at some time.
  struct Sample {
    Scheduler::Time at;
    std::vector<std::int64_t> offsets;
  };

  Async<Sample> take_sample();
  Async<bool> has_old_records(TopicPartition partition, std::int64_t offset);

  MergeClusters& clusters_;
  std::string destination_;
  kafka::ConfigChanges after_;
  std::int64_t segment_ms_;
  std::map<TopicPartition, std::int64_t> ends_;  // at the source
  std::optional<Sample> sample_;
  Scheduler::Time deadline_;  // from the first sample on
};

}  // namespace proxy
