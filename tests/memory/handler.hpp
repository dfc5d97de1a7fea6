#pragma once
#include "proxy/kafka/client/broker.hpp"
#include "tests/memory/state.hpp"

namespace memory {

// What one broker does with one principal's requests. The calls are those of kafka::Broker, with the results and
// errors that the socket implementation makes of a real broker's responses.
class Handler {
 public:
  using Nothing = kafka::Nothing;
  using TopicPartition = kafka::TopicPartition;
  using Step = std::pair<std::vector<Bytes>, kafka::Markers>;  // of a pipelined write

  Handler(State& cluster, std::int32_t node, const std::string& principal)
      : cluster_(cluster), node_(node), principal_(principal) {}

  State& cluster() const { return cluster_; }

  // ---- log_requests.cpp

  std::int64_t offset_at(const TopicPartition& partition, kafka::Leader leader, std::int64_t timestamp) const;
  std::int64_t list_offset(const TopicPartition& partition, kafka::Leader leader, kafka::OffsetSpec spec) const;
  kafka::EpochEnd epoch_end(const TopicPartition& partition, kafka::Leader leader, std::int32_t epoch) const;
  kafka::Fetched fetch(const TopicPartition& partition, kafka::Leader leader, const kafka::FetchRequest& request) const;
  std::vector<kafka::ProducerState> describe_producers(const TopicPartition& partition) const;
  std::int64_t log_size(const TopicPartition& partition) const;
  kafka::Produced produce(const TopicPartition& partition, kafka::Leader leader, const Bytes& batch) const;
  // With acks=0. A refusal closes the connection.
  void produce_unacknowledged(const TopicPartition& partition, kafka::Leader leader, const Bytes& batch) const;
  // `adds_partition`: from Produce version 12 on, the leader adds the partition to the transaction.
  kafka::Produced produce_in_transaction(const std::string& id, const TopicPartition& partition, kafka::Leader leader,
                                         const Bytes& batch, bool adds_partition) const;
  Nothing write_markers(const TopicPartition& partition, kafka::Markers markers) const;
  bool closes_after_refusal() const;
  Nothing write_pipelined(const TopicPartition& partition, kafka::Leader leader, const std::vector<Step>& steps) const;
  Nothing delete_records(const TopicPartition& partition, std::int64_t before) const;

  // ---- admin_requests.cpp

  kafka::Features features() const { return cluster_.options.features; }
  kafka::FeatureLevels feature_levels() const { return cluster_.options.feature_levels; }
  kafka::LowestVersions lowest_versions() const { return cluster_.options.lowest_versions; }
  Nothing require_apis() const { return {}; }
  kafka::Metadata metadata(const std::optional<std::set<std::string>>& topics) const;
  kafka::TopicConfig describe_broker_config(std::int32_t node) const;
  kafka::TopicConfig describe_config(const std::string& topic) const;
  kafka::Configs describe_defaults(const std::string& topic) const;
  std::int16_t create_topic(const std::string& topic, kafka::TopicShape shape, const kafka::Configs& configs,
                            kafka::AdminMode mode) const;
  kafka::Configs describe_new_topic(const std::string& topic) const;
  bool create_partitions(const std::string& topic, std::int32_t total) const;
  Nothing reassign(const TopicPartition& partition, const std::vector<std::int32_t>& replicas) const;
  Nothing alter_config(const std::string& topic, const kafka::ConfigChanges& changes, kafka::AdminMode mode) const;
  Nothing delete_topic(const std::string& name, mapping::TopicId id) const;

  // ---- group_requests.cpp

  config::HostPort find_coordinator(const std::string& key, kafka::CoordinatorType type) const;
  std::vector<kafka::Group> list_groups() const;
  std::shared_ptr<const kafka::GroupOffsets> group_offsets(const kafka::Group& group) const;
  std::map<TopicPartition, kafka::Error> commit_offsets(const kafka::Group& group,
                                                        const kafka::GroupOffsets& offsets) const;
  std::set<std::string> topics_with_pending_offsets(const std::string& group) const;
  std::vector<kafka::GroupMember> describe_classic_group(const std::string& group) const;
  kafka::Subscription describe_subscription(const kafka::Group& group) const;
  kafka::GroupDescription describe_group(const kafka::Group& group) const;
  proxy::Promise<ClassicGroup::Joined> join_group(const std::string& group, const ClassicGroup::Join& request) const;
  proxy::Promise<std::string> sync_group(const std::string& group, const kafka::Membership& sender,
                                         const ClassicGroup::ByMember& assignments) const;
  void heartbeat(const std::string& group, const kafka::Membership& sender) const;
  Nothing remove_placeholder(const std::string& group, const std::vector<std::string>& member_ids) const;
  void leave_group(const std::string& group, const std::string& member_id) const;
  void commit_in_transaction(const std::string& id, kafka::ProducerEpoch producer, const kafka::Group& group,
                             const kafka::GroupOffsets& offsets, bool adds_group) const;
  // The group for a ConsumerGroupHeartbeat.
  ConsumerGroup& consumer_group(const std::string& group, bool is_joining) const;
  std::vector<std::string> list_transactions(const kafka::TransactionFilter& filter) const;
  kafka::Transaction describe_transaction(const std::string& id) const;
  // An empty `id` stands for an idempotent producer.
  kafka::ProducerEpoch init_producer_id(const std::string& id, std::int32_t timeout_ms,
                                        kafka::ProducerEpoch current) const;
  Nothing add_partitions_to_transaction(const std::string& id, kafka::ProducerEpoch producer,
                                        const std::set<TopicPartition>& partitions) const;
  Nothing add_offsets_to_transaction(const std::string& id, kafka::ProducerEpoch producer,
                                     const std::string& group) const;
  kafka::ProducerEpoch end_transaction(const std::string& id, kafka::TransactionEnd end) const;

  // ---- security_requests.cpp

  kafka::Permissions permissions(const std::string& topic) const;
  Nothing probe_group(const std::string& group, kafka::Permission permission) const;
  std::optional<kafka::Acls> describe_acls() const;
  kafka::RefusedAcls create_acls(const std::vector<kafka::Acl>& acls) const;
  Nothing delete_acls(const std::vector<kafka::Acl>& acls) const;
  bool may_allow_everyone(std::int32_t node) const;
  kafka::Quotas describe_quotas() const;
  Nothing alter_quotas(const kafka::QuotaChanges& changes) const;
  kafka::ScramUsers describe_scram_users() const;

 private:
  enum class MinIsr { ignored, required };

  kafka::Produced append(const TopicPartition& partition, kafka::Leader leader, const Bytes& batch,
                         MinIsr min_isr) const;
  State::Located writable(const TopicPartition& partition, kafka::Leader leader) const;
  kafka::Produced write(State::Located at, const Bytes& batch, MinIsr min_isr) const;
  void ask_coordinator(const std::string& id, kafka::ProducerEpoch producer, const TopicPartition& partition,
                       bool adds_partition) const;
  enum class Role { leader, replica };

  // By the ACLs that this broker has seen.
  bool may(kafka::Permission permission, Resource resource, std::string_view name = cluster_resource) const;
  void require(kafka::Permission permission, Resource resource, std::string_view name = cluster_resource) const;
  // By the controller's, to which brokers forward every change.
  bool controller_allows(kafka::Permission permission, Resource resource,
                         std::string_view name = cluster_resource) const;
  void require_at_controller(kafka::Permission permission, Resource resource,
                             std::string_view name = cluster_resource) const;

  // The partition, if this broker has that role in that leader epoch. -1 is any epoch.
  State::Located hosted(const TopicPartition& partition, Role role, std::int32_t epoch = -1) const;
  void require_topic_id(const std::string& topic, mapping::TopicId id) const;
  void apply_policy(const std::string& topic, const kafka::Configs& configs) const;
  kafka::Configs without_ignored(kafka::Configs configs) const;
  void require_api(const char* name, bool is_offered) const;
  bool coordinates(const std::string& internal_topic, const std::string& key) const;
  // Checks Describe and that this broker is the coordinator. Null if the group does not exist.
  const Groups::Group* described_group(const std::string& id) const;
  // The same with Read, for a member's request. One that joins creates the group, and gives an empty one its type.
  Groups::Group* joined_group(const std::string& id, std::optional<kafka::GroupType> joins_as = {}) const;

  // Checks Write on the transactional id, and that this broker is its coordinator.
  Transactions& coordinator_of(const std::string& id) const;

  State& cluster_;
  std::int32_t node_;
  const std::string& principal_;
};

}  // namespace memory
