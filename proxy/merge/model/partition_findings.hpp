#pragma once
#include "proxy/merge/model/context.hpp"
#include "proxy/merge/model/findings.hpp"

namespace proxy {

// What has happened to a partition, also under earlier owners: the last finding of each type, for a day.
class PartitionFindings {
 public:
  explicit PartitionFindings(const MergeRoute& route) : route_(route) {}

  // Logs it, unless it is the same as the last one.
  void add(Finding finding) {
    const auto last = events_.find(finding.type->code);
    if (last == events_.end() || last->second.finding.message != finding.message) write_to_log(finding);
    add_logged(std::move(finding));
  }
  // The end is rounded, so that a finding that recurs does not change the stored position each time.
  void add_logged(Finding finding) {
    constexpr std::int64_t hour = 3'600'000;
    restore({std::move(finding), (route_.clusters.scheduler.timestamp() / hour + 25) * hour});
  }
  void restore(const DatedFinding& dated) { events_.insert_or_assign(dated.finding.type->code, dated); }

  // A finding that holds only while this owner sees its cause. It is logged when it begins.
  void set_condition(std::optional<Finding> finding) {
    if (finding && !condition_) write_to_log(*finding);
    condition_ = std::move(finding);
  }
  bool has_condition() const { return condition_.has_value(); }

  // The type of whatever the partition waits for next.
  void set_obstacle(const FindingType& type) { obstacle_ = &type; }

  std::vector<DatedFinding> all(const PartitionStatus& status) const {
    std::vector<DatedFinding> all;
    if (status.is_stuck || status.state == PartitionStatus::State::stopped)
      all.push_back({{obstacle_, Severity::problem, {}, status.reason}});
    if (condition_) all.push_back({*condition_});
    for (const auto& entry : events_)
      if (route_.clusters.scheduler.timestamp() < entry.second.until) all.push_back(entry.second);
    return all;
  }

 private:
  void write_to_log(const Finding& finding) const {
    log::warn(
        finding.explanation(),
        {{"mirror", route_.clusters.config.name}, {"partition", to_string(route_.from)}, {"code", finding.type->code}});
  }

  const MergeRoute& route_;
  const FindingType* obstacle_ = &merge_found::blocked;
  std::optional<Finding> condition_;
  std::map<std::string, DatedFinding> events_;  // by code
};

// A partition's finding as one of its topic.
inline Finding of_topic(Finding finding, const TopicPartition& partition) {
  finding.subjects = {partition.topic};
  finding.message = "partition " + std::to_string(partition.partition) + ": " + finding.message;
  return finding;
}

}  // namespace proxy
