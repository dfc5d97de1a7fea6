#pragma once
#include "proxy/base/scheduler.hpp"
#include "proxy/jobs/merge/model/marks.hpp"
#include "proxy/kafka/client/types.hpp"

// What one round reads from the two clusters.
namespace proxy::following {

// No position reaches this, so a partition whose end is not known holds all groups back.
inline constexpr std::int64_t unknown_end = INT64_MAX;

// A partition of the destination, which gets the source partition with the same number.
struct PartitionFacts {
  std::int64_t log_start = 0;
  Marks marks = {};
  std::int64_t adopted_to = -1;  // a commit up to this offset may be one that an earlier copier has synced
};

struct TopicFacts {
  std::string destination;
  mapping::TopicId pair = {};
  // By source partition: the high watermark, and the merge's position.
  std::vector<std::int64_t> ends = {}, positions = {};
  std::vector<PartitionFacts> partitions = {};       // only if a group reads the topic
  std::string error = {};                            // why no group can follow the topic in this round
  std::optional<mapping::TopicId> former_pair = {};  // see CommitDetails
};

struct GroupFacts {
  std::shared_ptr<const kafka::GroupOffsets> at_source, at_destination;
  std::set<std::string> topics = {}, other_topics = {};  // with commits at the source: the merge's, and the rest
  std::string error = {};  // why the group cannot be read. The other fields are then empty
};

struct Reading {
  Scheduler::Time began_at;
  std::map<std::string, TopicFacts> topics = {};  // by the source's name, without the deleted ones
  std::map<std::string, GroupFacts> groups = {};  // those that read such a topic, or cannot be read
};

}  // namespace proxy::following
