// The client's calls that describe and change topics. Changes go to the controller, which ZooKeeper clusters insist on.
#include <fmt/format.h>

#include "proxy/base/number.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy::kafka {
namespace {

using PendingConfigs = std::map<std::int32_t, Async<TopicConfig>>;

// A topic without any leader is described by the controller.
Async<PendingConfigs> request_from_leaders(Client& client, const std::string& name, Freshness freshness) {
  const auto topic = co_await client.topic(name, freshness);
  PendingConfigs pending;
  for (const auto& leader : topic.leaders)
    if (client.metadata().brokers.contains(leader.node) && !pending.contains(leader.node))
      pending[leader.node] = client.describe_config_at(leader.node, name);
  if (const auto node = client.metadata().controller; pending.empty())
    pending[node] = client.describe_config_at(node, name);
  co_return pending;
}

// An unreachable leader must not hold up the partitions of the others.
Async<TopicConfig> describe_once(Client& client, const std::string& name, Freshness freshness) {
  auto pending = co_await request_from_leaders(client, name, freshness);
  std::map<std::int32_t, TopicConfig> configs;
  auto responding = pending.size();
  for (auto& request : pending) {
    try {
      configs.emplace(request.first, co_await request.second);
    } catch (const Error& error) {
      if (--responding == 0 || (error.code() != Code::no_response && error.code() != Code::wrong_cluster)) throw;
    }
  }
  if (configs.size() == 1) co_return std::move(configs.begin()->second);
  co_return merge_configs(configs);
}

// -1 converts to the highest value, and text to the lowest. A mirror must not write while one leader would still
// replace timestamps.
std::uint64_t rank_of(const std::string& text) {
  if (text == "LogAppendTime") return 1;
  return static_cast<std::uint64_t>(number_or<std::int64_t>(text, 0));
}

}  // namespace

TopicConfig merge_configs(const std::map<std::int32_t, TopicConfig>& by_leader) {
  TopicConfig merged;
  std::set<std::string> differing;
  for (const auto& [node, config] : by_leader) {
    merged.overrides.insert_range(config.overrides);
    for (const auto& [key, value] : config.values) {
      auto& kept = merged.values.try_emplace(key, value).first->second;
      if (kept == value) continue;
      differing.insert(key);
      if (rank_of(value) > rank_of(kept)) kept = value;
    }
  }
  for (const auto& key : differing) {
    if (merged.overrides.contains(key)) continue;  // a change is on its way to the brokers
    auto& list = merged.disputed[key];
    for (const auto& [node, config] : by_leader)
      list += fmt::format("{}{} at broker {}", list.empty() ? "" : ", ", config.value(key), node);
  }
  return merged;
}

Async<TopicConfig> Client::describe_config(const std::string& topic) {
  return retry([this, topic = topic](Freshness freshness) { return describe_once(*this, topic, freshness); });
}

Async<std::map<std::int32_t, TopicConfig>> Client::describe_config_at_leaders(std::string topic) {
  auto pending = co_await request_from_leaders(*this, topic, Freshness::cached);
  std::map<std::int32_t, TopicConfig> configs;
  for (auto& request : pending) {
    configs.emplace(request.first, co_await request.second);
  }
  co_return configs;
}

Async<TopicConfig> Client::describe_config_at(std::int32_t node, const std::string& topic) {
  return cluster_.request<TopicConfig>(node, {"DescribeConfigs", "DescribeConfigs", topic},
                                       [&](Broker& to) { return to.describe_config(topic); });
}

Async<TopicConfig> Client::describe_broker_config(std::int32_t node) {
  return cluster_.request<TopicConfig>(node, {"DescribeConfigs", "DescribeConfigs"},
                                       [&](Broker& to) { return to.describe_broker_config(node); });
}

Async<Configs> Client::describe_defaults_at(std::int32_t node, const std::string& topic) {
  return cluster_.request<Configs>(node, {"DescribeConfigs", "DescribeConfigs", topic},
                                   [&](Broker& to) { return to.describe_defaults(topic); });
}

Async<std::int16_t> Client::create_topic(const std::string& topic, TopicShape shape, Configs configs, AdminMode mode) {
  return cluster_.request<std::int16_t>(metadata().controller, {"CreateTopics", "Create", topic},
                                        [&](Broker& to) { return to.create_topic(topic, shape, configs, mode); });
}

Async<Configs> Client::describe_new_topic(const std::string& topic) {
  return cluster_.request<Configs>(metadata().controller, {"CreateTopics", "Create", topic},
                                   [&](Broker& to) { return to.describe_new_topic(topic); });
}

Async<bool> Client::create_partitions(const std::string& topic, std::int32_t total, SendGuard guard) {
  return cluster_.request<bool>(metadata().controller, {"CreatePartitions", "Alter", topic},
                                [&](Broker& to) { return to.create_partitions(topic, total, guard); });
}

Async<> Client::reassign(const TopicPartition& partition, std::vector<std::int32_t> replicas, SendGuard guard) {
  return cluster_.request<void>(metadata().controller, {"AlterPartitionReassignments", "Alter", partition.topic},
                                [&](Broker& to) { return to.reassign(partition, replicas, guard); });
}

Async<> Client::alter_config(const std::string& topic, ConfigChanges changes, AdminMode mode, SendGuard guard) {
  return cluster_.request<void>(metadata().controller, {"IncrementalAlterConfigs", "AlterConfigs", topic},
                                [&](Broker& to) { return to.alter_config(topic, changes, mode, guard); });
}

Async<> Client::delete_topic(const std::string& topic, mapping::TopicId id, SendGuard guard) {
  return cluster_.request<void>(metadata().controller, {"DeleteTopics", "Delete", topic},
                                [&](Broker& to) { return to.delete_topic(topic, id, guard); });
}

}  // namespace proxy::kafka
