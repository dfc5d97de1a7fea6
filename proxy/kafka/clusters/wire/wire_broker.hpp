#pragma once
#include <map>

#include "proxy/kafka/client/broker.hpp"
#include "proxy/kafka/clusters/access.hpp"
#include "proxy/kafka/clusters/wire/batcher.hpp"
#include "proxy/kafka/clusters/wire/fetch_session.hpp"
#include "proxy/kafka/clusters/wire/fetcher.hpp"

namespace proxy::kafka {

// A broker behind sockets. Its connections and request queues are each created on first use. The files named
// *_requests.cpp define the calls.
class WireBroker final : public Broker {
 public:
  WireBroker(Endpoint endpoint, const Access& access, FetchBudget& budget, const Linger& linger)
      : endpoint_(std::move(endpoint)),
        access_(access),
        budget_(budget),
        quota_(endpoint_.loop, to_string(endpoint_.address), budget),
        session_(endpoint_, access.options(read_timeout), budget, quota_, linger) {}

  Async<Features> features() override;
  Async<FeatureLevels> feature_levels() override;
  Async<LowestVersions> lowest_versions() override;
  Async<Nothing> require_apis(Use use) override;
  Async<Metadata> metadata(std::optional<std::set<std::string>> topics) override;
  Async<TopicConfig> describe_broker_config(std::int32_t node) override;
  Async<std::int64_t> list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec) override;
  Async<std::int64_t> offset_at(const TopicPartition& partition, Leader leader, std::int64_t timestamp) override;
  Async<EpochEnd> epoch_end(const TopicPartition& partition, Leader leader, std::int32_t epoch) override;
  Async<Fetched> fetch(TopicPartition partition, Leader leader, FetchRequest request) override;
  Async<std::vector<ProducerState>> describe_producers(const TopicPartition& partition) override;
  Async<std::int64_t> log_size(const TopicPartition& partition) override;
  Async<Produced> produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                          BatchKind kind, SendGuard guard) override;
  Async<Produced> produce_run(const TopicPartition& partition, Leader leader, BatchRun batches,
                              SendGuard guard) override;
  Async<std::optional<std::int64_t>> stored_id(const TopicPartition& partition, Leader leader,
                                               std::int64_t producer_id) override;
  Async<Nothing> write_markers(const TopicPartition& partition, Markers markers, SendGuard guard) override;
  Async<Nothing> write_pipelined(const TopicPartition& partition, Leader leader, PipelinedWrite write,
                                 SendGuard guard) override;
  Async<bool> closes_after_refusal(const std::string& topic, Leader leader) override;
  Async<Nothing> delete_records(const TopicPartition& partition, std::int64_t before, SendGuard guard) override;
  Async<TopicConfig> describe_config(const std::string& topic) override;
  Async<Configs> describe_defaults(const std::string& topic) override;
  Async<std::int16_t> create_topic(const std::string& topic, TopicShape shape, Configs configs,
                                   AdminMode mode) override;
  Async<Configs> describe_new_topic(const std::string& topic) override;
  Async<bool> create_partitions(const std::string& topic, std::int32_t total, SendGuard guard) override;
  Async<Nothing> reassign(const TopicPartition& partition, std::vector<std::int32_t> replicas,
                          SendGuard guard) override;
  Async<Nothing> alter_config(const std::string& topic, ConfigChanges changes, AdminMode mode,
                              SendGuard guard) override;
  Async<Nothing> delete_topic(const std::string& topic, mapping::TopicId id, SendGuard guard) override;
  Async<config::HostPort> find_coordinator(const std::string& key, CoordinatorType type) override;
  Async<std::vector<Group>> list_groups() override;
  Async<std::shared_ptr<const GroupOffsets>> group_offsets(const Group& group) override;
  Async<std::map<TopicPartition, Error>> commit_offsets(const Group& group, GroupOffsets offsets,
                                                        SendGuard guard) override;
  Async<std::set<std::string>> topics_with_pending_offsets(const std::string& group) override;
  Async<std::vector<GroupMember>> describe_classic_group(const std::string& group) override;
  Async<Subscription> describe_subscription(const Group& group) override;
  Async<GroupDescription> describe_group(const Group& group) override;
  Async<Membership> add_placeholder(const std::string& group, GroupProtocol protocol, std::int32_t session_timeout_ms,
                                    SendGuard guard) override;
  Async<std::string> reserve_member_id(const std::string& group, GroupProtocol protocol, std::int32_t lifetime_ms,
                                       SendGuard guard) override;
  Async<Nothing> remove_placeholder(const std::string& group, std::vector<std::string> member_ids) override;
  Async<std::vector<std::string>> list_transactions(TransactionFilter filter) override;
  Async<Transaction> describe_transaction(const std::string& id) override;
  Async<ProducerEpoch> init_producer_id(const std::string& id, std::int32_t timeout_ms, SendGuard guard) override;
  Async<Nothing> add_offsets_to_transaction(const std::string& id, ProducerEpoch producer, std::string group,
                                            SendGuard guard) override;
  Async<ProducerEpoch> end_transaction(const std::string& id, TransactionEnd end, SendGuard guard) override;
  Async<Permissions> permissions(const std::string& topic) override;
  Async<Nothing> probe_group(const std::string& group, Permission permission) override;
  Async<std::optional<Acls>> describe_acls() override;
  Async<RefusedAcls> create_acls(std::vector<Acl> acls, SendGuard guard) override;
  Async<Nothing> delete_acls(std::vector<Acl> acls, SendGuard guard) override;
  Async<bool> may_allow_everyone(std::int32_t node) override;
  Async<Quotas> describe_quotas() override;
  Async<Nothing> alter_quotas(QuotaChanges changes, SendGuard guard) override;
  Async<ScramUsers> describe_scram_users() override;

 private:
  static constexpr std::chrono::seconds read_timeout{10};

  static void add_log_apis(std::vector<const Call*>& apis, Use use);
  static bool offers_epoch_ends(const Channel& connection);
  static void add_write_apis(std::vector<const Call*>& apis);
  static void note_write_features(const Channel& connection, Features& features);
  static void add_admin_apis(std::vector<const Call*>& apis, Use use);
  static void add_group_apis(std::vector<const Call*>& apis);

  Channel& channel(Lane lane, std::size_t index = 0) {
    auto& slot = channels_[{lane, index}];
    if (slot) return *slot;
    auto options = access_.options(timeout_of(lane));
    if (lane == Lane::groups || lane == Lane::admin || lane == Lane::deletes || lane == Lane::pipelined)
      options.user_timeout = transit_max;
    slot = std::make_unique<Channel>(endpoint_, std::move(options));
    return *slot;
  }

  RequestQueue& queue_for(const RequestQueue::Rules& rules, std::size_t queue, std::size_t connection = 0) {
    return queues_.try_emplace({&rules, queue}, channel(rules.lane, connection), rules).first->second;
  }

  // Items share a request only within a `queue`, for APIs with a field that applies to the whole request.
  template <typename Api>
  Async<typename Api::Value> submit(typename Api::Key key, typename Api::Item item, int queue = 0) {
    return Batcher<Api>::submit(queue_for(Batcher<Api>::rules, static_cast<std::size_t>(queue)), std::move(key),
                                std::move(item));
  }

  // Leases depend on the switch's journal, so its requests have connections of their own and wait for no others.
  template <typename Api>
  Async<typename Api::Value> submit_for(const TopicPartition& partition, typename Api::Item item, int queue = 0) {
    constexpr std::size_t first_own_queue = 100;
    if (partition.topic != switch_journal_name) return submit<Api>(partition, std::move(item), queue);
    auto& own = queue_for(Batcher<Api>::rules, first_own_queue + static_cast<std::size_t>(queue), 1);
    return Batcher<Api>::submit(own, partition, std::move(item));
  }

  Async<Fetched> submit_fetch(FetchItem item) {
    const auto mode = item.request.mode;
    if (mode == FetchMode::tail) return session_.submit(std::move(item));
    auto& slot = fetchers_[mode];
    if (!slot) slot = std::make_unique<Fetcher>(endpoint_, access_.options(read_timeout), mode, budget_, quota_);
    return slot->submit(std::move(item));
  }

  static std::chrono::seconds timeout_of(Lane lane) {
    switch (lane) {
      case Lane::metadata: return std::chrono::seconds(5);  // another broker can respond instead
      case Lane::admin:
      case Lane::produce:
      case Lane::padding:
      case Lane::runs:
      case Lane::pipelined:
      case Lane::markers: return std::chrono::seconds(30);
      default: return read_timeout;
    }
  }

  Endpoint endpoint_;
  const Access& access_;
  FetchBudget& budget_;
  ReadQuota quota_;
  std::map<std::pair<Lane, std::size_t>, std::unique_ptr<Channel>> channels_;
  std::map<std::pair<const RequestQueue::Rules*, std::size_t>, RequestQueue> queues_;
  std::map<FetchMode, std::unique_ptr<Fetcher>> fetchers_;
  std::size_t pipelined_turn_ = 0;    // the connection of the last pipelined write
  std::size_t run_turn_ = 0;          // and of the last run
  std::size_t queued_run_bytes_ = 0;  // for that connection's next request
  FetchSession session_;
};

}  // namespace proxy::kafka
