#pragma once
#include <algorithm>

#include "config/config.hpp"
#include "proxy/base/scheduler.hpp"
#include "proxy/clusters/client/error.hpp"
#include "proxy/clusters/client/types.hpp"

namespace proxy {
class EventLoop;
struct Call;
}  // namespace proxy

namespace proxy::kafka {

struct TopicMetadata {
  Code error = Code::none;
  mapping::TopicId id = {};
  std::vector<Leader> leaders = {};                      // by partition
  std::vector<std::vector<std::int32_t>> replicas = {};  // by partition

  std::int32_t partitions() const { return static_cast<std::int32_t>(leaders.size()); }
};

struct Metadata {
  std::string cluster_id;
  std::map<std::int32_t, config::HostPort> brokers;
  std::int32_t controller = -1;
  std::map<std::string, TopicMetadata> topics;
};

struct FetchLimits {
  std::size_t memory_max = 64 << 20;  // bytes
  std::uint64_t rate_max = 0;         // bytes per second; 0: unlimited
};

struct GroupListing {
  std::vector<Group> groups;
  std::vector<Error> errors;  // one for each broker whose groups are missing
};

class Cluster;

// A Kafka client for one cluster, on one thread. Callers work per partition, topic or group, and concurrent calls of
// one kind to one broker share a request. Every call throws Error if it fails, and none waits without a limit.
class Client {
 public:
  enum class Use { read, write };

  // `role` names the cluster in messages: "source" or "destination". The loop must outlive the client, and the client
  // every call and every Fetched.
  Client(EventLoop& loop, const config::Cluster& config, std::string role, FetchLimits limits = {});
  ~Client();

  Scheduler& scheduler() const { return scheduler_; }
  FetchPressure fetch_pressure() const;
  // For the requests that have a header of their own.
  Cluster& cluster() const { return *cluster_; }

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
  // Fetches the metadata of all topics that the principal may describe.
  Async<> refresh_metadata();
  // The cache. It changes whenever the caller suspends.
  const Metadata& metadata() const;
  Async<TopicMetadata> topic(std::string name, Freshness freshness);
  Async<Leader> leader(TopicPartition partition, Freshness freshness);

  // ---- Logs (log_requests.cpp): one attempt, at the given leader

  Async<std::int64_t> list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec);
  Async<EpochEnd> epoch_end(const TopicPartition& partition, Leader leader, std::int32_t epoch);
  Async<Fetched> fetch(TopicPartition partition, Leader leader, FetchRequest request);
  Async<std::vector<ProducerState>> describe_producers(const TopicPartition& partition, Leader leader);
  // Uses acks=all. A partition's batches are sent in the order of the calls. `batch` must outlive the call.
  Async<Produced> produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                          SendGuard guard);
  // The same on another connection, because a broker takes long to validate a batch of very many records.
  Async<Produced> produce_padding(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                                  SendGuard guard);
  // The response has the result of only one of the markers: check the log end offset afterwards.
  Async<> write_markers(const TopicPartition& partition, Leader leader, Markers markers, SendGuard guard);
  Async<> delete_records(const TopicPartition& partition, Leader leader, std::int64_t before, SendGuard guard);

  // ---- Logs: with retries, at the current leader

  Async<std::int64_t> offset(const TopicPartition& partition, OffsetSpec spec);
  Async<Fetched> read(const TopicPartition& partition, FetchRequest request);

  // ---- Topics (admin_requests.cpp)

  Async<TopicConfig> describe_config(const std::string& topic);  // with retries
  Async<TopicConfig> describe_config_at(std::int32_t node, const std::string& topic);
  Async<TopicConfig> describe_broker_config(std::int32_t node);
  // False: the topic exists already.
  Async<bool> create_topic(const std::string& topic, TopicShape shape, Configs configs, AdminMode mode);
  // False: the topic has that many partitions already.
  Async<bool> create_partitions(const std::string& topic, std::int32_t total, SendGuard guard);
  Async<> alter_config(const std::string& topic, Configs changes, AdminMode mode, SendGuard guard = nullptr);
  // Removes the topic's own value, so that the broker's applies.
  Async<> reset_config(const std::string& topic, const std::string& key, SendGuard guard);
  // Goes by the id, so that a late request cannot delete a recreated topic.
  Async<> delete_topic(const std::string& topic, mapping::TopicId id, SendGuard guard);

  // ---- Groups (group_requests.cpp): with retries, at the current coordinator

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

 private:
  static void add_log_apis(std::vector<const Call*>& apis, Use use);
  static void add_admin_apis(std::vector<const Call*>& apis, Use use);
  static void add_group_apis(std::vector<const Call*>& apis);
  template <typename Api>
  Async<typename Api::Value> to_coordinator(const std::string& group, typename Api::Item item);
  template <typename Api>
  Async<typename Api::Value> to_coordinator(std::string group, typename Api::Item item, Freshness freshness);

  Scheduler& scheduler_;
  std::unique_ptr<Cluster> cluster_;
  std::map<std::string, config::HostPort> coordinators_;  // by group
};

}  // namespace proxy::kafka
