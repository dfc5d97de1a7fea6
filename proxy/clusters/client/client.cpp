#include "proxy/clusters/client/client.hpp"

#include "proxy/clusters/client/cluster.hpp"

namespace proxy::kafka {
namespace {

Async<> check_apis(Cluster& cluster, std::int32_t node, const std::vector<const Call*>& apis) {
  try {
    const auto broker = cluster.broker(node);
    for (const auto* api : apis) co_await broker->channel(Lane::metadata).ready(*api);
  } catch (const Error& error) {
    // An unreachable broker must not keep the partitions of the others from starting.
    if (error.code() == Code::unsupported_api) throw cluster.explain(error, "ApiVersions", {});
  }
}

// Null if the cache has no usable leader.
const Leader* find_leader(const Metadata& metadata, const TopicPartition& partition) {
  const auto topic = metadata.topics.find(partition.topic);
  if (topic == metadata.topics.end() || partition.partition >= topic->second.partitions()) return nullptr;
  const auto& leader = topic->second.leaders[static_cast<std::size_t>(partition.partition)];
  return metadata.brokers.contains(leader.node) ? &leader : nullptr;
}

Code topic_error(const Metadata& metadata, const std::string& name) {
  const auto topic = metadata.topics.find(name);
  return topic == metadata.topics.end() ? Code::unknown_topic_or_partition : topic->second.error;
}

}  // namespace

Client::Client(EventLoop& loop, const config::Cluster& config, std::string role, FetchLimits limits)
    : scheduler_(loop), cluster_(std::make_unique<Cluster>(loop, config, std::move(role), limits)) {}

Client::~Client() = default;

Async<> Client::connect(Use use) {
  co_await cluster_->refresh_brokers();
  std::vector<const Call*> apis;
  add_log_apis(apis, use);
  add_admin_apis(apis, use);
  add_group_apis(apis);
  std::list<Async<>> checks;
  for (const auto& broker : metadata().brokers) checks.push_back(check_apis(*cluster_, broker.first, apis));
  for (auto& check : checks) co_await check;
}

Async<> Client::refresh_metadata() {
  co_await cluster_->refresh_all();
}

FetchPressure Client::fetch_pressure() const {
  return cluster_->budget().pressure();
}

const Metadata& Client::metadata() const {
  return cluster_->metadata();
}

Async<TopicMetadata> Client::topic(std::string name, Freshness freshness) {
  const bool is_stale = freshness == Freshness::refreshed || topic_error(metadata(), name) != Code::none;
  if (is_stale) co_await cluster_->refresh(name);
  if (const auto code = topic_error(metadata(), name); code != Code::none)
    throw cluster_->explain(broker_error(code), "Metadata", {"Describe", name});
  co_return metadata().topics.at(name);
}

Async<Leader> Client::leader(TopicPartition partition, Freshness freshness) {
  const bool is_stale = freshness == Freshness::refreshed || find_leader(metadata(), partition) == nullptr;
  if (is_stale) co_await cluster_->refresh(partition.topic);
  if (const auto* found = find_leader(metadata(), partition)) co_return *found;
  auto code = topic_error(metadata(), partition.topic);
  if (code == Code::none) {
    const bool exists = partition.partition < metadata().topics.at(partition.topic).partitions();
    code = exists ? Code::leader_not_available : Code::unknown_topic_or_partition;
  }
  throw cluster_->explain(broker_error(code), "Metadata", {"Describe", partition.topic});
}

}  // namespace proxy::kafka
