#pragma once
#include <deque>

#include "tests/memory/authorizer.hpp"
#include "tests/memory/coordinators.hpp"
#include "tests/memory/log.hpp"
#include "tests/memory/quota.hpp"

namespace memory {

struct Partition {
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> isr;  // keeps its last member while the partition is offline
  std::int32_t leader;
  Log log;
  proxy::Signal changed = {};  // wakes the fetches that wait
};

// One version of a topic's own settings.
using Overrides = std::shared_ptr<const kafka::Configs>;

struct Topic {
  // The configuration as one broker knows it, with what was derived from it.
  struct View {
    Overrides overrides;
    std::optional<Settings> settings = {};
    std::optional<kafka::TopicConfig> described = {};
  };

  mapping::TopicId id;
  Overrides overrides;      // at the controller
  std::vector<View> views;  // in the order of the nodes
  std::deque<Partition> partitions = {};
};

struct Node {
  // A record of the metadata log that the broker has not applied yet: the ACLs, or a topic's settings.
  struct Change {
    Time due;
    std::shared_ptr<const kafka::Acls> acls;
    std::string topic = {};
    Overrides overrides = {};
  };

  std::int32_t id;
  config::HostPort advertised;
  kafka::Configs defaults;
  std::shared_ptr<const kafka::Acls> acls;
  bool is_running = true;
  std::uint32_t stops = 0;  // each one ends its connections
  std::deque<Change> pending = {};
  ByteQuota produced = {};
};

// A cluster's metadata and logs, and what its controller does to them. Changes reach a broker when it is next asked,
// so they need no timers.
struct State {
  // A partition in its topic. Both are null if it does not exist.
  struct Located {
    Topic* topic = nullptr;
    Partition* partition = nullptr;
  };

  State(Clock& simulated, Options given, const Policies& hooks);

  // By the brokers' clocks.
  std::int64_t timestamp() const { return clock.timestamp() + options.skew / std::chrono::milliseconds(1); }
  // The broker, with the changes that are due.
  Node& node(std::int32_t id);
  Located find(const kafka::TopicPartition& partition);
  // These throw UNKNOWN_TOPIC_OR_PARTITION.
  Topic& topic(const std::string& name);
  Located locate(const kafka::TopicPartition& partition);

  const Settings& settings(Topic& topic, std::int32_t node_id);
  const kafka::TopicConfig& described(Topic& topic, std::int32_t node_id);
  bool allows(std::int32_t node_id, const std::string& principal, Resource resource, std::string_view name,
              kafka::Permission permission);

  // ---- The controller. Topics, partitions and leaders change at every broker at once

  // Returns the shape with the cluster's defaults filled in.
  kafka::TopicShape validate_topic(const std::string& name, kafka::TopicShape shape,
                                   const kafka::Configs& configs) const;
  void create_topic(const std::string& name, kafka::TopicShape shape, kafka::Configs configs);
  // Creates __consumer_offsets or __transaction_state. False if it exists.
  bool create_internal_topic(const std::string& name);
  void add_partitions(Topic& topic, std::int32_t total, std::size_t replication_factor);
  // Finishes at once, except that stopped brokers stay out of the ISR. The leader must remain a replica.
  void reassign(Located at, const std::vector<std::int32_t>& replicas);
  void delete_topic(const std::string& name);
  // The topic's settings after the changes. Throws if they are invalid.
  kafka::Configs altered(const std::string& name, const kafka::ConfigChanges& changes);
  void set_overrides(const std::string& name, kafka::Configs overrides);
  void set_acls(kafka::Acls changed);
  void propagate();
  void stop(std::int32_t node_id);
  void start(std::int32_t node_id);

  // ---- The leader, which the partition must have

  // As in Kafka, min.insync.replicas counts only up to the replication factor.
  bool has_min_isr(Located at);
  // Moves the high watermark if the ISR allows it, and wakes the fetches.
  void replicate(Located at);
  // With acks=all.
  kafka::Code append_marker(Located at, const Marker& marker);
  // The leader of the partition of an internal topic that `key` belongs to, or nothing.
  Located coordinator(const std::string& internal_topic, std::string_view key);

  void apply_retention();
  void clean_logs();

  Clock& clock;
  const Options options;
  const Policies& policies;
  std::vector<Node> nodes;
  std::map<std::string, Topic> topics;
  std::shared_ptr<const kafka::Acls> acls = std::make_shared<kafka::Acls>();
  kafka::Quotas quotas;
  kafka::ScramUsers scram_users;
  Groups groups;
  Transactions transactions{*this};

 private:
  void publish(Node::Change change);
  void apply(Node& broker, Time until);
};

}  // namespace memory
