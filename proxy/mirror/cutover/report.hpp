#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proxy/mirror/assessment/findings.hpp"

namespace proxy::cutover {

struct PartitionReport {
  std::int64_t end_offset = -1;  // of the copied records; -1: unknown
  std::optional<std::int64_t> lag = {};
  std::int64_t lag_age_ms = 0;
  std::optional<assessment::DivergedRange> diverged = {};
};

struct TopicReport {
  std::string state;  // of the topic record, or "intact", "diverged", "unrecorded" or "missing"
  std::vector<PartitionReport> partitions = {};
};

// What a command has found and done.
struct Report {
  std::vector<std::string> plan;         // empty: there is nothing to do
  std::vector<std::string> problems;     // with any, the plan is not carried out
  std::vector<std::string> left_behind;  // topics that make the command fail after it has dealt with the others
  std::vector<std::string> warnings;
  std::map<std::string, TopicReport> topics;  // by the name at the destination
  std::vector<std::string> active_groups;     // at the source
  std::optional<std::int64_t> writes_blocked_ms;
  std::string diverged_file;  // empty: none was written
  std::string advice;         // what to do next

  void warn(std::string text) {
    if (std::ranges::find(warnings, text) == warnings.end()) warnings.push_back(std::move(text));
  }
  bool has_diverged() const {
    return std::ranges::any_of(topics, [](const auto& entry) {
      return std::ranges::any_of(entry.second.partitions,
                                 [](const PartitionReport& one) { return one.diverged.has_value(); });
    });
  }
};

}  // namespace proxy::cutover
