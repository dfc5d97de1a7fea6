#pragma once
#include <algorithm>
#include <string>
#include <vector>

namespace proxy::preflight {

enum class Severity {
  warning,  // the work can start, but something is unavailable or may block it later
  problem,  // some of the work cannot be done
  failure,  // a cluster cannot be used, so the checks are incomplete
};

struct Finding {
  Severity severity;
  std::string message;
  std::string topic = {};  // at the source; empty unless the finding is about one topic

  bool operator==(const Finding&) const = default;
};

struct Report {
  std::vector<Finding> findings;

  void add(Severity severity, std::string message, std::string topic = {}) {
    Finding finding{severity, std::move(message), std::move(topic)};
    if (std::ranges::find(findings, finding) == findings.end()) findings.push_back(std::move(finding));
  }
  bool has(Severity severity) const { return std::ranges::count(findings, severity, &Finding::severity) > 0; }
};

}  // namespace proxy::preflight
