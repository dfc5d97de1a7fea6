#pragma once
#include "proxy/jobs/copy/reading/concurrency.hpp"
#include "proxy/jobs/mirror/assessment/facts.hpp"

namespace proxy::assessment {

// The log end offsets. Throws RetriableError unless they are replicated and committed.
Async<std::vector<std::int64_t>> stable_ends(kafka::Client& client, std::string topic, std::int32_t partitions);

// Fills in the facts about partitions that need a look at their logs. Each call throws std::runtime_error if it fails.
class LogMeter {
 public:
  LogMeter(kafka::Client& source, kafka::Client& destination)
      : scheduler_(source.scheduler()),
        source_(source),
        destination_(destination),
        budget_(scheduler_),
        readers_(scheduler_, 256) {}

  // Compares both ends of the copy with the source.
  Async<> inspect(MirrorClusters& clusters, TopicFacts& topic, std::int32_t index,
                  std::shared_ptr<const TopicSettings> settings);

  // The copy gets `patience` to reach what the source has now.
  Async<> measure_lag(TopicFacts& topic, std::int32_t index, Scheduler::Duration patience);

  // Takes the source's end from the mirror's last report.
  // After measure_lag(), which began `elapsed` ago.
  Async<> measure_hold(TopicFacts& topic, std::int32_t index, Scheduler::Duration elapsed);
  Async<> recall_lag(TopicFacts& topic, std::int32_t index);

  // After measure_lag(). Whether compaction has removed some of the records that the copy lacks.
  Async<bool> has_gap_in_backlog(const TopicFacts& topic, std::int32_t index);

  // For `reverse`: compares the former source, which is the destination, with the cutover.
  Async<> compare_with_cutover(TopicFacts& topic);

 private:
  Async<> compare_with_cutover(TopicFacts& topic, std::int32_t index);

  Scheduler& scheduler_;
  kafka::Client& source_;
  kafka::Client& destination_;
  verification::ReadBudget budget_;
  Semaphore readers_;  // limits the partitions that hold a Fetch response
};

// Removes those of the reported groups that have an offset by now, from a mirror or an operator.
Async<> confirm_missing_groups(Facts& facts, kafka::Client& destination);

// Finds the groups that differ only because they have committed past the end of the source's log.
Async<> find_commits_past_end(Facts& facts, kafka::Client& source);

// Finds where the groups are safe, if their offsets have not waited for a topic of the list.
Async<> find_rewinds(Facts& facts, kafka::Client& destination, const StoredRecords& records,
                     const ReportValues& values);

// Finds the topics that were promoted to `source` and deleted there, and whose former source is still live.
Async<> find_deleted_since_promotion(Facts& facts, kafka::Client& source, const StoredRecords& source_records,
                                     const kafka::Metadata& destination);

}  // namespace proxy::assessment
