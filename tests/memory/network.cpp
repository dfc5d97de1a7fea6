// The network, and the client's seam on top of it.
#include "tests/memory/network.hpp"

#include "proxy/base/finally.hpp"
#include "tests/memory/connection.hpp"
#include "tests/memory/produce_run.hpp"

namespace memory {
namespace {

using kafka::Leader;
using kafka::Nothing;
using kafka::SendGuard;
using kafka::TopicPartition;
using proxy::Async;

using Link = std::shared_ptr<Connection>;

// A call of a Handler, with copies of its arguments.
template <typename Method, typename... Arguments>
auto call(Method method, Arguments... arguments) {
  return [method, ... copies = std::move(arguments)](const Handler& handler) { return (handler.*method)(copies...); };
}

// A Fetch at the end of a log, which the broker holds until there is something to report.
struct TailFetch {
  TopicPartition partition;
  Leader leader;
  kafka::FetchRequest request;

  kafka::Fetched operator()(const Handler& handler) const { return handler.fetch(partition, leader, request); }
  bool has_news(const kafka::Fetched& fetched, const kafka::Fetched& first) const {
    return request.offset < fetched.last_stable_offset || fetched.diverging_epoch ||
           fetched.high_watermark != first.high_watermark || fetched.log_start_offset != first.log_start_offset;
  }
};

template <typename Serve>
using ResultOf = std::invoke_result_t<Serve, const Handler&>;

// One request and its response. `serve` runs at the broker.
template <typename Serve>
Async<ResultOf<Serve>> exchange(Link link, Serve serve) {
  auto& clock = link->network().clock();
  const auto trip = link->send();
  std::optional<ResultOf<Serve>> result;
  std::exception_ptr error;
  if (trip.arrives()) {
    co_await clock.sleep_until(trip.arrival);
    try {
      const auto peer = link->connect();
      result.emplace(serve(link->handler(peer)));
      if constexpr (std::is_same_v<Serve, TailFetch>) {
        const auto deadline = clock.now() + kafka::idle_fetch_interval;
        const auto first = *result;
        while (trip.fault == Fault::none && !serve.has_news(*result, first) && clock.now() < deadline) {
          auto& changed = peer.cluster->locate(serve.partition).partition->changed;
          co_await clock.wait(changed, deadline);
          result.emplace(serve(link->handler(peer)));
        }
      }
    } catch (const kafka::Error&) {
      error = std::current_exception();
    }
  }
  if (trip.fault != Fault::none) {
    co_await clock.sleep_until(trip.breaks_at);
    throw link->failure(trip.fault);
  }
  co_await clock.sleep_until(link->respond());
  if (error) std::rethrow_exception(error);
  co_return std::move(*result);
}

template <typename T>
Async<> outlive(Async<T> request) {
  co_await request;
}

// Until it is sent, the guard or a cancellation withdraws the request. Afterwards nothing does.
template <typename T>
Async<T> send_guarded(Network& network, SendGuard guard, std::function<Async<T>()> send) {
  co_await network.clock().yield();
  if (guard && !guard()) throw kafka::not_sent();
  auto request = send();
  const proxy::Finally keep([&] {
    if (!request.is_done()) network.adopt(outlive(std::move(request)));
  });
  co_return co_await request;
}

template <typename Serve>
Async<ResultOf<Serve>> exchange_guarded(Link link, SendGuard guard, Serve serve) {
  return send_guarded<ResultOf<Serve>>(link->network(), std::move(guard), [link, serve = std::move(serve)]() mutable {
    return memory::exchange(link, std::move(serve));
  });
}

Async<kafka::Produced> send_run(Link link, Run run, SendGuard guard) {
  auto& clock = link->network().clock();
  while (clock.now() < link->throttled_until) co_await clock.sleep_until(link->throttled_until);
  const std::function<Async<kafka::Produced>()> send = [link, run = std::move(run)] { return produce_run(link, run); };
  auto sending = send_guarded(link->network(), std::move(guard), send);
  co_return co_await sending;
}

// The rest of a placeholder's entry, once its JoinGroup is on the way.
Async<kafka::Membership> sync_alone(Async<proxy::Promise<ClassicGroup::Joined>> joining, Link link, std::string group) {
  const auto accepted = co_await joining;
  const auto joined = co_await accepted.get(link->network().clock());
  const kafka::Membership placeholder{joined.member_id, joined.generation};
  if (joined.metadata.size() > 1 || !joined.leader.starts_with(kafka::placeholder_instance_id))
    refuse(kafka::Code::non_empty_group);
  auto syncing = memory::exchange(link, call(&Handler::sync_group, group, placeholder, ClassicGroup::ByMember()));
  co_await syncing;
  co_return placeholder;
}

Async<std::string> reserved_id(Async<proxy::Promise<ClassicGroup::Joined>> joining, Link link) {
  const auto accepted = co_await joining;
  const auto joined = co_await accepted.get(link->network().clock());
  co_return joined.member_id;
}

class MemoryBroker final : public kafka::Broker {
 public:
  MemoryBroker(std::shared_ptr<const Process> process, config::HostPort address, const std::string& cluster_id)
      : process_(std::move(process)), address_(std::move(address)), cluster_id_(cluster_id) {}

  Async<kafka::Features> features() override { return read("ApiVersions", &Handler::features); }
  Async<kafka::FeatureLevels> feature_levels() override { return read("ApiVersions", &Handler::feature_levels); }
  Async<kafka::LowestVersions> lowest_versions() override { return read("ApiVersions", &Handler::lowest_versions); }
  Async<Nothing> require_apis(kafka::Use) override { return read("ApiVersions", &Handler::require_apis); }
  Async<kafka::Metadata> metadata(std::optional<std::set<std::string>> topics) override {
    return read("Metadata", &Handler::metadata, std::move(topics));
  }
  Async<kafka::TopicConfig> describe_broker_config(std::int32_t node) override {
    return read("DescribeConfigs", &Handler::describe_broker_config, node);
  }

  Async<std::int64_t> list_offset(const TopicPartition& partition, Leader leader, kafka::OffsetSpec spec) override {
    return read("ListOffsets", &Handler::list_offset, partition, leader, spec);
  }
  Async<std::int64_t> offset_at(const TopicPartition& partition, Leader leader, std::int64_t timestamp) override {
    return read("ListOffsets", &Handler::offset_at, partition, leader, timestamp);
  }
  Async<kafka::EpochEnd> epoch_end(const TopicPartition& partition, Leader leader, std::int32_t epoch) override {
    return read("OffsetForLeaderEpoch", &Handler::epoch_end, partition, leader, epoch);
  }
  Async<kafka::Fetched> fetch(TopicPartition partition, Leader leader, kafka::FetchRequest request) override {
    auto connection = link("Fetch", static_cast<int>(request.mode));
    if (request.mode == kafka::FetchMode::tail)
      return memory::exchange(std::move(connection), TailFetch{std::move(partition), leader, request});
    return memory::exchange(std::move(connection), call(&Handler::fetch, std::move(partition), leader, request));
  }
  Async<std::vector<kafka::ProducerState>> describe_producers(const TopicPartition& partition) override {
    return read("DescribeProducers", &Handler::describe_producers, partition);
  }
  Async<std::int64_t> log_size(const TopicPartition& partition) override {
    return read("DescribeLogDirs", &Handler::log_size, partition);
  }
  Async<kafka::Produced> produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                                 kafka::BatchKind kind, SendGuard guard) override {
    return exchange_guarded(link("Produce", static_cast<int>(kind)), std::move(guard),
                            call(&Handler::produce, partition, leader, Bytes(batch.begin(), batch.end())));
  }
  Async<kafka::Produced> produce_run(const TopicPartition& partition, Leader leader, kafka::BatchRun batches,
                                     SendGuard guard) override {
    Run run{partition, leader, {}, process_->listener};
    for (const auto& batch : batches) run.batches.emplace_back(batch.begin(), batch.end());
    return send_run(link("Produce", -1), std::move(run), std::move(guard));
  }
  Async<std::optional<std::int64_t>> stored_id(const TopicPartition& partition, Leader leader,
                                               std::int64_t id) override {
    return memory::exchange(link("ApiVersions"), [=, listener = process_->listener](const Handler&) {
      return listener && listener->names_ids ? listener->stored_id(leader.topic_id, partition.partition, id)
                                             : std::nullopt;
    });
  }
  Async<Nothing> write_markers(const TopicPartition& partition, kafka::Markers markers, SendGuard guard) override {
    return write("WriteTxnMarkers", std::move(guard), &Handler::write_markers, partition, markers);
  }
  Async<Nothing> write_pipelined(const TopicPartition& partition, Leader leader, kafka::PipelinedWrite pipelined,
                                 SendGuard guard) override {
    std::vector<Handler::Step> steps;
    for (const auto& step : pipelined) {
      auto& copy = steps.emplace_back(std::vector<Bytes>(), step.markers);
      for (const auto& batch : step.batches) copy.first.emplace_back(batch.begin(), batch.end());
    }
    return write("WriteTxnMarkers", std::move(guard), &Handler::write_pipelined, partition, leader, std::move(steps));
  }
  Async<bool> closes_after_refusal(const std::string&, Leader) override {
    return read("Produce", &Handler::closes_after_refusal);
  }
  Async<Nothing> delete_records(const TopicPartition& partition, std::int64_t before, SendGuard guard) override {
    return write("DeleteRecords", std::move(guard), &Handler::delete_records, partition, before);
  }

  Async<kafka::TopicConfig> describe_config(const std::string& topic) override {
    return read("DescribeConfigs", &Handler::describe_config, topic);
  }
  Async<kafka::Configs> describe_defaults(const std::string& topic) override {
    return read("DescribeConfigs", &Handler::describe_defaults, topic);
  }
  Async<std::int16_t> create_topic(const std::string& topic, kafka::TopicShape shape, kafka::Configs configs,
                                   kafka::AdminMode mode) override {
    return write("CreateTopics", nullptr, &Handler::create_topic, topic, shape, std::move(configs), mode);
  }
  Async<kafka::Configs> describe_new_topic(const std::string& topic) override {
    return read("CreateTopics", &Handler::describe_new_topic, topic);
  }
  Async<bool> create_partitions(const std::string& topic, std::int32_t total, SendGuard guard) override {
    return write("CreatePartitions", std::move(guard), &Handler::create_partitions, topic, total);
  }
  Async<Nothing> reassign(const TopicPartition& partition, std::vector<std::int32_t> replicas,
                          SendGuard guard) override {
    return write("AlterPartitionReassignments", std::move(guard), &Handler::reassign, partition, std::move(replicas));
  }
  Async<Nothing> alter_config(const std::string& topic, kafka::ConfigChanges changes, kafka::AdminMode mode,
                              SendGuard guard) override {
    return write("IncrementalAlterConfigs", std::move(guard), &Handler::alter_config, topic, std::move(changes), mode);
  }
  Async<Nothing> delete_topic(const std::string& topic, mapping::TopicId id, SendGuard guard) override {
    return write("DeleteTopics", std::move(guard), &Handler::delete_topic, topic, id);
  }

  Async<config::HostPort> find_coordinator(const std::string& key, kafka::CoordinatorType type) override {
    return read("FindCoordinator", &Handler::find_coordinator, key, type);
  }
  Async<std::vector<kafka::Group>> list_groups() override { return read("ListGroups", &Handler::list_groups); }
  Async<std::shared_ptr<const kafka::GroupOffsets>> group_offsets(const kafka::Group& group) override {
    return read(group.type == kafka::GroupType::share ? "DescribeShareGroupOffsets" : "OffsetFetch",
                &Handler::group_offsets, group);
  }
  Async<std::map<TopicPartition, kafka::Error>> commit_offsets(const kafka::Group& group, kafka::GroupOffsets offsets,
                                                               SendGuard guard) override {
    return write(group.type == kafka::GroupType::share ? "AlterShareGroupOffsets" : "OffsetCommit", std::move(guard),
                 &Handler::commit_offsets, group, std::move(offsets));
  }
  Async<std::set<std::string>> topics_with_pending_offsets(const std::string& group) override {
    return read("OffsetFetch", &Handler::topics_with_pending_offsets, group);
  }
  Async<std::vector<kafka::GroupMember>> describe_classic_group(const std::string& group) override {
    return read("DescribeGroups", &Handler::describe_classic_group, group);
  }
  Async<kafka::Subscription> describe_subscription(const kafka::Group& group) override {
    return read(group.type == kafka::GroupType::streams ? "StreamsGroupDescribe" : "ConsumerGroupDescribe",
                &Handler::describe_subscription, group);
  }
  Async<kafka::GroupDescription> describe_group(const kafka::Group& group) override {
    return read("DescribeGroups", &Handler::describe_group, group);
  }
  Async<kafka::Membership> add_placeholder(const std::string& group, kafka::GroupProtocol protocol,
                                           std::int32_t session_timeout_ms, SendGuard guard) override {
    const std::chrono::milliseconds timeout(session_timeout_ms);
    const ClassicGroup::Join request{"mirrorpid",         "",      std::string(kafka::placeholder_instance_id),
                                     std::move(protocol), timeout, timeout};
    return sync_alone(write("JoinGroup", std::move(guard), &Handler::join_group, group, request), link("SyncGroup"),
                      group);
  }
  Async<std::string> reserve_member_id(const std::string& group, kafka::GroupProtocol protocol,
                                       std::int32_t lifetime_ms, SendGuard guard) override {
    const std::chrono::milliseconds lifetime(lifetime_ms);
    const ClassicGroup::Join request{"mirrorpid", "", "", std::move(protocol), lifetime, lifetime};
    return reserved_id(write("JoinGroup", std::move(guard), &Handler::join_group, group, request), link("JoinGroup"));
  }
  Async<Nothing> remove_placeholder(const std::string& group, std::vector<std::string> member_ids) override {
    return write("LeaveGroup", nullptr, &Handler::remove_placeholder, group, std::move(member_ids));
  }
  Async<std::vector<std::string>> list_transactions(kafka::TransactionFilter filter) override {
    return read("ListTransactions", &Handler::list_transactions, std::move(filter));
  }
  Async<kafka::Transaction> describe_transaction(const std::string& id) override {
    return read("DescribeTransactions", &Handler::describe_transaction, id);
  }
  Async<kafka::ProducerEpoch> init_producer_id(const std::string& id, std::int32_t timeout_ms,
                                               SendGuard guard) override {
    return write("InitProducerId", std::move(guard), &Handler::init_producer_id, id, timeout_ms,
                 kafka::ProducerEpoch());
  }
  Async<Nothing> add_offsets_to_transaction(const std::string& id, kafka::ProducerEpoch producer, std::string group,
                                            SendGuard guard) override {
    return write("AddOffsetsToTxn", std::move(guard), &Handler::add_offsets_to_transaction, id, producer,
                 std::move(group));
  }
  Async<kafka::ProducerEpoch> end_transaction(const std::string& id, kafka::TransactionEnd end,
                                              SendGuard guard) override {
    return write("EndTxn", std::move(guard), &Handler::end_transaction, id, end);
  }

  Async<kafka::Permissions> permissions(const std::string& topic) override {
    return read("Metadata", &Handler::permissions, topic);
  }
  Async<Nothing> probe_group(const std::string& group, kafka::Permission permission) override {
    return read(permission == kafka::Permission::read ? "Heartbeat" : "DescribeGroups", &Handler::probe_group, group,
                permission);
  }
  Async<std::optional<kafka::Acls>> describe_acls() override { return read("DescribeAcls", &Handler::describe_acls); }
  Async<kafka::RefusedAcls> create_acls(std::vector<kafka::Acl> acls, SendGuard guard) override {
    return write("CreateAcls", std::move(guard), &Handler::create_acls, std::move(acls));
  }
  Async<Nothing> delete_acls(std::vector<kafka::Acl> acls, SendGuard guard) override {
    return write("DeleteAcls", std::move(guard), &Handler::delete_acls, std::move(acls));
  }
  Async<bool> may_allow_everyone(std::int32_t node) override {
    return read("DescribeConfigs", &Handler::may_allow_everyone, node);
  }
  Async<kafka::Quotas> describe_quotas() override { return read("DescribeClientQuotas", &Handler::describe_quotas); }
  Async<Nothing> alter_quotas(kafka::QuotaChanges changes, SendGuard guard) override {
    return write("AlterClientQuotas", std::move(guard), &Handler::alter_quotas, std::move(changes));
  }
  Async<kafka::ScramUsers> describe_scram_users() override {
    return read("DescribeUserScramCredentials", &Handler::describe_scram_users);
  }

 private:
  template <typename T, typename... Parameters, typename... Arguments>
  Async<T> read(std::string_view api, T (Handler::*method)(Parameters...) const, Arguments... arguments) {
    return memory::exchange(link(api), call(method, std::move(arguments)...));
  }
  template <typename T, typename... Parameters, typename... Arguments>
  Async<T> write(std::string_view api, SendGuard guard, T (Handler::*method)(Parameters...) const,
                 Arguments... arguments) {
    return exchange_guarded(link(api), std::move(guard), call(method, std::move(arguments)...));
  }

  Link link(std::string_view api, int kind = 0) {
    auto& connection = connections_[{kind, api}];
    if (!connection) connection = std::make_shared<Connection>(process_, address_, api);
    connection->expect(cluster_id_);
    return connection;
  }

  std::shared_ptr<const Process> process_;
  config::HostPort address_;
  const std::string& cluster_id_;
  std::map<std::pair<int, std::string_view>, Link> connections_;
};

class MemoryTransport final : public kafka::Transport {
 public:
  MemoryTransport(Process process, std::shared_ptr<kafka::SchemaRegistry> registry)
      : process_(std::make_shared<const Process>(std::move(process))), registry_(std::move(registry)) {}

  proxy::Scheduler& scheduler() const override { return process_->network.clock(process_->skew); }
  std::shared_ptr<kafka::Broker> broker(const config::HostPort& address, const std::string& cluster_id) override {
    return std::make_shared<MemoryBroker>(process_, address, cluster_id);
  }
  std::string principal() const override { return process_->principal; }
  kafka::FetchPressure fetch_pressure() const override { return kafka::FetchPressure::none; }
  bool is_listener() const override { return process_->listener != nullptr; }
  kafka::SchemaRegistry* schema_registry() const override { return registry_.get(); }

 private:
  std::shared_ptr<const Process> process_;
  std::shared_ptr<kafka::SchemaRegistry> registry_;
};

}  // namespace

std::unique_ptr<kafka::Transport> Network::transport(std::string principal, std::shared_ptr<Faults> faults,
                                                     std::shared_ptr<IdListener> listener, Duration skew,
                                                     std::shared_ptr<kafka::SchemaRegistry> registry) {
  return std::make_unique<MemoryTransport>(
      Process{*this, std::move(principal), std::move(faults), std::move(listener), skew}, std::move(registry));
}

proxy::Scheduler& Network::clock(Duration skew) {
  if (skew == Duration()) return clock_;
  return skewed_clocks_.try_emplace(skew, clock_, skew).first->second;
}

void Network::listen(const config::HostPort& address, Listener listener) {
  listeners_[{address.host, address.port}] = std::move(listener);
}

Network::Listener Network::find(const config::HostPort& address) const {
  const auto found = listeners_.find({address.host, address.port});
  return found == listeners_.end() ? Listener() : found->second;
}

void Network::adopt(Async<> request) {
  std::erase_if(orphans_, [](const Async<>& orphan) { return orphan.is_done(); });
  orphans_.push_back(std::move(request));
}

}  // namespace memory
