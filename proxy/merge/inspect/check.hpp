#pragma once
#include "config/types/merge.hpp"
#include "proxy/copy/preflight/checks.hpp"

namespace proxy::preflight {

// What a merge reads, and where it writes that.
struct MergeReach {
  std::string name;
  std::string cluster_id = {};
  std::set<std::string> brokers = {};              // of the source, as they advertise themselves
  std::map<std::string, std::string> topics = {};  // each source topic's destination
};

struct MergeReport : CopyReport {
  MergeReach reach = {};
};

// Takes the steps with which the merge would begin, without changing either cluster.
Async<MergeReport> check_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination);

// A position at the destination is keyed by the source's cluster ID. If two clusters have the same, as from one
// container image, their merges into one topic would continue at each other's positions. This reports such a pair.
void check_distinct_sources(const MergeReach& earlier, MergeReport& report);

}  // namespace proxy::preflight
