#pragma once
#include "codec/records.hpp"
#include "config/types/cluster.hpp"
#include "tests/memory/batch.hpp"
#include "tests/memory/network.hpp"
#include "tests/memory/options.hpp"

namespace memory {

enum class Acks { leader, all };

// A Kafka cluster in memory. Clients reach it through the Network. The methods here are what administrators and
// applications do: they take no time, and every broker sees their changes at once. Those with a principal obey the
// ACLs and the configuration as the responsible broker sees them, and return whether it accepted. The others throw
// kafka::Error if the topic does not exist or an argument is invalid, and work while brokers are stopped.
class Cluster : public Policies {
 public:
  using Partition = kafka::TopicPartition;

  Cluster(Network& network, Options options);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;
  ~Cluster();

  config::Cluster config() const;
  const std::string& id() const;
  const Options& options() const;
  std::vector<std::int32_t> nodes() const;
  // Where the broker listens.
  config::HostPort address(std::int32_t node) const;
  // Lets every broker see the changes that are on their way.
  void propagate();

  // ---- Topics

  void create_topic(const std::string& name, std::int32_t partitions, std::int16_t replication_factor,
                    kafka::Configs configs = {});
  void delete_topic(const std::string& name);
  void add_partitions(const std::string& name, std::int32_t total);
  // A reassignment that has finished: every broker has a replica, in sync.
  void add_replicas(const Partition& partition);
  void reassign(const Partition& partition, const std::vector<std::int32_t>& replicas);
  bool has_topic(const std::string& name) const;
  std::vector<std::string> topics() const;
  mapping::TopicId topic_id(const std::string& name) const;
  // As an upgrade of the brokers does. Zero takes the id away.
  void set_topic_id(const std::string& name, mapping::TopicId id);
  std::int32_t partitions(const std::string& name) const;
  void alter_config(const std::string& name, const kafka::ConfigChanges& changes);
  // The controller's overrides, over Options::topic_defaults.
  kafka::TopicConfig topic_config(const std::string& name) const;

  // ---- Security

  void add_acl(kafka::Acl acl);
  void remove_acl(const kafka::Acl& acl);
  // The controller's. The reference is valid until they change.
  const kafka::Acls& acls() const;
  // By the controller's ACLs. The cluster's name is "kafka-cluster".
  bool may(const std::string& principal, kafka::Acl::Resource resource, const std::string& name,
           kafka::Permission permission) const;
  kafka::Quotas& quotas();
  kafka::ScramUsers& scram_users();

  // ---- Logs

  // Appends one batch, and returns its base offset.
  std::optional<std::int64_t> produce(const std::string& principal, const Partition& partition,
                                      const std::vector<codec::Record>& records, Acks acks = Acks::all,
                                      const codec::BatchOptions& options = {});
  // Whether produce() would accept one record with a key and a value of a few bytes.
  bool accepts_writes(const std::string& principal, const Partition& partition) const;
  // Appends an aborted transaction, which takes `count` offsets and one for its marker. Nothing refuses it.
  void append_aborted(const Partition& partition, std::int32_t count);
  void delete_records(const Partition& partition, std::int64_t before);
  // What a read_committed consumer receives from the log start on.
  std::vector<Stored> read(const Partition& partition) const;
  std::int64_t log_start(const Partition& partition) const;
  std::int64_t log_end(const Partition& partition) const;
  std::int64_t high_watermark(const Partition& partition) const;
  std::int64_t last_stable(const Partition& partition) const;
  std::size_t segment_count(const Partition& partition) const;
  std::int64_t size(const Partition& partition) const;    // bytes
  std::int32_t leader(const Partition& partition) const;  // -1 if it is offline
  std::vector<std::int32_t> replicas(const Partition& partition) const;

  // ---- Transactions

  // AddPartitionsToTxn, which begins a transaction if none is open. It needs Write on the id and on the topic.
  bool add_to_transaction(const std::string& principal, const std::string& id, const Partition& partition);
  // Adds the partition first, unless the transaction has it.
  std::optional<std::int64_t> produce_in_transaction(const std::string& principal, const std::string& id,
                                                     const Partition& partition,
                                                     const std::vector<codec::Record>& records);
  // AddOffsetsToTxn and TxnOffsetCommit.
  bool commit_in_transaction(const std::string& principal, const std::string& id, const std::string& group,
                             const Partition& partition, std::int64_t offset);
  // True if the coordinator has accepted the outcome; its markers may come later. False if it is unavailable, or if no
  // transaction is open. After a timeout, an id refuses everything until this call has returned false.
  bool end_transaction(const std::string& id, bool commits);
  bool has_open_transaction(const std::string& id) const;
  // The ids with a marker that max.message.bytes has refused. They stay in PrepareCommit or PrepareAbort until their
  // coordinator is restarted.
  std::set<std::string> hanging_transactions() const;

  // ---- Groups

  // As a member of the group.
  void commit(const std::string& group, const Partition& partition, std::int64_t offset, std::string metadata = {},
              std::int32_t leader_epoch = -1);
  // -1 if there is none.
  std::int64_t committed(const std::string& group, const Partition& partition) const;
  kafka::GroupOffsets commits(const std::string& group) const;
  void delete_group(const std::string& group);
  // Members that never rebalance or expire. While a group has them, it refuses OffsetCommit requests.
  void set_members(const std::string& group, std::vector<kafka::GroupMember> members,
                   kafka::GroupType type = kafka::GroupType::classic);
  std::vector<kafka::GroupMember> members(const std::string& group) const;

  // ---- Faults

  // The broker leaves every ISR. Another member leads its partitions, and those without one are offline.
  void stop_broker(std::int32_t node);
  // The broker joins its ISRs at once, and leads the partitions that went offline with it.
  void start_broker(std::int32_t node);
  bool is_running(std::int32_t node) const;
  void stop();
  void start();
  // Replaces the cluster by an empty one with the same addresses, options and policies, and starts it.
  void rebuild(std::string new_id);
  // Gives an empty cluster the topics, topic ids, logs and commits of another, as cloned disks would.
  void copy_disks(const Cluster& original);
  // `key` is a topic's or a broker's name of a setting, such as retention.ms, log.retention.ms or log.cleaner.enable.
  void set_broker_default(std::int32_t node, const std::string& key, const std::string& value);
  // Changes the address in Metadata and FindCoordinator responses. The broker listens where it did.
  void advertise(std::int32_t node, config::HostPort address);
  // The leader loses what is above the high watermark, and leads in a new epoch.
  void lose_tail(const Partition& partition);
  // The same with the batches that reach beyond `end`, although they were acknowledged.
  void elect_unclean(const Partition& partition, std::int64_t end);
  // Ends `are_followers_stalled`.
  void resume_followers();
  // OffsetForLeaderEpoch answers -1 for the current epoch until the next append (KAFKA-15608).
  void forget_leader_epoch(const Partition& partition);

 private:
  void build(Options options);

  Network& network_;
  std::shared_ptr<State> state_;
  std::vector<proxy::Async<>> tasks_;
};

}  // namespace memory
