#pragma once
#include "proxy/jobs/copy/model/instance.hpp"
#include "proxy/jobs/copy/reading/context.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

// `--once` gives up when nothing has advanced for this long: twice the longest session timeout.
inline constexpr std::chrono::minutes stall_max{10};

// `--once` of a mirror or a merge: waits until every partition is copied up to where the source ended at the start, or
// has failed. That includes the partitions of other instances.
class CatchUp {
 public:
  struct Topic {
    std::int32_t partitions;
    std::shared_ptr<const TopicSettings> settings;
  };

  // The instance that is waited for.
  class Subject {
   public:
    virtual ~Subject() = default;

    // The topics whose partitions are to be waited for. If a topic's `settings` pointer changes, as when the topic is
    // recreated, its finished partitions are waited for again.
    virtual std::map<std::string, Topic> ready_topics() = 0;
    // Whether more has to happen than the copying of those. `failed` has the topics with a failed partition.
    virtual bool has_pending_topics(const std::set<std::string>& failed) const = 0;
    virtual std::string topics_problem() const = 0;  // what holds that up
    // Whether work goes on that has to end before a partition can advance, and that has time limits of its own.
    virtual bool is_preparing() const { return false; }
    // Nothing while the partition is not assigned to this instance.
    virtual std::optional<PartitionStatus> owned(const TopicPartition& partition) const = 0;
    // -1: not known yet. Nothing: the partition will not reach `target`, and the log says why. Throws FatalError if the
    // log does not.
    virtual Async<std::optional<std::int64_t>> position_of(TopicPartition partition, std::int64_t target) = 0;
  };

  struct Result {
    CopiedPartitions copied;
    std::size_t failed = 0;             // partitions that have failed at any instance, plus one if the wait stalled
    std::size_t open_transactions = 0;  // partitions with offsets behind one

    MirrorOutcome outcome() const {
      if (failed > 0) return MirrorOutcome::failed;
      return open_transactions > 0 ? MirrorOutcome::copied_committed : MirrorOutcome::copied;
    }
  };

  CatchUp(Subject& subject, const Instance& instance, kafka::Client& source);

  // Gives up if nothing advances for minutes.
  Async<Result> run();

 private:
  void follow_topics();
  Async<> wait_for(TopicPartition partition);
  Async<std::int64_t> find_target(TopicPartition partition);
  std::shared_ptr<const TopicSettings> settings_of(const TopicPartition& partition) const;

  Subject& subject_;
  const Instance& instance_;
  kafka::Client& source_;
  Scheduler& scheduler_;
  std::map<std::string, Topic> topics_;
  Result result_;
  Scheduler::Time advanced_at_;
  std::set<std::string> failed_topics_;
  std::string last_error_;
  std::map<TopicPartition, std::int64_t> targets_;  // of the partitions that have reached them
  std::map<TopicPartition, Async<>> waits_;
};

}  // namespace proxy
