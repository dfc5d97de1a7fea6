#pragma once
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "config/types/cluster.hpp"
#include "config/types/state_topic.hpp"
#include "proxy/kafka/client/types.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"
#include "proxy/state/topic/advice.hpp"

namespace proxy {

// Makes the state topic where it is missing, and holds an existing one against what it must be: compacted and nothing
// else, since a record that is deleted while its id is in use gives the id to somebody else; and with the configured
// number of partitions, since a record's partition follows from it.
class StateTopicSetup {
 public:
  struct Attempt {
    enum class Kind {
      done,     // it is there, as it must be, and every partition has a leader
      made,     // a moment ago: brokers are about to know it
      again,    // not yet: `reason` says why
      refused,  // trying again does not help: `reason` says what does
    };
    Kind kind;
    std::string reason;
    FailureCause cause = FailureCause::other;
  };

  // `expiration` of salts: a reader that lags so long must still see what was deleted.
  StateTopicSetup(const config::Destination& destination, const config::StateTopic& config,
                  std::chrono::milliseconds expiration)
      : destination_(destination),
        config_(config),
        expiration_(expiration),
        advice_(destination, config),
        location_{config.topic} {}

  enum class Use {
    serve,
    read,  // nothing is made, and the topic is taken as it is
  };
  // One attempt; at most half a minute, and a second after `is_stopping`.
  Attempt prepare(Use use, const std::atomic<bool>& is_stopping);

  // As the cluster has it, once prepared.
  std::int32_t partitions() const { return partitions_; }
  const state_topic::Location& location() const { return location_; }

 private:
  using Metadata = KafkaOwned<const rd_kafka_metadata_t, rd_kafka_metadata_destroy>;
  struct Creation {
    Attempt attempt;
    bool may_concern_settings = false;  // the destination has refused the topic, and may take it with fewer settings
  };

  Attempt fetch_metadata(Metadata& metadata, const std::atomic<bool>& is_stopping);
  Attempt locate(const std::atomic<bool>& is_stopping);
  Attempt look(Use use, const std::atomic<bool>& is_stopping);
  Attempt create(int brokers, const std::atomic<bool>& is_stopping);
  Creation create_with(const kafka::Configs& settings, int copies, int brokers, const std::atomic<bool>& is_stopping);
  Attempt judge_creation(rd_kafka_resp_err_t error, const char* text, int copies, int brokers);
  void warn_of_few_copies(int brokers) const;
  Attempt check_configs(const std::atomic<bool>& is_stopping);
  Attempt not_yet(std::string reason);
  KafkaEvent wait_for(rd_kafka_queue_t* queue, const std::atomic<bool>& is_stopping);

  const config::Destination& destination_;
  const config::StateTopic& config_;
  std::chrono::milliseconds expiration_;
  state_topic::Advice advice_;
  state_topic::Location location_;
  KafkaClient client_;
  std::string login_failure_;  // the last one
  std::int32_t partitions_ = 0;
  int copies_ = 0;                                             // of the partition that has the fewest
  std::optional<std::chrono::steady_clock::time_point> made_;  // when we made it
  bool has_warned_ = false;
};

}  // namespace proxy
