#pragma once
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/kafka/client/types.hpp"

namespace proxy {

// Collects the findings of a pass over the topics, and logs each when it begins.
class TopicFindings {
 public:
  // With `validate_only` nothing is logged.
  explicit TopicFindings(kafka::AdminMode mode) : mode_(mode) {}

  // Its one subject is the topic.
  void add(const Finding& finding) { found_[*finding.subjects.begin()].push_back(finding); }
  void add_difference(const std::string& topic, const std::string& text) {
    add({&merge_found::topics_differ, Severity::warning, {topic}, text});
  }
  std::vector<Finding> take(const std::string& topic);

  // Replaces `standing`.
  void publish(std::vector<Finding>& standing, std::vector<Finding> found) const;

 private:
  kafka::AdminMode mode_;
  std::map<std::string, std::vector<Finding>> found_;
};

}  // namespace proxy
