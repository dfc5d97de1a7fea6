#pragma once
#include "proxy/jobs/merge/topics/unlisted_topics.hpp"

namespace proxy::inspect {

// Every topic that a verdict on a merge has to account for.
struct TopicList {
  std::set<std::string> listed = {};    // by the source
  std::set<std::string> left_out = {};  // those among them that the merge does not copy
  std::set<std::string> unlisted = {};  // see UnlistedTopics
  Findings findings = {};

  void add_failure(const std::string& topic, const std::string& reason);
  // For partitions of one topic. The finding names them all, and has the first one's reason.
  void add_failures(const std::string& topic, const std::map<std::int32_t, std::string>& reasons);
  bool has_objection() const { return findings.has(Severity::problem) || findings.has(Severity::failure); }
};

// Adds the unlisted topics and the unmatched patterns. If the command has objected to anything, the source is listed
// again, and a topic that has disappeared meanwhile is judged as unlisted instead.
Async<> complete_list(MergeClusters& clusters, UnlistedTopics& unlisted, Selection selection, TopicList& list);

}  // namespace proxy::inspect
