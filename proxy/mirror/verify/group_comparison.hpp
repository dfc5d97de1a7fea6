#pragma once
#include "config/types/mirror.hpp"
#include "proxy/clusters/client/client.hpp"
#include "proxy/copy/model/status.hpp"

// Compares the committed offsets of a mirror's groups in the two clusters. Nothing here writes.
namespace proxy {

struct GroupDifference {
  std::string group;
  TopicPartition partition;  // by source name
  std::int64_t source;
  std::int64_t destination;      // -1: none
  bool is_before_start = false;  // `destination` is the start of a late copy
};

struct GroupComparison {
  std::vector<kafka::Group> groups;  // the selected ones that have offsets for the topics at the source
  std::vector<GroupDifference> differences;
  std::vector<std::string> unchecked;  // share groups whose offsets a cluster has no API for
  std::vector<GroupDifference> before_start;
};

// By source topic, the `start_offsets` of its copy.
using StartOffsets = std::map<std::string, std::vector<std::int64_t>>;

// Groups may keep committing, so an offset differs only if, within `patience`, the destination does not reach what the
// source had at first. Throws std::runtime_error if the source's list of groups is incomplete.
Async<GroupComparison> compare_groups(const config::Mirror& config, kafka::Client& source, kafka::Client& destination,
                                      std::set<std::string> source_topics, Scheduler::Duration patience = {},
                                      StartOffsets starts = {});

}  // namespace proxy
