#pragma once
#include <algorithm>

#include "proxy/kafka/client/cluster.hpp"

namespace proxy::kafka {

struct GroupListing {
  std::vector<Group> groups;
  std::vector<Error> errors;  // one for each broker whose groups are missing
};

// A Kafka client for one cluster, on one thread. Callers work per partition, topic or group, and concurrent calls of
// one kind to one broker share a request. Every call throws Error if it fails, and none waits without a limit.
class Client {
 public:
  // `role` names the cluster in messages: "source" or "destination". The transport's scheduler must outlive the client,
  // and the client every call and every Fetched.
  Client(std::unique_ptr<Transport> transport, const config::Cluster& config, std::string role)
      : scheduler_(transport->scheduler()), cluster_(std::move(transport), config, std::move(role)) {}

  Scheduler& scheduler() const { return scheduler_; }
  const Cluster& cluster() const { return cluster_; }

  // Repeats `attempt(freshness)` after retriable errors, for a few seconds.
  template <typename Attempt>
  std::invoke_result_t<Attempt, Freshness> retry(Attempt attempt) {
    using namespace std::chrono_literals;
    const auto deadline = scheduler_.now() + 8s;
    auto freshness = Freshness::cached;
    for (auto backoff = 100ms;; backoff = std::min(2 * backoff, 800ms)) {
      try {
        co_return co_await attempt(freshness);
      } catch (const Error& error) {
        if (!error.is_retriable() || scheduler_.now() > deadline) throw;
      }
      freshness = Freshness::refreshed;
      co_await scheduler_.sleep_until(scheduler_.next_tick(backoff));
    }
  }

  // ---- Metadata (client.cpp)

  // Fetches the broker list, and checks that the reachable brokers offer the APIs for `use`.
  Async<> connect(Use use);

  // Throws unless the broker is reachable, belongs to the cluster, and accepts the TLS settings and credentials.
  Async<Features> probe_broker(std::int32_t node);

  // What all reachable brokers have.
  Async<Features> features();
  // What one broker has. That suffices for what differs between platforms, and waits for no broker that is down.
  Async<Features> platform_features();

  Async<FeatureLevels> feature_levels();
  // What every broker accepts. Throws if one does not respond.
  Async<LowestVersions> lowest_versions();

  // Fetches the metadata of all topics that the principal may describe.
  Async<> refresh_metadata();
  // Only of these. One that is missing or may not be described is cached with its error, and no partitions.
  Async<> refresh_metadata(const std::set<std::string>& topics);

  // The cache. It changes whenever the caller suspends.
  const Metadata& metadata() const { return cluster_.metadata(); }

  Async<TopicMetadata> topic(std::string name, Freshness freshness);
  // What one broker says, without the cache.
  Async<Metadata> metadata_at(std::int32_t node, std::set<std::string> topics);
  Async<Leader> leader(TopicPartition partition, Freshness freshness);

  // ---- Logs (logs.cpp): one attempt, at the given leader

  Async<std::int64_t> list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec);
  Async<std::int64_t> offset_at(const TopicPartition& partition, Leader leader, std::int64_t timestamp);  // see Broker
  Async<EpochEnd> epoch_end(TopicPartition partition, Leader leader, std::int32_t epoch);
  Async<Fetched> fetch(const TopicPartition& partition, Leader leader, FetchRequest request);
  Async<std::vector<ProducerState>> describe_producers(const TopicPartition& partition, Leader leader);
  Async<std::int64_t> log_size(const TopicPartition& partition, std::int32_t node);
  // Uses acks=all. A partition's batches of one kind are sent in the order of the calls. `batch` must outlive the call.
  Async<Produced> produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                          SendGuard guard, BatchKind kind = BatchKind::records);
  // Broker describes these two. The batches must outlive the call.
  Async<Produced> produce_run(const TopicPartition& partition, Leader leader, BatchRun batches, SendGuard guard);
  Async<std::optional<std::int64_t>> stored_id(const TopicPartition& partition, Leader leader,
                                               std::int64_t producer_id);
  // The response has the result of only one of the markers: check the log end offset afterwards.
  Async<> write_markers(const TopicPartition& partition, Leader leader, Markers markers, SendGuard guard);
  Async<> write_pipelined(const TopicPartition& partition, Leader leader, PipelinedWrite write, SendGuard guard);
  Async<bool> closes_after_refusal(const std::string& topic, Leader leader);  // see Broker
  Async<> delete_records(const TopicPartition& partition, Leader leader, std::int64_t before, SendGuard guard);

  // ---- Logs: with retries, at the current leader

  Async<std::int64_t> offset(const TopicPartition& partition, OffsetSpec spec);
  // Of a topic's first partitions.
  Async<std::vector<std::int64_t>> offsets(const std::string& topic, std::int32_t partitions, OffsetSpec spec);
  Async<Fetched> read(const TopicPartition& partition, FetchRequest request);

  // ---- Topics (topics.cpp)

  // With retries, from the topic's leaders, because each broker has its own defaults. See merge_configs().
  Async<TopicConfig> describe_config(const std::string& topic);
  // By leader. Throws if one of them does not respond.
  Async<std::map<std::int32_t, TopicConfig>> describe_config_at_leaders(std::string topic);
  Async<TopicConfig> describe_config_at(std::int32_t node, const std::string& topic);
  Async<TopicConfig> describe_broker_config(std::int32_t node);
  Async<Configs> describe_defaults_at(std::int32_t node, const std::string& topic);  // see Broker
  // The replication factor; see Broker.
  Async<std::int16_t> create_topic(const std::string& topic, TopicShape shape, Configs configs, AdminMode mode);
  Async<Configs> describe_new_topic(const std::string& topic);  // see Broker
  // False: the topic has that many partitions already.
  Async<bool> create_partitions(const std::string& topic, std::int32_t total, SendGuard guard);
  Async<> reassign(const TopicPartition& partition, std::vector<std::int32_t> replicas, SendGuard guard);  // see Broker
  Async<> alter_config(const std::string& topic, ConfigChanges changes, AdminMode mode, SendGuard guard = nullptr);
  // Goes by the id, so that a late request cannot delete a recreated topic. Without one, it goes by the name.
  Async<> delete_topic(const std::string& topic, mapping::TopicId id, SendGuard guard);

  // ---- Groups and transactions (groups.cpp): with retries, at the current coordinator

  Async<GroupListing> list_groups();  // one attempt at each broker
  // Committed offsets, or the start offsets of a share group. Empty if the group does not exist.
  Async<std::shared_ptr<const GroupOffsets>> group_offsets(const Group& group);
  // Returns the errors of the partitions that were refused.
  Async<std::map<TopicPartition, Error>> commit_offsets(Group group, GroupOffsets offsets, SendGuard guard);
  // The topics for which an unfinished transaction has sent offsets of the group. None before Kafka 2.5.
  Async<std::set<std::string>> topics_with_pending_offsets(const Group& group);
  // The members of a classic consumer group.
  Async<std::vector<GroupMember>> members(const std::string& group);
  Async<Subscription> subscription(Group group);
  Async<std::set<std::string>> share_group_topics(Group group);
  // Broker describes these. While this client has a placeholder in a group, it commits as that member.
  Async<GroupDescription> describe_group(const Group& group);
  Async<Membership> add_placeholder(std::string group, GroupProtocol protocol,
                                    std::chrono::milliseconds session_timeout, SendGuard guard);
  Async<std::string> reserve_member_id(const std::string& group, GroupProtocol protocol,
                                       std::chrono::milliseconds lifetime, SendGuard guard);
  Async<Nothing> remove_placeholder(const std::string& group, std::vector<std::string> member_ids = {});
  // One attempt at each broker. They omit the ids that the principal may not describe, and list none before Kafka 3.0.
  Async<std::vector<Transaction>> transactions(TransactionFilter filter);
  // Broker describes these.
  Async<Transaction> transaction(const std::string& id);
  Async<ProducerEpoch> init_producer_id(const std::string& id, std::int32_t timeout_ms, SendGuard guard);
  Async<Nothing> add_offsets_to_transaction(const std::string& id, ProducerEpoch producer, std::string group,
                                            SendGuard guard);
  Async<ProducerEpoch> end_transaction(const std::string& id, TransactionEnd end, SendGuard guard);

  // ---- Security (security.cpp): one attempt. Broker describes the calls

  Async<Permissions> topic_permissions(std::string topic);
  Async<Permissions> cluster_permissions() { return topic_permissions(""); }
  Async<> probe_group(const std::string& group, Permission permission);
  Async<std::optional<Acls>> describe_acls(std::int32_t node);
  Async<std::optional<Acls>> describe_acls() { return describe_acls(metadata().controller); }
  Async<RefusedAcls> create_acls(std::vector<Acl> acls, SendGuard guard);
  Async<> delete_acls(std::vector<Acl> acls, SendGuard guard);
  Async<bool> may_allow_everyone();                  // true, too, if the broker's configuration may not be described
  Async<Quotas> describe_quotas(std::int32_t node);  // needs Kafka 2.6
  Async<Quotas> describe_quotas() { return describe_quotas(metadata().controller); }
  Async<> alter_quotas(QuotaChanges changes, SendGuard guard);
  Async<ScramUsers> describe_scram_users();  // needs Kafka 2.7

 private:
  template <typename T>
  using GroupRequest = std::function<Async<T>(Broker&)>;

  using CoordinatorKey = std::pair<CoordinatorType, std::string>;

  template <typename T>
  Async<T> to_coordinator(const std::string& group, const char* api, GroupRequest<T> send);
  template <typename T>
  Async<T> to_coordinator(CoordinatorType type, Cluster::Purpose purpose, GroupRequest<T> send);
  template <typename T>
  Async<T> to_coordinator(CoordinatorKey key, Cluster::Purpose purpose, GroupRequest<T> send, Freshness freshness);
  Async<std::vector<Transaction>> transactions_at(std::int32_t node, TransactionFilter filter);

  Scheduler& scheduler_;
  Cluster cluster_;
  std::map<CoordinatorKey, config::HostPort> coordinators_;
  std::map<std::string, Membership> placeholders_;  // by group
};

// One configuration from those of a topic's leaders. Where numbers differ, the highest counts, and -1 is the highest:
// for retention, that value keeps every record that any leader keeps.
TopicConfig merge_configs(const std::map<std::int32_t, TopicConfig>& by_leader);

}  // namespace proxy::kafka
