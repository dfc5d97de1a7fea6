#pragma once
#include "proxy/clusters/client/client.hpp"
#include "proxy/mirror/status.hpp"

// Compares the committed offsets of a mirror's groups in the two clusters. Nothing here writes.
namespace proxy {

struct GroupDifference {
  std::string group;
  TopicPartition partition;  // by source name
  std::int64_t source;
  std::int64_t destination;  // -1: none
};

struct GroupComparison {
  std::vector<kafka::Group> groups;  // the selected ones that have offsets for the topics at the source
  std::vector<GroupDifference> differences;
  std::vector<std::string> unchecked;  // share groups whose offsets a cluster has no API for
};

// Throws std::runtime_error if the source's list of groups is incomplete.
Async<GroupComparison> compare_groups(const config::Mirror& config, kafka::Client& source, kafka::Client& destination,
                                      std::set<std::string> source_topics);

// The same for groups that keep committing. An offset differs only if, within `patience`, the destination does not
// reach what the source had at first.
Async<GroupComparison> compare_live_groups(const config::Mirror& config, kafka::Client& source,
                                           kafka::Client& destination, std::set<std::string> source_topics,
                                           Scheduler::Duration patience);

// False if the cluster has no offsets topic, which a request about a group would create.
Async<bool> may_have_groups(kafka::Client& client);

}  // namespace proxy
