#pragma once
#include "proxy/jobs/copy/reading/progress.hpp"
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"

namespace proxy {

// What has happened to a partition, also under earlier owners: the last finding of each type, for a day.
class PartitionFindings {
 public:
  explicit PartitionFindings(const MergeRoute& route) : route_(route) {}

  // Logs it, unless it is the same as the last one. A warning does not replace a problem.
  void add(Finding finding) {
    const auto last = events_.find(finding.type->code);
    if (has(*finding.type) && last->second.finding.severity > finding.severity) return write_to_log(finding);
    if (last == events_.end() || last->second.finding.message != finding.message) write_to_log(finding);
    add_logged(std::move(finding));
  }
  void add_logged(Finding finding) {
    restore({std::move(finding), reported_until(route_.clusters.scheduler.timestamp())});
  }
  bool has(const FindingType& type) const {
    const auto found = events_.find(type.code);
    return found != events_.end() && route_.clusters.scheduler.timestamp() < found->second.until;
  }
  void restore(const DatedFinding& dated) { events_.insert_or_assign(dated.finding.type->code, dated); }

  // A finding that holds only while this owner sees its cause. It is logged when it begins.
  void set_condition(std::optional<Finding> finding) {
    if (finding && finding->type != condition()) write_to_log(*finding);
    condition_ = std::move(finding);
  }
  const FindingType* condition() const { return condition_ ? condition_->type : nullptr; }

  // The type of whatever the partition waits for next.
  void set_obstacle(const FindingType& type) { obstacle_ = &type; }

  // Why the partition does not advance, if that is a problem.
  std::optional<Finding> obstacle(const PartitionProgress& progress) const {
    const auto& status = progress.status();
    if (status.is_stuck || status.state == PartitionStatus::State::stopped)
      return Finding{obstacle_, Severity::problem, {}, status.reason};
    return progress.failing_for() >= stall_limit ? std::optional(stall(status.reason)) : std::nullopt;
  }

  std::vector<DatedFinding> all(const PartitionProgress& progress, const CommitDetails& details) const {
    std::vector<DatedFinding> all;
    for (const auto& finding :
         {obstacle(progress), source_deletion(route_, details.loss), withheld_records(route_, details.withheld)})
      if (finding) all.push_back({*finding});
    if (condition_) all.push_back({*condition_});
    for (const auto& entry : events_)
      if (route_.clusters.scheduler.timestamp() < entry.second.until) all.push_back(entry.second);
    return all;
  }

  void write_to_log(const Finding& finding) const {
    route_.clusters.context().log(log::Level::warn, finding.explanation(),
                                  {{"partition", to_string(route_.from)}, {"code", finding.type->code}});
  }

 private:
  const MergeRoute& route_;
  const FindingType* obstacle_ = &merge_found::blocked;
  std::optional<Finding> condition_;
  std::map<std::string_view, DatedFinding> events_;  // by code
};

// A partition's finding as one of its topic.
inline Finding of_topic(Finding finding, const TopicPartition& partition) {
  finding.subjects = {partition.topic};
  if (finding.is(merge_found::searching) || refuses_topic(finding)) return finding;  // about all partitions
  finding.partition = partition.partition;
  // It has the text of an exception, whose first sentence is the cause.
  if (finding.is(merge_found::blocked) && finding.remedy.empty()) {
    const auto end = finding.message.find(". ");
    finding.remedy = end == std::string::npos ? "Remove that cause. If the partition has stopped, restart the merge"
                                              : finding.message.substr(end + 2);
    finding.message = finding.message.substr(0, end);
  }
  finding.message = "partition " + std::to_string(partition.partition) + ": " + finding.message;
  return finding;
}

}  // namespace proxy
