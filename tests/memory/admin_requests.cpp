// The requests that describe, create and configure topics.
#include <algorithm>

#include "tests/memory/handler.hpp"

namespace memory {
namespace {

using kafka::AdminMode;
using kafka::Code;
using kafka::Permission;

kafka::TopicMetadata metadata_of(const Topic& topic, const Options& options) {
  kafka::TopicMetadata metadata{Code::none, topic.id};
  metadata.leaders.reserve(topic.partitions.size());
  metadata.replicas.reserve(topic.partitions.size());
  metadata.in_sync_counts.reserve(topic.partitions.size());
  for (const auto& partition : topic.partitions) {
    metadata.leaders.push_back({partition.leader, partition.log.epoch(), topic.id});
    metadata.replicas.push_back(partition.replicas);
    const bool is_empty = partition.leader < 0 && !options.is_kafka_3;
    metadata.in_sync_counts.push_back(is_empty ? 0 : static_cast<std::int32_t>(partition.isr.size()));
  }
  return metadata;
}

}  // namespace

kafka::Metadata Handler::metadata(const std::optional<std::set<std::string>>& topics) const {
  kafka::Metadata response{cluster_.options.id, {}, -1, {}};
  for (const auto& broker : cluster_.nodes)
    if (broker.is_running) response.brokers.emplace(broker.id, broker.advertised);
  // A KRaft cluster names a random broker as its controller.
  response.controller =
      std::next(response.brokers.begin(), cluster_.clock.random() % std::ssize(response.brokers))->first;
  response.has_epoch_ends = cluster_.policies.has_epoch_ends;
  const auto& unknown = cluster_.policies.unknown_topics;
  if (!topics) {
    for (const auto& [name, topic] : cluster_.topics)
      if (may(Permission::describe, Resource::topic, name) && !unknown.contains(name))
        response.topics.emplace(name, metadata_of(topic, cluster_.options));
    return response;
  }
  for (const auto& name : *topics) {
    const auto found = cluster_.topics.find(name);
    auto& described = response.topics[name];
    if (!may(Permission::describe, Resource::topic, name))
      described.error = Code::topic_authorization_failed;
    else if (found == cluster_.topics.end() || unknown.contains(name))
      described.error = Code::unknown_topic_or_partition;
    else
      described = metadata_of(found->second, cluster_.options);
  }
  return response;
}

kafka::TopicConfig Handler::describe_broker_config(std::int32_t node) const {
  require(Permission::describe_configs, Resource::cluster);
  if (node != node_) refuse(Code::invalid_request, "a broker describes only its own configuration");
  auto config = memory::describe_broker_config(cluster_.node(node_).defaults);
  config.values.emplace("default.replication.factor", std::to_string(cluster_.options.default_replication_factor));
  return config;
}

kafka::TopicConfig Handler::describe_config(const std::string& topic) const {
  require(Permission::describe_configs, Resource::topic, topic);
  return cluster_.described(cluster_.topic(topic), node_);
}

kafka::Configs Handler::describe_defaults(const std::string& topic) const {
  const auto own = describe_config(topic).overrides;
  const auto& configured = cluster_.node(node_).defaults;
  auto defaults = describe_topic_config(configured, {}).values;
  // Kafka derives the stock values of these from other settings, such as log.roll.hours, and lists no synonym for them.
  for (const auto* key : {"flush.ms", "retention.ms", "segment.jitter.ms", "segment.ms"})
    if (own.contains(key) && !configured.contains(key)) defaults.erase(key);
  return defaults;
}

void Handler::apply_policy(const std::string& topic, const kafka::Configs& configs) const {
  if (!cluster_.policies.topic_policy) return;
  if (const auto reason = cluster_.policies.topic_policy(topic, configs)) refuse(Code::policy_violation, *reason);
}

kafka::Configs Handler::without_ignored(kafka::Configs configs) const {
  for (const auto& key : cluster_.policies.ignored_settings) configs.erase(key);
  return configs;
}

std::int16_t Handler::create_topic(const std::string& topic, kafka::TopicShape shape, const kafka::Configs& configs,
                                   AdminMode mode) const {
  constexpr std::int16_t unknown = -1;
  if (!controller_allows(Permission::create, Resource::cluster))
    require_at_controller(Permission::create, Resource::topic, topic);
  if (cluster_.topics.contains(topic)) return unknown;
  shape = cluster_.validate_topic(topic, shape, configs);
  apply_policy(topic, configs);
  if (cluster_.policies.demands_default_factor &&
      shape.replication_factor != cluster_.options.default_replication_factor)
    refuse(Code::policy_violation);
  if (mode == AdminMode::apply) cluster_.create_topic(topic, shape, without_ignored(configs));
  return controller_allows(Permission::describe_configs, Resource::topic, topic) ? shape.replication_factor : unknown;
}

kafka::Configs Handler::describe_new_topic(const std::string& topic) const {
  if (create_topic(topic, {1}, {}, AdminMode::validate_only) < 0) return {};
  return describe_topic_config(cluster_.node(node_).defaults, {}).values;
}

bool Handler::create_partitions(const std::string& topic, std::int32_t total) const {
  require_at_controller(Permission::alter, Resource::topic, topic);
  auto& existing = cluster_.topic(topic);
  if (total <= std::ssize(existing.partitions)) return false;
  cluster_.add_partitions(existing, total, existing.partitions.front().replicas.size());
  return true;
}

kafka::Nothing Handler::reassign(const TopicPartition& partition, const std::vector<std::int32_t>& replicas) const {
  require_api("AlterPartitionReassignments", true);
  require_at_controller(Permission::alter, Resource::cluster);
  cluster_.reassign(cluster_.locate(partition), replicas);
  return {};
}

kafka::Nothing Handler::alter_config(const std::string& topic, const kafka::ConfigChanges& changes,
                                     AdminMode mode) const {
  require_at_controller(Permission::alter_configs, Resource::topic, topic);
  auto overrides = without_ignored(cluster_.altered(topic, changes));
  apply_policy(topic, changes.values);
  if (const auto& refuses = cluster_.policies.refuses_change;
      refuses && refuses(cluster_.altered(topic, {}), changes.values))
    refuse(Code::policy_violation);
  if (mode == AdminMode::apply) cluster_.set_overrides(topic, std::move(overrides));
  return {};
}

kafka::Nothing Handler::delete_topic(const std::string& name, mapping::TopicId id) const {
  const auto found = std::ranges::find_if(cluster_.topics, [&](const auto& entry) {
    return id == mapping::TopicId() ? entry.first == name : entry.second.id == id;
  });
  if (found == cluster_.topics.end()) return {};
  if (!controller_allows(Permission::remove, Resource::cluster))
    require_at_controller(Permission::remove, Resource::topic, found->first);
  cluster_.delete_topic(found->first);
  return {};
}

}  // namespace memory
