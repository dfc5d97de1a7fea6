#pragma once
#include "proxy/mirror/cutover/run.hpp"
#include "proxy/mirror/sync/topic_config.hpp"

namespace proxy::cutover {

// Makes the topics of one cluster refuse writes, through max.message.bytes.
//
// It closes in two stages, because a transaction whose marker is refused stays unfinished until its coordinator moves.
// The first stage admits markers, and with them records of a few bytes. Each call is one attempt, and throws
// RetriableError if it has to be repeated.
class Fence {
 public:
  using GuardOf = std::function<kafka::SendGuard(const SelectedTopic&)>;

  // Topics are addressed by `name` and `partitions`.
  Fence(kafka::Client& client, GuardOf guard_of)
      : client_(client),
        guard_of_(std::move(guard_of)),
        is_old_(client.scheduler(), [this] { return is_before_2_6(); }) {}

  Async<> refuse_records(const Topics& topics);
  // Requires that no transaction is open, and that nothing is appended for a second.
  Async<> require_quiet(const Topics& topics);
  Async<> refuse_markers(const Topics& topics);
  Async<> lift(const SelectedTopic& topic, TopicRecord::Unfenced original);

  Async<std::vector<kafka::TopicConfig>> configs_at_leaders(const std::string& topic);
  // Throws FatalError if the fence would harm the topic, and kafka::Error if it is not permitted.
  Async<> check(const SelectedTopic& topic);
  // The log end offsets, in the order of partitions_of(). Requires that they are replicated and committed.
  Async<std::vector<std::int64_t>> stable_ends(const Topics& topics);
  // Warns of the transactions that still owe these topics a marker.
  Async<> report_unfinished(const Topics& topics, Report& report);

 private:
  Async<bool> is_before_2_6();
  Async<> set(const SelectedTopic& topic, std::int64_t size);
  Async<> probe(TopicPartition partition, kafka::Leader leader, std::int64_t size);
  Async<std::vector<std::int64_t>> require_no_transactions(const Topics& topics);

  kafka::Client& client_;
  GuardOf guard_of_;
  Coalesced<bool> is_old_;
  std::map<std::string, Scheduler::Time> ending_since_;  // by transactional id
};

TopicRecord::Unfenced unfenced_value(const kafka::TopicConfig& config);

}  // namespace proxy::cutover
