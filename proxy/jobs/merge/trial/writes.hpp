#pragma once
#include "codec/record_batch.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy::merge_trial {

// The steps of the trial that use one scratch partition. Each is a trial::Experiment. A step begins with a batch
// without a producer ID, which shows that the partition takes writes, and where the step's own batches must land.
class Writes {
 public:
  using Restriction = Async<std::string>;

  Writes(kafka::Client& destination, std::string topic, std::optional<std::int16_t> replication_factor)
      : client_(destination), partition_{std::move(topic), 0}, replication_factor_(replication_factor) {}

  const std::string& topic() const { return partition_.topic; }

  Restriction create();
  Restriction repeat_negative_id() { return with_retries(&Writes::repeat_negative_id_at); }
  Restriction send_refusable() { return with_retries(&Writes::send_refusable_at); }
  Restriction recover() { return with_retries(&Writes::recover_at); }
  Restriction send_run() { return with_retries(&Writes::send_run_at); }
  Restriction find_topic_id();

 private:
  using Batch = std::vector<std::byte>;
  using Attempt = Async<> (Writes::*)(kafka::Leader);

  Restriction with_retries(Attempt attempt);
  Async<> attempt_once(Attempt attempt, kafka::Freshness freshness);

  Async<> repeat_negative_id_at(kafka::Leader leader);
  Async<> send_refusable_at(kafka::Leader leader);
  Async<> recover_at(kafka::Leader leader);
  Async<> send_run_at(kafka::Leader leader);

  // A batch of one record. With a sequence it has the trial's negative producer ID, and otherwise none.
  Batch new_batch(std::optional<std::int32_t> sequence = {}) const;
  // These return the offset after the batch.
  Async<std::int64_t> append(kafka::Leader leader, Batch batch);
  Async<std::int64_t> append_without_id(kafka::Leader leader) { return append(leader, new_batch()); }
  // Throws FatalError unless the log has these batches from `offset` on.
  Async<> require_stored(kafka::Leader leader, std::int64_t offset, const std::vector<Batch>& batches);
  // Throws FatalError unless the broker rejects the batch as invalid. `what` names it in the error.
  Async<> require_rejected(kafka::Leader leader, Batch batch, const char* what);

  kafka::Client& client_;
  kafka::TopicPartition partition_;
  std::optional<std::int16_t> replication_factor_;
};

}  // namespace proxy::merge_trial
