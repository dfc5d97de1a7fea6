// The requests that go to the coordinators of groups and transactions.
#include "tests/memory/handler.hpp"

namespace memory {

using kafka::Code;
using kafka::GroupType;
using kafka::Permission;

bool Handler::coordinates(const std::string& internal_topic, const std::string& key) const {
  const auto* partition = cluster_.coordinator(internal_topic, key).partition;
  return partition != nullptr && partition->leader == node_;
}

const Groups::Group* Handler::described_group(const std::string& id) const {
  require(Permission::describe, Resource::group, id);
  if (!coordinates(offsets_topic, id)) refuse(Code::not_coordinator);
  return cluster_.groups.find(id);
}

// The first request makes the broker create the coordinators' topic, and fails.
config::HostPort Handler::find_coordinator(const std::string& key, kafka::CoordinatorType type) const {
  const bool is_group = type == kafka::CoordinatorType::group;
  require(Permission::describe, is_group ? Resource::group : Resource::transactional_id, key);
  const auto& topic = is_group ? offsets_topic : transactions_topic;
  const auto* partition = cluster_.coordinator(topic, key).partition;
  cluster_.create_internal_topic(topic);
  if (partition == nullptr) refuse(Code::coordinator_not_available);
  return cluster_.node(partition->leader).advertised;
}

std::vector<kafka::Group> Handler::list_groups() const {
  const bool sees_all = may(Permission::describe, Resource::cluster);
  std::vector<kafka::Group> groups;
  for (const auto& [id, group] : cluster_.groups.by_id)
    if (coordinates(offsets_topic, id) && (sees_all || may(Permission::describe, Resource::group, id)))
      groups.push_back({id, group.type, group.is_empty()});
  return groups;
}

std::shared_ptr<const kafka::GroupOffsets> Handler::group_offsets(const kafka::Group& group) const {
  if (group.type == GroupType::share && cluster_.options.is_kafka_3)
    throw kafka::Error(Code::unsupported_api, "the broker does not offer DescribeShareGroupOffsets");
  auto offsets = std::make_shared<kafka::GroupOffsets>();
  const auto* found = described_group(group.id);
  if (found == nullptr || (found->type == GroupType::share) != (group.type == GroupType::share)) return offsets;
  for (const auto& entry : found->offsets)
    if (entry.second.offset >= 0 && may(Permission::describe, Resource::topic, entry.first.topic))
      offsets->insert(offsets->end(), entry);
  return offsets;
}

std::map<kafka::TopicPartition, kafka::Error> Handler::commit_offsets(const kafka::Group& group,
                                                                      const kafka::GroupOffsets& offsets) const {
  constexpr std::size_t metadata_max = 4096, batch_size_max = 1 << 20;
  require(Permission::read, Resource::group, group.id);
  const bool is_share = group.type == GroupType::share;
  std::size_t batch_size = 0;
  for (const auto& [partition, committed] : offsets)
    batch_size += group.id.size() + partition.topic.size() + committed.metadata.size();
  const auto error_of_group = [&] {
    if (!coordinates(offsets_topic, group.id)) return Code::not_coordinator;
    const auto* found = cluster_.groups.find(group.id);
    if (found != nullptr && (found->type == GroupType::share) != is_share) return Code::group_id_not_found;
    if (found == nullptr && group.committer.generation >= 0) return Code::group_id_not_found;
    if (const auto error = found != nullptr ? found->commit_error(group.committer) : Code::none; error != Code::none)
      return error;
    if (batch_size > batch_size_max) return Code::unknown_server_error;
    return cluster_.has_min_isr(cluster_.coordinator(offsets_topic, group.id)) ? Code::none
                                                                               : Code::coordinator_not_available;
  }();
  const auto error_of = [&](const TopicPartition& partition, const kafka::CommittedOffset& committed) {
    if (!may(Permission::read, Resource::topic, partition.topic)) return Code::topic_authorization_failed;
    if (cluster_.find(partition).partition == nullptr) return Code::unknown_topic_or_partition;
    if (error_of_group != Code::none) return error_of_group;
    return committed.metadata.size() > metadata_max ? Code::offset_metadata_too_large : Code::none;
  };
  std::map<TopicPartition, kafka::Error> errors;
  for (const auto& [partition, committed] : offsets) {
    if (const auto error = error_of(partition, committed); error != Code::none) {
      errors.emplace(partition, kafka::broker_error(error));
      continue;
    }
    auto& stored = cluster_.groups.by_id[group.id];
    if (is_share) stored.type = GroupType::share;
    stored.offsets[partition] = {committed.offset, is_share ? "" : committed.metadata};
  }
  // The socket implementation takes an error on every partition for one of the group.
  if (!errors.empty() && errors.size() == offsets.size())
    if (const auto first = errors.begin()->second.code(); first != Code::topic_authorization_failed) refuse(first);
  return errors;
}

// A request for all of a group's offsets covers only the partitions that have a committed one.
std::set<std::string> Handler::topics_with_pending_offsets(const std::string& group) const {
  std::set<std::string> topics;
  const auto* found = described_group(group);
  if (found == nullptr) return topics;
  for (const auto& [id, transaction] : cluster_.transactions.by_id) {
    const auto pending = transaction.offsets.find(group);
    if (pending == transaction.offsets.end()) continue;
    for (const auto& [partition, offset] : pending->second)
      if (found->offsets.contains(partition) && may(Permission::describe, Resource::topic, partition.topic))
        topics.insert(partition.topic);
  }
  return topics;
}

std::vector<kafka::GroupMember> Handler::describe_classic_group(const std::string& group) const {
  const auto* found = described_group(group);
  if (found == nullptr || found->type != GroupType::classic) return {};
  return found->describe().members;
}

kafka::Subscription Handler::describe_subscription(const kafka::Group& group) const {
  const auto* found = described_group(group.id);
  if (found == nullptr || found->type != group.type) refuse(Code::group_id_not_found);
  kafka::Subscription subscription;
  if (group.type == GroupType::share)
    for (const auto& entry : *group_offsets(group)) subscription.topics.insert(entry.first.topic);
  for (const auto& member : found->describe().members)
    if (member.topics) subscription.topics.insert(member.topics->begin(), member.topics->end());
  for (const auto& topic : subscription.topics) require(Permission::describe, Resource::topic, topic);
  return subscription;
}

kafka::GroupDescription Handler::describe_group(const kafka::Group& group) const {
  const auto* found = described_group(group.id);
  if (found == nullptr || found->type != group.type) return {};
  auto described = found->describe();
  for (auto& member : described.members) member.topics.reset();
  return described;
}

Groups::Group* Handler::joined_group(const std::string& id, std::optional<GroupType> joins_as) const {
  require(Permission::read, Resource::group, id);
  if (!coordinates(offsets_topic, id)) refuse(Code::not_coordinator);
  auto& groups = cluster_.groups;
  if (!joins_as) return groups.by_id.contains(id) ? &groups.by_id.at(id) : nullptr;
  auto& group = groups.by_id[id];
  if (group.is_empty()) group.type = *joins_as;
  if (group.type != joins_as || !group.scripted.empty())
    refuse(joins_as == GroupType::classic ? Code::inconsistent_group_protocol : Code::group_id_not_found);
  groups.joined.notify();
  return &group;
}

proxy::Promise<ClassicGroup::Joined> Handler::join_group(const std::string& group,
                                                         const ClassicGroup::Join& request) const {
  auto* found = request.member_id.empty() ? joined_group(group, GroupType::classic) : joined_group(group);
  if (found == nullptr) refuse(Code::unknown_member_id);
  const auto unique = cluster_.options.id + "-" + std::to_string(++cluster_.groups.joins);
  return found->classic.join(request, unique, cluster_.clock.now());
}

proxy::Promise<std::string> Handler::sync_group(const std::string& group, const kafka::Membership& sender,
                                                const ClassicGroup::ByMember& assignments) const {
  auto* found = joined_group(group);
  if (found == nullptr) refuse(Code::unknown_member_id);
  return found->classic.sync(sender, assignments, cluster_.clock.now());
}

void Handler::heartbeat(const std::string& group, const kafka::Membership& sender) const {
  auto* found = joined_group(group);
  if (found == nullptr) refuse(Code::unknown_member_id);
  if (found->scripted.empty()) found->classic.heartbeat(sender, cluster_.clock.now());
}

kafka::Nothing Handler::remove_placeholder(const std::string& group, const std::vector<std::string>& member_ids) const {
  if (auto* found = joined_group(group))
    found->classic.leave(std::string(kafka::placeholder_instance_id), member_ids, cluster_.clock.now());
  return {};
}

void Handler::leave_group(const std::string& group, const std::string& member_id) const {
  if (auto* found = joined_group(group)) found->classic.leave("", {member_id}, cluster_.clock.now());
}

// Kafka fences only a commit that names a member or a generation, and accepts one while a generation is completing.
void Handler::commit_in_transaction(const std::string& id, kafka::ProducerEpoch producer, const kafka::Group& group,
                                    const kafka::GroupOffsets& offsets, bool adds_group) const {
  require(Permission::write, Resource::transactional_id, id);
  const auto* found = joined_group(group.id);
  if (group.committer.generation >= 0 || !group.committer.member_id.empty()) {
    const auto error = found != nullptr ? found->commit_error(group.committer) : Code::illegal_generation;
    if (error != Code::none && error != Code::rebalance_in_progress) refuse(error);
  }
  if (cluster_.coordinator(transactions_topic, id).partition == nullptr) refuse(Code::coordinator_not_available);
  if (!adds_group && !cluster_.transactions.is_ongoing(id)) refuse(Code::invalid_txn_state);
  auto& pending = cluster_.transactions.extend(id, producer).offsets[group.id];
  for (const auto& [partition, offset] : offsets) pending[partition] = offset;
}

ConsumerGroup& Handler::consumer_group(const std::string& group, bool is_joining) const {
  auto* found = is_joining ? joined_group(group, GroupType::consumer) : joined_group(group);
  if (found == nullptr || found->type != GroupType::consumer) refuse(Code::group_id_not_found);
  return found->consumer;
}

std::vector<std::string> Handler::list_transactions(const kafka::TransactionFilter& filter) const {
  constexpr std::int16_t api_key = 66;
  require_api("ListTransactions", cluster_.options.lowest_versions.contains(api_key));
  std::vector<std::string> ids;
  for (const auto& [id, transaction] : cluster_.transactions.by_id)
    if ((!filter.is_unfinished || transaction.phase != Transactions::Phase::complete) &&
        (filter.older_than_ms < 0 || cluster_.timestamp() - transaction.start_time > filter.older_than_ms) &&
        (filter.producer_ids.empty() || filter.producer_ids.contains(transaction.producer_id)) &&
        coordinates(transactions_topic, id) && may(Permission::describe, Resource::transactional_id, id))
      ids.push_back(id);
  return ids;
}

kafka::Transaction Handler::describe_transaction(const std::string& id) const {
  require(Permission::describe, Resource::transactional_id, id);
  if (!coordinates(transactions_topic, id)) refuse(Code::not_coordinator);
  kafka::Transaction described{id};
  const auto found = cluster_.transactions.by_id.find(id);
  if (found == cluster_.transactions.by_id.end()) return described;
  described.is_ongoing = found->second.phase == Transactions::Phase::ongoing;
  described.is_finished = found->second.phase == Transactions::Phase::complete;
  described.outcome = found->second.outcome;
  described.producer = {found->second.producer_id, found->second.epoch};
  described.timeout_ms = found->second.timeout_ms;
  described.start_time = found->second.start_time;
  for (const auto& partition : found->second.partitions) described.topics.insert(partition.topic);
  if (!found->second.offsets.empty()) described.topics.insert(offsets_topic);
  std::erase_if(described.topics,
                [this](const std::string& topic) { return !may(Permission::describe, Resource::topic, topic); });
  return described;
}

kafka::ProducerEpoch Handler::init_producer_id(const std::string& id, std::int32_t timeout_ms,
                                               kafka::ProducerEpoch current) const {
  constexpr std::int32_t timeout_max_ms = 900'000;
  if (id.empty()) return {cluster_.transactions.next_producer_id(), 0};
  require(Permission::write, Resource::transactional_id, id);
  if (timeout_ms <= 0 || timeout_ms > timeout_max_ms) refuse(Code::invalid_transaction_timeout);
  return coordinator_of(id).initialise(id, timeout_ms, current);
}

Transactions& Handler::coordinator_of(const std::string& id) const {
  require(Permission::write, Resource::transactional_id, id);
  if (!coordinates(transactions_topic, id)) refuse(Code::not_coordinator);
  return cluster_.transactions;
}

kafka::Nothing Handler::add_partitions_to_transaction(const std::string& id, kafka::ProducerEpoch producer,
                                                      const std::set<TopicPartition>& partitions) const {
  auto& coordinator = coordinator_of(id);
  for (const auto& partition : partitions) {
    require(Permission::write, Resource::topic, partition.topic);
    cluster_.locate(partition);
  }
  coordinator.extend(id, producer).partitions.insert(partitions.begin(), partitions.end());
  return {};
}

kafka::Nothing Handler::add_offsets_to_transaction(const std::string& id, kafka::ProducerEpoch producer,
                                                   const std::string& group) const {
  auto& coordinator = coordinator_of(id);
  require(Permission::read, Resource::group, group);
  coordinator.extend(id, producer);
  return {};
}

kafka::ProducerEpoch Handler::end_transaction(const std::string& id, kafka::TransactionEnd end) const {
  return coordinator_of(id).finish(id, end);
}

}  // namespace memory
