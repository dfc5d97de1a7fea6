#pragma once
#include "proxy/jobs/copy/model/status.hpp"
#include "proxy/jobs/merge/inspect/survey/topic_list.hpp"

namespace proxy::inspect {

struct PartitionLag {
  std::int32_t partition = 0;
  std::optional<std::int64_t> position;  // nothing: it has not begun
  std::int64_t source_end = 0;
  std::int64_t offsets = 0;
  // The age of the first record that waits, or for how long a transaction has held it back. Nothing: that is unknown.
  std::optional<std::int64_t> behind_ms;
  std::uint64_t doubts = 0;
  bool is_held = false;  // all is merged up to an open transaction that the merge has seen
};

// `starting`: a service has the merge, but no instance has subscribed to the topic yet.
enum class Activity { stopped, starting, running, paused };

struct MergedTopicStatus {
  std::string name, destination;
  Activity activity = Activity::stopped;
  RetentionLimits source_retention = {};
  std::vector<PartitionLag> partitions = {};  // those that could be measured
  std::size_t unmeasured = 0;

  bool is_blocked = false;  // the merge runs, but a problem keeps the topic's records from being merged

  bool is_being_merged() const { return activity >= Activity::running; }
  const char* state_name() const {
    if (is_blocked) return "blocked";
    return std::array{"stopped", "starting", "running", "paused"}.at(static_cast<std::size_t>(activity));
  }
  std::int64_t lag() const;
  std::optional<std::int64_t> behind_ms() const;  // of the partition that is furthest behind
  std::uint64_t doubts() const;
};

struct MergeStatus : TopicList {
  std::vector<MergedTopicStatus> topics = {};
  std::vector<FollowingGroup> groups = {};

  bool is_ok() const { return !has_objection(); }
};

// Asks only the clusters, so it works whether or not the merge runs. Throws std::runtime_error if one cannot be used.
// `unsubscribed` is the activity of a topic without an instance.
Async<MergeStatus> merge_status(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                                Activity unsubscribed = Activity::stopped);

}  // namespace proxy::inspect
