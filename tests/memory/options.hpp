#pragma once
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "proxy/kafka/client/security_types.hpp"
#include "proxy/kafka/client/types.hpp"
#include "tests/memory/clock.hpp"
#include "tests/memory/errors.hpp"

namespace memory {

struct Options {
  std::string name = "kafka";  // the brokers are "NAME-1:9092" and so on
  std::string id = {};         // empty: the name
  int brokers = 3;
  std::int32_t first_node = 1;         // node ids count from here
  int leader_shift = 0;                // partition 0 of every topic is led by the node this far after the first
  kafka::Configs topic_defaults = {};  // of every broker, in place of Kafka's
  std::int16_t default_replication_factor = 1;
  bool has_authorizer = false;
  bool allows_everyone = false;  // allow.everyone.if.no.acl.found
  std::set<std::string> super_users = {"User:admin"};
  kafka::Features features = {};
  kafka::FeatureLevels feature_levels = {{"transaction.version", 2}, {"group.version", 1}, {"streams.version", 1}};
  // Only the APIs whose presence or versions matter to a switch: Produce, Fetch and ListTransactions.
  kafka::LowestVersions lowest_versions = {{0, 3}, {1, 4}, {66, 0}};
  // The longest time until a broker sees a topic configuration or an ACL that a request has changed.
  Duration propagation = std::chrono::milliseconds(100);
  Duration retention_check_interval = std::chrono::seconds(1);
  Duration cleaner_interval = std::chrono::seconds(1);
  Duration transaction_timeout = std::chrono::seconds(60);
  std::int64_t segment_bytes_min = 14;  // Kafka 4 demands 1 MiB, which would make simulations slow
  // As in Kafka 3.9: an offline partition reports the last member of its ISR, and the cleaner keeps the header of the
  // last batch that it has emptied.
  bool is_kafka_3 = false;  // it has no API for the offsets of share groups either

  Duration skew = {};         // how far the brokers' date is ahead
  bool has_topic_ids = true;  // false: as before Kafka 2.8

  std::size_t index_of(std::int32_t node) const { return static_cast<std::size_t>(node - first_node); }
  bool has_transaction_version_2() const {
    const auto level = feature_levels.find("transaction.version");
    return level != feature_levels.end() && level->second >= 2;
  }
};

// The options with everything in which Kafka 3.9 differs from 4.4.
inline Options as_kafka_3_9(Options options) {
  options.topic_defaults.try_emplace("message.timestamp.after.max.ms", std::to_string(INT64_MAX));
  options.features = {.has_two_phase_commit_acls = false, .matches_host_ranges = false};
  options.feature_levels.clear();
  options.lowest_versions[0] = options.lowest_versions[1] = 0;
  options.is_kafka_3 = true;
  return options;
}

// What the controller refuses to requests. The operations of Cluster are not subject to it.
struct Policies {
  // Returns the reason for POLICY_VIOLATION. It gets the values that CreateTopics or IncrementalAlterConfigs sets.
  std::function<std::optional<std::string>(const std::string& topic, const kafka::Configs&)> topic_policy;
  bool demands_default_factor = false;  // POLICY_VIOLATION for any other replication factor
  std::function<bool(const kafka::Acl&)> refuses_acl;
  std::int64_t producer_byte_rate = 0;  // of the runs at each broker, of all clients together; 0: unlimited
  bool are_followers_stalled = false;   // they stay in the ISR, so no high watermark advances
  // Gets each batch that was meant for a deleted topic, and that a broker before Kafka 4.1 has stored in its successor.
  std::function<void(const kafka::TopicPartition&, std::span<const std::byte> batch)> on_misdirected;
  // Gets the offsets that retention has deleted, and the retention.ms that the leader knew. `to` is not included.
  std::function<void(const kafka::TopicPartition&, std::int64_t from, std::int64_t to, std::int64_t retention_ms)>
      on_expiry;
  std::map<std::string, Duration> transaction_timeouts;  // by transactional id, in place of the option
  // The rest is what other platforms do, and Apache Kafka does not.
  std::function<bool(const kafka::Configs& before, const kafka::Configs& changes)> refuses_change;
  std::set<std::string> ignored_settings;
  std::map<std::string, kafka::Code> refused_apis;  // of writes and reassignments; the error is that of every request
  bool checks_crc_first = false;
  bool has_gateway_that_stays_open = false;  // after the broker has closed a connection
  bool has_epoch_ends = true;                // ApiVersions lists OffsetForLeaderEpoch
  // True: a Fetch request at this offset gets neither records nor an error.
  std::function<bool(const kafka::TopicPartition&, std::int64_t offset)> withholds_records;
  std::set<std::string> unknown_topics;  // to Metadata, as at a ZooKeeper broker that has just started
};

}  // namespace memory
