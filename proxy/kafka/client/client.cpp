#include "proxy/kafka/client/client.hpp"

#include <list>

namespace proxy::kafka {
namespace {

// Null if the cache has no usable leader.
const Leader* find_leader(const Metadata& metadata, const TopicPartition& partition) {
  const auto topic = metadata.topics.find(partition.topic);
  if (topic == metadata.topics.end() || partition.partition >= topic->second.partitions()) return nullptr;
  const auto& leader = topic->second.leaders[static_cast<std::size_t>(partition.partition)];
  return metadata.brokers.contains(leader.node) ? &leader : nullptr;
}

}  // namespace

// An unreachable broker must not keep the partitions of the others from starting.
Async<> Client::connect(Use use) {
  co_await cluster_.refresh_brokers();
  std::list<Async<>> checks;
  for (const auto& broker : metadata().brokers)
    checks.push_back(
        cluster_.request<void>(broker.first, {"ApiVersions"}, [use](Broker& to) { return to.require_apis(use); }));
  auto own_brokers = checks.size();
  for (auto& check : checks) {
    try {
      co_await check;
    } catch (const Error& error) {
      if (error.code() == Code::unsupported_api || (error.code() == Code::wrong_cluster && --own_brokers == 0))
        throw Error(Code::unsupported_api, error.what());
    }
  }
}

Async<Features> Client::probe_broker(std::int32_t node) {
  try {
    const auto broker = cluster_.broker(node);
    co_return co_await broker->features();
  } catch (const Error&) {
    cluster_.avoid_as_controller(node);
    throw;
  }
}

Async<Features> Client::features() {
  std::list<Async<Features>> pending;
  for (const auto& broker : metadata().brokers)
    pending.push_back(
        cluster_.request<Features>(broker.first, {"ApiVersions"}, [](Broker& to) { return to.features(); }));
  Features common;
  auto responding = pending.size();
  for (auto& request : pending) {
    try {
      const auto one = co_await request;
      common.followers_ignore_size_limit &= one.followers_ignore_size_limit;
      common.has_two_phase_commit_acls &= one.has_two_phase_commit_acls;
      common.matches_host_ranges &= one.matches_host_ranges;
      common.has_markers &= one.has_markers;
      common.has_delete_records &= one.has_delete_records;
    } catch (const Error&) {
      if (--responding == 0) throw;
    }
  }
  co_return common;
}

Async<Features> Client::platform_features() {
  return cluster_.request<Features>(metadata().controller, {"ApiVersions"}, [](Broker& to) { return to.features(); });
}

Async<FeatureLevels> Client::feature_levels() {
  return cluster_.request<FeatureLevels>(metadata().controller, {"ApiVersions"},
                                         [](Broker& to) { return to.feature_levels(); });
}

Async<LowestVersions> Client::lowest_versions() {
  std::vector<Async<LowestVersions>> pending;
  for (const auto& broker : metadata().brokers)
    pending.push_back(cluster_.request<LowestVersions>(broker.first, {"ApiVersions"},
                                                       [](Broker& to) { return to.lowest_versions(); }));
  const auto by_broker = co_await gather(std::move(pending));
  LowestVersions common;
  for (const auto& versions : by_broker)
    for (const auto& [key, version] : versions) common[key] = std::max(common[key], version);
  co_return common;
}

Async<> Client::refresh_metadata() {
  co_await cluster_.refresh_all();
}

Async<> Client::refresh_metadata(const std::set<std::string>& topics) {
  std::list<Async<Nothing>> refreshes;  // they share one request
  for (const auto& name : topics) refreshes.push_back(cluster_.refresh(name));
  for (auto& refresh : refreshes) co_await refresh;
}

Async<TopicMetadata> Client::topic(std::string name, Freshness freshness) {
  const bool is_stale = freshness == Freshness::refreshed || metadata().topic(name).error != Code::none;
  if (is_stale) co_await cluster_.refresh(name);
  if (const auto code = metadata().topic(name).error; code != Code::none)
    throw cluster_.explain(broker_error(code), {"Metadata", "Describe", name});
  co_return metadata().topics.at(name);
}

Async<Metadata> Client::metadata_at(std::int32_t node, std::set<std::string> topics) {
  return cluster_.request<Metadata>(node, {"Metadata"}, [&](Broker& to) { return to.metadata(std::move(topics)); });
}

Async<Leader> Client::leader(TopicPartition partition, Freshness freshness) {
  const bool is_stale = freshness == Freshness::refreshed || find_leader(metadata(), partition) == nullptr;
  if (is_stale) co_await cluster_.refresh(partition.topic);
  if (const auto* found = find_leader(metadata(), partition)) co_return *found;
  auto code = metadata().topic(partition.topic).error;
  if (code == Code::none) {
    const bool exists = partition.partition < metadata().topics.at(partition.topic).partitions();
    code = exists ? Code::leader_not_available : Code::unknown_topic_or_partition;
  }
  throw cluster_.explain(broker_error(code), {"Metadata", "Describe", partition.topic});
}

}  // namespace proxy::kafka
