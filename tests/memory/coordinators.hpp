#pragma once
#include "tests/memory/classic_group.hpp"
#include "tests/memory/consumer_group.hpp"

// The state of groups and transactions. It is kept beside the internal topics, whose leaders are the coordinators and
// whose logs stay empty.
namespace memory {

struct State;

inline const std::string offsets_topic = "__consumer_offsets", transactions_topic = "__transaction_state";

struct Groups {
  struct Group {
    kafka::GroupType type = kafka::GroupType::classic;
    kafka::GroupOffsets offsets = {};
    std::vector<kafka::GroupMember> scripted = {};  // the members that a test has set. They never rebalance or expire
    ClassicGroup classic = {};
    ConsumerGroup consumer = {};

    bool is_empty() const { return scripted.empty() && classic.is_empty() && consumer.is_empty(); }
    kafka::GroupDescription describe() const;
    kafka::Code commit_error(const kafka::Membership& sender) const;
  };

  // Null if the group does not exist.
  const Group* find(const std::string& id) const;
  void forget_topic(const std::string& topic);
  // To be called before the broker stops.
  void unload(State& cluster, std::int32_t node);
  // Ends sessions and rebalances at their deadlines.
  proxy::Async<> supervise(State& cluster);

  std::map<std::string, Group> by_id;
  std::uint64_t joins = 0;
  proxy::Signal joined;  // the supervision sleeps while no group has members
};

class Transactions {
 public:
  enum class Phase { complete, ongoing, prepare_commit, prepare_abort };

  struct Transaction {
    std::int64_t producer_id;
    std::int16_t epoch = 0;
    Phase phase = Phase::complete;
    Time deadline = {};
    std::set<kafka::TopicPartition> partitions = {};               // that are still to get a marker
    std::map<std::string, kafka::GroupOffsets> offsets = {};       // by group
    std::map<kafka::TopicPartition, std::int32_t> sequences = {};  // the producer's next ones
    std::set<kafka::TopicPartition> refused = {};                  // markers that the coordinator has given up
    std::int32_t refused_in_epoch = -1;                            // of the coordinator
    kafka::TransactionOutcome outcome = kafka::TransactionOutcome::none;
    std::int32_t timeout_ms = 60'000;
    std::int64_t start_time = -1;
    bool has_timed_out = false;    // and its producer does not know yet
    std::int16_t last_epoch = -1;  // InitProducerId with this epoch passes for a retry
  };

  explicit Transactions(State& cluster) : cluster_(cluster) {}

  std::int64_t next_producer_id() { return next_producer_id_++; }
  // The id's ongoing transaction, which begins now if there is none. Null if the coordinator refuses.
  Transaction* open(const std::string& id);
  bool end(const std::string& id, bool commits);
  bool is_ongoing(const std::string& id) const { return by_id.contains(id) && by_id.at(id).phase == Phase::ongoing; }

  // ---- Requests of producers, once they are authorized and at the coordinator. These throw Kafka's errors

  // InitProducerId. `current` is what a producer that raises its own epoch has; a new one has none.
  kafka::ProducerEpoch initialise(const std::string& id, std::int32_t timeout_ms, kafka::ProducerEpoch current);
  // AddPartitionsToTxn and AddOffsetsToTxn. Returns the ongoing transaction.
  Transaction& extend(const std::string& id, kafka::ProducerEpoch producer);
  // A leader's question whether the ongoing transaction has the partition.
  void verify(const std::string& id, kafka::ProducerEpoch producer, const kafka::TopicPartition& partition);
  // EndTxn.
  kafka::ProducerEpoch finish(const std::string& id, const kafka::TransactionEnd& request);

  // Sends the markers again that a partition could not take.
  void resume();
  // Aborts transactions at their deadlines, and repeats markers.
  proxy::Async<> supervise();
  void forget_topic(const std::string& topic);

  std::map<std::string, Transaction> by_id;

 private:
  Transaction& owned_by(const std::string& id, std::int64_t producer_id);
  // Throws unless the producer has the current epoch, and no markers are outstanding.
  Transaction& ready_for(const std::string& id, kafka::ProducerEpoch producer);
  // Raises the epoch for an abort that the producer has not asked for.
  void fence(Transaction& transaction) const;
  void send_markers(const std::string& id, Transaction& transaction);
  Time next_deadline() const;

  State& cluster_;
  std::int64_t next_producer_id_ = 1000;
  proxy::Signal changed_;
  Time wakes_at_ = Time::max();
};

}  // namespace memory
