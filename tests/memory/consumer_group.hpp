#pragma once
#include "tests/memory/options.hpp"
#include "tests/memory/subscription.hpp"

namespace memory {

// The members of a group of the consumer protocol, with the rules of Kafka's GroupMetadataManager and
// CurrentAssignmentBuilder. They all read one topic, whose partitions go to them in turn.
class ConsumerGroup {
 public:
  static constexpr std::chrono::milliseconds heartbeat_interval{5000}, session_timeout{45'000};

  struct Heartbeat {
    std::string client_id;
    kafka::Membership sender;         // the generation is the member's epoch, and 0 joins
    bool is_full;                     // no field is left out as unchanged
    std::optional<Partitions> owned;  // nothing: unchanged
  };
  struct Reply {
    std::int32_t epoch = 0;
    std::optional<Partitions> assignment = {};  // nothing: unchanged
  };

  // Throws Kafka's errors.
  Reply heartbeat(const Heartbeat& request, std::int32_t partitions, Time now);
  kafka::Code commit_error(const kafka::Membership& sender) const;
  void expire(Time now);
  // Another broker loads the group, so the sessions begin anew.
  void reload(Time now);

  bool is_empty() const { return members_.empty(); }
  kafka::GroupDescription describe() const;

  std::string topic;

 private:
  struct Member {
    std::string client_id;
    Time seen_at = {};
    std::int32_t epoch = 0, previous_epoch = 0;
    Partitions assigned = {}, revoking = {};
  };

  void reconcile(const Heartbeat& request, std::int32_t partitions);

  std::int32_t epoch_ = 0;
  std::map<std::string, Member> members_;  // by id
};

}  // namespace memory
