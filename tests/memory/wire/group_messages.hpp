#pragma once
#include "tests/memory/subscription.hpp"
#include "tests/memory/wire/messages.hpp"

// The requests of Java's consumer to its group's coordinator.
namespace memory::wire {

struct GroupSender {
  std::string group;
  kafka::Membership member = {};
  std::string instance_id = {};  // empty: a dynamic member
};

struct ConsumerHeartbeat {
  std::optional<std::string> topic;  // nothing: the settings are unchanged
  mapping::TopicId topic_id;
  std::optional<Partitions> owned;  // nothing: unchanged
};

inline constexpr std::chrono::milliseconds session_timeout{45'000}, rebalance_timeout{300'000};

Request join_group_request(const GroupSender& sender, const kafka::GroupProtocol& protocol);
Request sync_group_request(const GroupSender& sender, const kafka::GroupProtocol& protocol,
                           const std::map<std::string, std::string>& assignments);
Request heartbeat_request(const GroupSender& sender);
Request offset_commit_request(const GroupSender& sender, const std::string& topic,
                              const std::map<std::int32_t, std::int64_t>& offsets);
Request leave_group_request(const GroupSender& sender);
Request add_offsets_request(const std::string& transactional_id, kafka::ProducerEpoch producer,
                            const std::string& group);
// `adds_group`: as with `transaction.version` 2.
Request txn_offset_commit_request(const std::string& transactional_id, kafka::ProducerEpoch producer, bool adds_group,
                                  const GroupSender& sender, const std::string& topic,
                                  const std::map<std::int32_t, std::int64_t>& offsets);
Request consumer_heartbeat_request(const GroupSender& sender, const ConsumerHeartbeat& heartbeat);

// The array TopicPartitions of ConsumerGroupHeartbeat, with at most one topic.
void write_partitions(codec::Writer& out, const mapping::TopicId& topic, const Partitions& partitions);
// Those of other topics are left out.
Partitions partitions_in(const codec::MessageValue& topic_partitions, const mapping::TopicId& topic);

}  // namespace memory::wire
