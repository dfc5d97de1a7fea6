// The requests that go to a partition's replicas.
#include <algorithm>

#include "codec/frame.hpp"
#include "tests/memory/handler.hpp"

namespace memory {

using kafka::Code;
using kafka::OffsetSpec;
using kafka::Permission;

State::Located Handler::hosted(const TopicPartition& partition, Role role, std::int32_t epoch) const {
  const auto at = cluster_.locate(partition);
  if (std::ranges::count(at.partition->replicas, node_) == 0) refuse(Code::not_leader_or_follower);
  if (const auto current = at.partition->log.epoch(); epoch >= 0 && epoch != current)
    refuse(epoch < current ? Code::fenced_leader_epoch : Code::unknown_leader_epoch);
  if (at.partition->leader < 0 || (role == Role::leader && at.partition->leader != node_))
    refuse(Code::not_leader_or_follower);
  return at;
}

// Without an id, the request goes by the name.
void Handler::require_topic_id(const std::string& topic, mapping::TopicId id) const {
  const auto found = cluster_.topics.find(topic);
  if (id != mapping::TopicId() && (found == cluster_.topics.end() || found->second.id != id))
    refuse(Code::unknown_topic_id);
}

void Handler::require_api(const char* name, bool is_offered) const {
  if (!is_offered) throw kafka::Error(Code::unsupported_api, std::string("the broker does not offer ") + name);
  if (const auto found = cluster_.policies.refused_apis.find(name); found != cluster_.policies.refused_apis.end())
    refuse(found->second);
}

std::int64_t Handler::list_offset(const TopicPartition& partition, kafka::Leader leader, OffsetSpec spec) const {
  require(Permission::describe, Resource::topic, partition.topic);
  const auto role = spec == OffsetSpec::log_end ? Role::replica : Role::leader;
  const auto& log = hosted(partition, role, leader.epoch).partition->log;
  switch (spec) {
    case OffsetSpec::log_start:
    case OffsetSpec::local_log_start: return log.start();
    case OffsetSpec::high_watermark: return log.high_watermark();
    case OffsetSpec::last_stable: return log.last_stable();
    case OffsetSpec::log_end: break;
  }
  return log.end();
}

std::int64_t Handler::offset_at(const TopicPartition& partition, kafka::Leader leader, std::int64_t timestamp) const {
  require(Permission::describe, Resource::topic, partition.topic);
  return hosted(partition, Role::leader, leader.epoch).partition->log.offset_at(timestamp);
}

kafka::EpochEnd Handler::epoch_end(const TopicPartition& partition, kafka::Leader leader, std::int32_t epoch) const {
  if (!may(Permission::cluster_action, Resource::cluster))
    require(Permission::describe, Resource::topic, partition.topic);
  const auto& log = hosted(partition, Role::leader, leader.epoch).partition->log;
  return log.has_forgotten_epoch() && epoch == log.epoch() ? kafka::EpochEnd() : log.epoch_end(epoch);
}

kafka::Fetched Handler::fetch(const TopicPartition& partition, kafka::Leader leader,
                              const kafka::FetchRequest& request) const {
  require_topic_id(partition.topic, leader.topic_id);
  require(Permission::read, Resource::topic, partition.topic);
  auto fetched = hosted(partition, Role::replica, leader.epoch).partition->log.fetch(request);
  if (const auto& withholds = cluster_.policies.withholds_records; withholds && withholds(partition, request.offset))
    fetched.records = {};
  fetched.is_by_topic_id = leader.topic_id != mapping::TopicId();
  return fetched;
}

std::vector<kafka::ProducerState> Handler::describe_producers(const TopicPartition& partition) const {
  require(Permission::read, Resource::topic, partition.topic);
  return hosted(partition, Role::replica).partition->log.producers();
}

std::int64_t Handler::log_size(const TopicPartition& partition) const {
  require(Permission::describe, Resource::cluster);
  const auto* found = cluster_.find(partition).partition;
  if (found == nullptr || std::ranges::count(found->replicas, node_) == 0)
    throw kafka::Error(Code::no_response, "missing from the response");
  return found->log.size();
}

kafka::Produced Handler::produce(const TopicPartition& partition, kafka::Leader leader, const Bytes& batch) const {
  return append(partition, leader, batch, MinIsr::required);
}

void Handler::produce_unacknowledged(const TopicPartition& partition, kafka::Leader leader, const Bytes& batch) const {
  try {
    append(partition, leader, batch, MinIsr::ignored);
  } catch (const kafka::Error&) {
    throw kafka::Error(Code::no_response, "the connection was closed", proxy::FailureCause::closed);
  }
}

kafka::Produced Handler::append(const TopicPartition& partition, kafka::Leader leader, const Bytes& batch,
                                MinIsr min_isr) const {
  if (batch.size() >= sizeof(Header) && codec::load<Header>(batch).is_transactional())
    refuse(kafka::Code::transactional_id_authorization_failed);  // the request names no transactional id
  const auto at = writable(partition, leader);
  const auto produced = write(at, batch, min_isr);
  if (cluster_.policies.on_misdirected && leader.topic_id != at.topic->id)
    cluster_.policies.on_misdirected(partition, batch);
  return produced;
}

kafka::Produced Handler::produce_in_transaction(const std::string& id, const TopicPartition& partition,
                                                kafka::Leader leader, const Bytes& batch, bool adds_partition) const {
  require(Permission::write, Resource::transactional_id, id);
  const auto at = writable(partition, leader);
  if (batch.size() < sizeof(Header)) refuse(Code::invalid_record);
  const auto header = codec::load<Header>(batch);
  const kafka::ProducerEpoch producer{header.producer_id, header.producer_epoch};
  const auto& log = at.partition->log;
  if (!log.has_open_transaction(producer)) ask_coordinator(id, producer, partition, adds_partition);
  if (adds_partition && !log.knows(producer.producer_id) && header.base_sequence != 0)
    refuse(Code::out_of_order_sequence_number);
  return write(at, batch, MinIsr::required);
}

// The leader turns the coordinator's errors into those that producers expect in a Produce response.
void Handler::ask_coordinator(const std::string& id, kafka::ProducerEpoch producer, const TopicPartition& partition,
                              bool adds_partition) const {
  if (cluster_.coordinator(transactions_topic, id).partition == nullptr) refuse(Code::not_enough_replicas);
  try {
    if (adds_partition)
      cluster_.transactions.extend(id, producer).partitions.insert(partition);
    else
      cluster_.transactions.verify(id, producer, partition);
  } catch (const kafka::Error& error) {
    if (error.code() == Code::producer_fenced) refuse(Code::invalid_producer_epoch);
    if (error.code() == Code::concurrent_transactions && !adds_partition) refuse(Code::not_enough_replicas);
    throw;
  }
}

State::Located Handler::writable(const TopicPartition& partition, kafka::Leader leader) const {
  // Produce has topic ids since the release that brought TwoPhaseCommit.
  if (features().has_two_phase_commit_acls) require_topic_id(partition.topic, leader.topic_id);
  require(Permission::write, Resource::topic, partition.topic);
  if (partition.topic == offsets_topic || partition.topic == transactions_topic) refuse(Code::invalid_topic);
  return hosted(partition, Role::leader);
}

kafka::Produced Handler::write(State::Located at, const Bytes& batch, MinIsr min_isr) const {
  require_api("Produce", true);
  if (cluster_.policies.checks_crc_first && !has_valid_crc(batch)) refuse(Code::corrupt_message);
  if (min_isr == MinIsr::required && !cluster_.has_min_isr(at)) refuse(Code::not_enough_replicas);
  const auto appended = at.partition->log.append(batch, cluster_.settings(*at.topic, node_), cluster_.timestamp());
  check(appended.error);
  cluster_.replicate(at);
  return appended.produced;
}

// Each marker is appended on its own, and the response has the result of the last.
kafka::Nothing Handler::write_markers(const TopicPartition& partition, kafka::Markers markers) const {
  require_api("WriteTxnMarkers", features().has_markers);
  if (!may(Permission::alter, Resource::cluster)) require(Permission::cluster_action, Resource::cluster);
  if (std::ranges::count(cluster_.locate(partition).partition->replicas, node_) == 0)
    refuse(Code::unknown_topic_or_partition);
  const auto at = hosted(partition, Role::leader);
  auto error = Code::none;
  for (std::int32_t i = 0; i < markers.count; ++i)
    error = cluster_.append_marker(
        at, {markers.producer_id, markers.producer_epoch, markers.coordinator_epoch + i * markers.step, false});
  check(error);
  return {};
}

kafka::Nothing Handler::write_pipelined(const TopicPartition& partition, kafka::Leader leader,
                                        const std::vector<Step>& steps) const {
  for (const auto& step : steps) {
    for (const auto& batch : step.first) produce_unacknowledged(partition, leader, batch);
    try {
      write_markers(partition, step.second);
    } catch (const kafka::Error&) {
      if (&step == &steps.back()) throw;
    }
  }
  return {};
}

bool Handler::closes_after_refusal() const {
  return !cluster_.policies.has_gateway_that_stays_open;
}

kafka::Nothing Handler::delete_records(const TopicPartition& partition, std::int64_t before) const {
  require_api("DeleteRecords", features().has_delete_records);
  require(Permission::remove, Resource::topic, partition.topic);
  const auto at = hosted(partition, Role::leader);
  auto& log = at.partition->log;
  if (!cluster_.settings(*at.topic, node_).deletes) refuse(Code::policy_violation);
  if (before < -1 || before > log.high_watermark()) refuse(Code::offset_out_of_range);
  log.delete_before(before == -1 ? log.high_watermark() : before);
  at.partition->changed.notify();
  return {};
}

}  // namespace memory
