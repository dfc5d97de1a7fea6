#pragma once
#include <memory>
#include <variant>

#include "proxy/base/scheduler.hpp"
#include "proxy/kafka/client/error.hpp"
#include "proxy/kafka/client/registry.hpp"
#include "proxy/kafka/client/security_types.hpp"
#include "proxy/kafka/client/types.hpp"

// The seam under the Client. proxy/kafka/clusters/wire/ implements it with sockets, and tests/memory/ with a cluster in
// memory.
namespace proxy::kafka {

using Nothing = std::monostate;

// The requests to one address. Each call is one attempt that ends within a timeout, and throws Error if it fails. The
// arguments are copied before the call returns, except for a batch. A cancelled write may still take effect.
class Broker {
 public:
  virtual ~Broker() = default;

  // ---- The broker and the cluster

  virtual Async<Features> features() = 0;
  virtual Async<FeatureLevels> feature_levels() = 0;
  virtual Async<LowestVersions> lowest_versions() = 0;
  // Throws `unsupported_api` unless the broker offers every API for `use`, apart from those in Features.
  virtual Async<Nothing> require_apis(Use use) = 0;
  // Without `topics`: all that the principal may describe.
  virtual Async<Metadata> metadata(std::optional<std::set<std::string>> topics) = 0;
  virtual Async<TopicConfig> describe_broker_config(std::int32_t node) = 0;

  // ---- Logs

  virtual Async<std::int64_t> list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec) = 0;
  // The first committed offset with this timestamp or a later one. -1: there is none.
  virtual Async<std::int64_t> offset_at(const TopicPartition& partition, Leader leader, std::int64_t timestamp) = 0;
  virtual Async<EpochEnd> epoch_end(const TopicPartition& partition, Leader leader, std::int32_t epoch) = 0;
  virtual Async<Fetched> fetch(TopicPartition partition, Leader leader, FetchRequest request) = 0;
  virtual Async<std::vector<ProducerState>> describe_producers(const TopicPartition& partition) = 0;
  // The bytes of the broker's replica on its disk.
  virtual Async<std::int64_t> log_size(const TopicPartition& partition) = 0;
  // Uses acks=all. A partition's batches of one kind are appended in the order of the calls.
  virtual Async<Produced> produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                                  BatchKind kind, SendGuard guard) = 0;
  // Returns the result of the last batch. Not ordered with any other write.
  virtual Async<Produced> produce_run(const TopicPartition& partition, Leader leader, BatchRun batches,
                                      SendGuard guard) = 0;
  // What a listener of the proxy makes of a producer ID in the partition. Nothing: it does not know yet, or cannot say.
  virtual Async<std::optional<std::int64_t>> stored_id(const TopicPartition& partition, Leader leader,
                                                       std::int64_t producer_id) = 0;
  virtual Async<Nothing> write_markers(const TopicPartition& partition, Markers markers, SendGuard guard) = 0;
  // Not ordered with any other write.
  virtual Async<Nothing> write_pipelined(const TopicPartition& partition, Leader leader, PipelinedWrite write,
                                         SendGuard guard) = 0;
  // Whether a Produce request with acks=0 that the broker refuses ends its connection, which a gateway can prevent.
  virtual Async<bool> closes_after_refusal(const std::string& topic, Leader leader) = 0;
  virtual Async<Nothing> delete_records(const TopicPartition& partition, std::int64_t before, SendGuard guard) = 0;

  // ---- Topics

  virtual Async<TopicConfig> describe_config(const std::string& topic) = 0;
  // The values that the topic would have at this broker without settings of its own. For a setting that the topic has,
  // the default is missing if the broker takes it from another setting, as retention.ms from log.retention.hours.
  virtual Async<Configs> describe_defaults(const std::string& topic) = 0;
  // The topic's replication factor. -1 if it exists already, or if the principal may not describe its configuration.
  virtual Async<std::int16_t> create_topic(const std::string& topic, TopicShape shape, Configs configs,
                                           AdminMode mode) = 0;
  // The settings that the topic would get if it were created without any. Empty if they may not be described.
  virtual Async<Configs> describe_new_topic(const std::string& topic) = 0;
  // False: the topic has that many partitions already.
  virtual Async<bool> create_partitions(const std::string& topic, std::int32_t total, SendGuard guard) = 0;
  // Returns when the controller has begun the move. Asking for the present replicas changes nothing.
  virtual Async<Nothing> reassign(const TopicPartition& partition, std::vector<std::int32_t> replicas,
                                  SendGuard guard) = 0;
  virtual Async<Nothing> alter_config(const std::string& topic, ConfigChanges changes, AdminMode mode,
                                      SendGuard guard) = 0;
  // Goes by the name if the id is zero. Succeeds if there is no such topic.
  virtual Async<Nothing> delete_topic(const std::string& topic, mapping::TopicId id, SendGuard guard) = 0;

  // ---- Groups and transactions. Apart from the first two, the broker must be the coordinator

  virtual Async<config::HostPort> find_coordinator(const std::string& key, CoordinatorType type) = 0;
  virtual Async<std::vector<Group>> list_groups() = 0;
  virtual Async<std::shared_ptr<const GroupOffsets>> group_offsets(const Group& group) = 0;
  // Returns the errors of single partitions. An error of the whole group is thrown.
  virtual Async<std::map<TopicPartition, Error>> commit_offsets(const Group& group, GroupOffsets offsets,
                                                                SendGuard guard) = 0;
  virtual Async<std::set<std::string>> topics_with_pending_offsets(const std::string& group) = 0;
  virtual Async<std::vector<GroupMember>> describe_classic_group(const std::string& group) = 0;
  // Of the consumer or the streams protocol. Its topics include those that a regular expression has matched. A share
  // group's are those that it has ever been assigned.
  virtual Async<Subscription> describe_subscription(const Group& group) = 0;
  // Of any protocol. Empty if the group does not exist.
  virtual Async<GroupDescription> describe_group(const Group& group) = 0;
  // JoinGroup and SyncGroup, which take the initial rebalance delay. Code::non_empty_group: it is not the only member.
  virtual Async<Membership> add_placeholder(const std::string& group, GroupProtocol protocol,
                                            std::int32_t session_timeout_ms, SendGuard guard) = 0;
  // An id with which a new dynamic member can join for `lifetime_ms`. Until then, no rebalance ends without it.
  virtual Async<std::string> reserve_member_id(const std::string& group, GroupProtocol protocol,
                                               std::int32_t lifetime_ms, SendGuard guard) = 0;
  // Removes it together with these members or reserved ids. Succeeds if they are gone.
  virtual Async<Nothing> remove_placeholder(const std::string& group, std::vector<std::string> member_ids) = 0;
  // Omits the transactional ids that the principal may not describe.
  virtual Async<std::vector<std::string>> list_transactions(TransactionFilter filter) = 0;
  virtual Async<Transaction> describe_transaction(const std::string& id) = 0;
  // Fences the id's previous producer.
  virtual Async<ProducerEpoch> init_producer_id(const std::string& id, std::int32_t timeout_ms, SendGuard guard) = 0;
  virtual Async<Nothing> add_offsets_to_transaction(const std::string& id, ProducerEpoch producer, std::string group,
                                                    SendGuard guard) = 0;
  // Returns the producer for the next transaction.
  virtual Async<ProducerEpoch> end_transaction(const std::string& id, TransactionEnd end, SendGuard guard) = 0;

  // ---- Security

  // An empty name stands for the cluster. The topic need not exist.
  virtual Async<Permissions> permissions(const std::string& topic) = 0;
  // Throws an authorization failure unless the principal has `read` or `describe` on the group.
  virtual Async<Nothing> probe_group(const std::string& group, Permission permission) = 0;
  // Nothing if the cluster has no authorizer. Throws `unsupported_api` if its authorizer does not list ACLs.
  virtual Async<std::optional<Acls>> describe_acls() = 0;
  // Returns the ACLs that the cluster does not accept. Other errors are thrown, and some ACLs may exist then.
  virtual Async<RefusedAcls> create_acls(std::vector<Acl> acls, SendGuard guard) = 0;
  virtual Async<Nothing> delete_acls(std::vector<Acl> acls, SendGuard guard) = 0;
  // False if allow.everyone.if.no.acl.found is off. Brokers show that it is set, but withhold its value.
  virtual Async<bool> may_allow_everyone(std::int32_t node) = 0;
  virtual Async<Quotas> describe_quotas() = 0;
  virtual Async<Nothing> alter_quotas(QuotaChanges changes, SendGuard guard) = 0;
  virtual Async<ScramUsers> describe_scram_users() = 0;
};

// What a client's addresses must lead to.
enum class Target {
  brokers,
  listener,  // of the proxy, for one source
  either,    // the first connection decides
};

// How one client reaches the brokers of a cluster.
class Transport {
 public:
  virtual ~Transport() = default;

  virtual Scheduler& scheduler() const = 0;

  // Connects on demand. Once `cluster_id` is not empty, a new connection to a broker of another cluster fails with
  // wrong_cluster(). The string outlives the broker.
  virtual std::shared_ptr<Broker> broker(const config::HostPort& address, const std::string& cluster_id) = 0;

  // Whom the brokers take this client for, or a description without "User:" if only they know it.
  virtual std::string principal() const = 0;

  virtual FetchPressure fetch_pressure() const = 0;

  // Whether the brokers are behind a listener of the proxy. Known once one has responded.
  virtual bool is_listener() const = 0;

  // Null: the cluster's settings name none.
  virtual SchemaRegistry* schema_registry() const = 0;
};

}  // namespace proxy::kafka
