#include "tests/memory/wire/group_messages.hpp"

namespace memory::wire {
namespace {

void write_instance_id(codec::Writer& out, const GroupSender& sender) {
  if (sender.instance_id.empty())
    out.null_string();
  else
    out.string(sender.instance_id);
}

codec::Writer begin_as(const GroupSender& sender) {
  codec::Writer out(true);
  out.string(sender.group).integer(sender.member.generation).string(sender.member.member_id);
  write_instance_id(out, sender);
  return out;
}

codec::Writer& write_offsets(codec::Writer& out, const std::string& topic,
                             const std::map<std::int32_t, std::int64_t>& offsets) {
  constexpr std::int32_t no_leader_epoch = -1;
  out.array(1).string(topic).array(offsets.size());
  for (const auto& [partition, offset] : offsets)
    out.integer(partition).integer(offset).integer(no_leader_epoch).string("").no_tags();
  return out.no_tags();
}

constexpr std::int32_t in_ms(std::chrono::milliseconds duration) {
  return static_cast<std::int32_t>(duration.count());
}

}  // namespace

// In flexible versions, strings and bytes have the same form.
Request join_group_request(const GroupSender& sender, const kafka::GroupProtocol& protocol) {
  codec::Writer out(true);
  out.string(sender.group).integer(in_ms(session_timeout)).integer(in_ms(rebalance_timeout));
  write_instance_id(out.string(sender.member.member_id), sender);
  out.string(protocol.type).array(1).string(protocol.name).string(protocol.metadata).no_tags();
  return request_of(ApiKey::join_group, 9, out.string("a reason"));
}

Request sync_group_request(const GroupSender& sender, const kafka::GroupProtocol& protocol,
                           const std::map<std::string, std::string>& assignments) {
  auto out = begin_as(sender);
  out.string(protocol.type).string(protocol.name).array(assignments.size());
  for (const auto& [member, assignment] : assignments) out.string(member).string(assignment).no_tags();
  return request_of(ApiKey::sync_group, 5, out);
}

Request heartbeat_request(const GroupSender& sender) {
  auto out = begin_as(sender);
  return request_of(ApiKey::heartbeat, 4, out);
}

Request offset_commit_request(const GroupSender& sender, const std::string& topic,
                              const std::map<std::int32_t, std::int64_t>& offsets) {
  auto out = begin_as(sender);
  return request_of(ApiKey::offset_commit, 9, write_offsets(out, topic, offsets));
}

Request leave_group_request(const GroupSender& sender) {
  codec::Writer out(true);
  write_instance_id(out.string(sender.group).array(1).string(sender.member.member_id), sender);
  return request_of(ApiKey::leave_group, 4, out.no_tags());
}

Request add_offsets_request(const std::string& transactional_id, kafka::ProducerEpoch producer,
                            const std::string& group) {
  codec::Writer out(true);
  out.string(transactional_id).integer(producer.producer_id).integer(producer.epoch).string(group);
  return request_of(ApiKey::add_offsets_to_txn, 3, out);
}

Request txn_offset_commit_request(const std::string& transactional_id, kafka::ProducerEpoch producer, bool adds_group,
                                  const GroupSender& sender, const std::string& topic,
                                  const std::map<std::int32_t, std::int64_t>& offsets) {
  codec::Writer out(true);
  out.string(transactional_id).string(sender.group).integer(producer.producer_id).integer(producer.epoch);
  write_instance_id(out.integer(sender.member.generation).string(sender.member.member_id), sender);
  return request_of(ApiKey::txn_offset_commit, adds_group ? 5 : 4, write_offsets(out, topic, offsets));
}

Request consumer_heartbeat_request(const GroupSender& sender, const ConsumerHeartbeat& heartbeat) {
  codec::Writer out(true);
  out.string(sender.group).string(sender.member.member_id).integer(sender.member.generation);
  write_instance_id(out, sender);
  out.null_string();  // the rack
  if (heartbeat.topic)
    out.integer(in_ms(rebalance_timeout)).array(1).string(*heartbeat.topic);
  else
    out.integer(std::int32_t{-1}).null_array();
  out.null_string().null_string();  // no pattern, and the broker's assignor
  if (heartbeat.owned)
    write_partitions(out, heartbeat.topic_id, *heartbeat.owned);
  else
    out.null_array();
  return request_of(ApiKey::consumer_group_heartbeat, 1, out);
}

void write_partitions(codec::Writer& out, const mapping::TopicId& topic, const Partitions& partitions) {
  out.array(partitions.empty() ? 0 : 1);
  if (partitions.empty()) return;
  out.raw(topic.bytes).array(partitions.size());
  for (const auto partition : partitions) out.integer(partition);
  out.no_tags();
}

Partitions partitions_in(const codec::MessageValue& topic_partitions, const mapping::TopicId& topic) {
  Partitions partitions;
  for (const auto& one : topic_partitions.elements)
    if (topic_id_in(one) == topic)
      for (const auto& index : one["Partitions"].elements)
        partitions.insert(static_cast<std::int32_t>(index["Value"].number));
  return partitions;
}

}  // namespace memory::wire
