#pragma once
#include <boost/json/array.hpp>
#include <map>
#include <string>
#include <vector>

#include "proxy/jobs/copy/trial/verdict.hpp"
#include "proxy/jobs/merge/inspect/check/check.hpp"

// What `check` and the dry runs of `merge` and `mirror` have found out about the clusters.
namespace proxy {

// What some findings concern, unless that is the whole file or command line.
struct CheckedPart {
  std::string kind = {};  // "mirror", "merge" or "cluster"
  std::string name = {};  // of the job, or the key of the cluster's section

  static CheckedPart of(const config::Copy& job);
};

struct CheckedMerge {
  std::string name;
  CheckedPart part = {};
  preflight::MergeReport report = {};
  bool has_reached_brokers = false;  // of the destination, and not a listener
};

struct CheckReport {
  struct Section {
    CheckedPart part;
    preflight::CopyReport report;
  };

  std::vector<Section> sections;
  std::map<std::string, std::string> cluster_ids;  // by the key of the cluster's section
  std::map<std::int32_t, config::HostPort> nodes;  // of the destination
  std::vector<CheckedMerge> merges;
  trial::Verdict trial, peer_trial;
  TopicPlan plan;  // of the state topic

  void add(const preflight::CopyReport& report, CheckedPart part = {}) {
    sections.push_back({std::move(part), report});
  }
  void add(const preflight::Report& report, CheckedPart part = {}) { sections.push_back({std::move(part), {report}}); }
  bool has(Severity severity) const;
  int exit_code() const;
};

// What the merges and listeners would change at the destination. Each merge is judged as if it began first.
void print_plans(const CheckReport& report);
boost::json::array plans_json(const CheckReport& report);

// Writes to standard error.
void print_findings(const CheckReport& report);
// Ends a text report, on the stream that has its findings.
void print_hint(const CheckReport& report);
// A finding about a part also has that part's kind as a key, and one about a topic has `topic`.
boost::json::array findings_json(const CheckReport& report);

}  // namespace proxy
