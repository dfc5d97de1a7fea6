#pragma once
#include "proxy/mirror/readiness/assessment.hpp"
#include "proxy/mirror/readiness/recorded_topics.hpp"
#include "proxy/mirror/readiness/reports.hpp"
#include "proxy/mirror/verify/judge.hpp"
#include "proxy/mirror/verify/log_scanner.hpp"

namespace proxy::readiness {

// Adds the topic with what its record says against a failover. False: it is no copy whose lag could be measured.
bool add_topic(Assessment& result, const SelectedTopic& topic, const CurrentRecords& records);
void add_older_instances(Assessment& result, const std::vector<std::string>& instances);

// Measures one topic, for which add_topic() has returned true, in both clusters.
class TopicCheck {
 public:
  struct Shared {
    Assessment& result;
    const CurrentRecords& records;
    const std::map<TopicPartition, LastKnown>& reports;
    verification::ReadBudget budget;
    Semaphore readers;  // limits the partitions that hold a Fetch response
  };

  // `may_be_running`: false if the mirror's group is known to have no member for the topic.
  TopicCheck(Shared& shared, MirrorClusters& clusters, const SelectedTopic& topic, bool may_be_running);

  // Failures become reasons.
  Async<> run();

 private:
  Async<> check_topic();
  Async<> check_partition(TopicPartition partition);
  Async<> check_log_start(const TopicPartition& partition);
  Async<> measure_lag(const TopicPartition& partition);
  Async<std::optional<std::int64_t>> first_timestamp(const TopicPartition& partition, std::int64_t from,
                                                     std::int64_t to);
  void explain_backlog(const TopicPartition& partition);
  LastKnown report_of(const TopicPartition& partition) const;

  Shared& shared_;
  MirrorClusters& clusters_;
  const SelectedTopic& topic_;
  bool may_be_running_;
  AssessedTopic& assessed_;
  Findings& reasons_;
  std::shared_ptr<const TopicSettings> settings_;
  verification::CleanupRules rules_;
};

}  // namespace proxy::readiness
