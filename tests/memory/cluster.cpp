#include "tests/memory/cluster.hpp"

#include <algorithm>

#include "tests/memory/state.hpp"

namespace memory {
namespace {

using kafka::Permission;

proxy::Async<> repeat(State& cluster, Duration interval, void (State::*work)()) {
  for (auto next = cluster.clock.now() + cluster.clock.between({}, interval);; next += interval) {
    co_await cluster.clock.sleep_until(next);
    (cluster.*work)();
  }
}

// The partition, if its leader lets the principal write with these acknowledgements.
State::Located writable(State& cluster, const std::string& principal, const kafka::TopicPartition& partition,
                        Acks acks) {
  const auto at = cluster.find(partition);
  const bool accepts =
      at.partition != nullptr && at.partition->leader >= 0 &&
      cluster.allows(at.partition->leader, principal, Resource::topic, partition.topic, Permission::write) &&
      (acks == Acks::leader || cluster.has_min_isr(at));
  return accepts ? at : State::Located();
}

std::optional<std::int64_t> append(State& cluster, State::Located at, const Bytes& batch) {
  const auto appended =
      at.partition->log.append(batch, cluster.settings(*at.topic, at.partition->leader), cluster.timestamp());
  if (appended.error != kafka::Code::none) return std::nullopt;
  cluster.replicate(at);
  return appended.produced.base_offset;
}

// The ongoing transaction, if its coordinator lets the principal use the id and the other resource.
Transactions::Transaction* join(State& cluster, const std::string& principal, const std::string& id, Resource resource,
                                const std::string& name, Permission permission) {
  cluster.create_internal_topic(transactions_topic);
  const auto* coordinator = cluster.coordinator(transactions_topic, id).partition;
  if (coordinator == nullptr ||
      !cluster.allows(coordinator->leader, principal, Resource::transactional_id, id, Permission::write) ||
      !cluster.allows(coordinator->leader, principal, resource, name, permission))
    return nullptr;
  return cluster.transactions.open(id);
}

}  // namespace

Cluster::Cluster(Network& network, Options options) : network_(network) {
  if (options.id.empty()) options.id = options.name;
  build(std::move(options));
}

// NOLINTNEXTLINE(bugprone-exception-escape): stopping throws only for a node that does not exist
Cluster::~Cluster() {
  stop();
}

void Cluster::build(Options options) {
  tasks_.clear();
  state_ = std::make_shared<State>(network_.clock(), std::move(options), *this);
  for (const auto& node : state_->nodes) network_.listen(node.advertised, {state_, node.id});
  tasks_.push_back(repeat(*state_, state_->options.retention_check_interval, &State::apply_retention));
  tasks_.push_back(repeat(*state_, state_->options.cleaner_interval, &State::clean_logs));
  tasks_.push_back(state_->transactions.supervise());
  tasks_.push_back(state_->groups.supervise(*state_));
}

config::Cluster Cluster::config() const {
  config::Cluster cluster;
  for (const auto& node : state_->nodes) cluster.bootstrap_servers.push_back(address(node.id));
  return cluster;
}

const std::string& Cluster::id() const {
  return options().id;
}

const Options& Cluster::options() const {
  return state_->options;
}

std::vector<std::int32_t> Cluster::nodes() const {
  std::vector<std::int32_t> ids;
  ids.reserve(state_->nodes.size());
  for (const auto& node : state_->nodes) ids.push_back(node.id);
  return ids;
}

config::HostPort Cluster::address(std::int32_t node) const {
  return {options().name + "-" + std::to_string(node), 9092};
}

void Cluster::propagate() {
  state_->propagate();
}

// ---- Topics

void Cluster::create_topic(const std::string& name, std::int32_t partitions, std::int16_t replication_factor,
                           kafka::Configs configs) {
  const auto shape = state_->validate_topic(name, {partitions, replication_factor}, configs);
  state_->create_topic(name, shape, std::move(configs));
}

void Cluster::delete_topic(const std::string& name) {
  state_->delete_topic(name);
}

void Cluster::add_partitions(const std::string& name, std::int32_t total) {
  auto& topic = state_->topic(name);
  state_->add_partitions(topic, total, topic.partitions.front().replicas.size());
}

void Cluster::add_replicas(const Partition& partition) {
  auto& changed = state_->topic(partition.topic).partitions.at(static_cast<std::size_t>(partition.partition));
  for (const auto& node : state_->nodes) {
    if (std::ranges::count(changed.replicas, node.id) > 0) continue;
    changed.replicas.push_back(node.id);
    changed.isr.push_back(node.id);
  }
}

void Cluster::reassign(const Partition& partition, const std::vector<std::int32_t>& replicas) {
  state_->reassign(state_->locate(partition), replicas);
}

bool Cluster::has_topic(const std::string& name) const {
  return state_->topics.contains(name);
}

std::vector<std::string> Cluster::topics() const {
  std::vector<std::string> names;
  names.reserve(state_->topics.size());
  for (const auto& entry : state_->topics) names.push_back(entry.first);
  return names;
}

mapping::TopicId Cluster::topic_id(const std::string& name) const {
  return state_->topic(name).id;
}

void Cluster::set_topic_id(const std::string& name, mapping::TopicId id) {
  state_->topic(name).id = id;
}

std::int32_t Cluster::partitions(const std::string& name) const {
  return static_cast<std::int32_t>(state_->topic(name).partitions.size());
}

void Cluster::alter_config(const std::string& name, const kafka::ConfigChanges& changes) {
  state_->set_overrides(name, state_->altered(name, changes));
  propagate();
}

kafka::TopicConfig Cluster::topic_config(const std::string& name) const {
  return describe_topic_config(options().topic_defaults, *state_->topic(name).overrides);
}

// ---- Security

void Cluster::add_acl(kafka::Acl acl) {
  auto all = acls();
  all.insert(std::move(acl));
  state_->set_acls(std::move(all));
  propagate();
}

void Cluster::remove_acl(const kafka::Acl& acl) {
  auto all = acls();
  all.erase(acl);
  state_->set_acls(std::move(all));
  propagate();
}

const kafka::Acls& Cluster::acls() const {
  return *state_->acls;
}

bool Cluster::may(const std::string& principal, Resource resource, const std::string& name,
                  Permission permission) const {
  return authorize(options(), acls(), principal, resource, name, permission);
}

kafka::Quotas& Cluster::quotas() {
  return state_->quotas;
}

kafka::ScramUsers& Cluster::scram_users() {
  return state_->scram_users;
}

// ---- Logs

std::optional<std::int64_t> Cluster::produce(const std::string& principal, const Partition& partition,
                                             const std::vector<codec::Record>& records, Acks acks,
                                             const codec::BatchOptions& options) {
  const auto at = writable(*state_, principal, partition, acks);
  if (at.partition == nullptr) return std::nullopt;
  return append(*state_, at, codec::build_batch(records, options));
}

bool Cluster::accepts_writes(const std::string& principal, const Partition& partition) const {
  const auto at = writable(*state_, principal, partition, Acks::all);
  return at.partition != nullptr && state_->settings(*at.topic, at.partition->leader).max_message_bytes > marker_size;
}

void Cluster::append_aborted(const Partition& partition, std::int32_t count) {
  const auto at = state_->locate(partition);
  const auto now = state_->clock.timestamp();
  const auto node = at.partition->leader < 0 ? at.partition->isr.front() : at.partition->leader;
  at.partition->log.append_aborted(transactional_filler(count, state_->transactions.next_producer_id(), now),
                                   state_->settings(*at.topic, node), now);
  at.partition->log.replicate();
  at.partition->changed.notify();
}

void Cluster::delete_records(const Partition& partition, std::int64_t before) {
  auto& found = *state_->locate(partition).partition;
  if (before > found.log.high_watermark()) refuse(kafka::Code::offset_out_of_range);
  found.log.delete_before(before);
  found.changed.notify();
}

std::vector<Stored> Cluster::read(const Partition& partition) const {
  return state_->locate(partition).partition->log.committed_records();
}

std::int64_t Cluster::log_start(const Partition& partition) const {
  return state_->locate(partition).partition->log.start();
}

std::int64_t Cluster::log_end(const Partition& partition) const {
  return state_->locate(partition).partition->log.end();
}

std::int64_t Cluster::high_watermark(const Partition& partition) const {
  return state_->locate(partition).partition->log.high_watermark();
}

std::int64_t Cluster::last_stable(const Partition& partition) const {
  return state_->locate(partition).partition->log.last_stable();
}

std::size_t Cluster::segment_count(const Partition& partition) const {
  return state_->locate(partition).partition->log.segment_count();
}

std::int64_t Cluster::size(const Partition& partition) const {
  return state_->locate(partition).partition->log.size();
}

std::int32_t Cluster::leader(const Partition& partition) const {
  return state_->locate(partition).partition->leader;
}

std::vector<std::int32_t> Cluster::replicas(const Partition& partition) const {
  return state_->locate(partition).partition->replicas;
}

// ---- Transactions

bool Cluster::add_to_transaction(const std::string& principal, const std::string& id, const Partition& partition) {
  if (state_->find(partition).partition == nullptr) return false;
  auto* transaction = join(*state_, principal, id, Resource::topic, partition.topic, Permission::write);
  if (transaction != nullptr) transaction->partitions.insert(partition);
  return transaction != nullptr;
}

std::optional<std::int64_t> Cluster::produce_in_transaction(const std::string& principal, const std::string& id,
                                                            const Partition& partition,
                                                            const std::vector<codec::Record>& records) {
  auto& transactions = state_->transactions.by_id;
  const bool is_added = has_open_transaction(id) && transactions.at(id).partitions.contains(partition);
  if (!is_added && !add_to_transaction(principal, id, partition)) return std::nullopt;
  const auto at = writable(*state_, principal, partition, Acks::all);
  if (at.partition == nullptr ||
      !state_->allows(at.partition->leader, principal, Resource::transactional_id, id, Permission::write))
    return std::nullopt;
  auto& transaction = transactions.at(id);
  auto& sequence = transaction.sequences[partition];
  const codec::BatchOptions batch{transaction.producer_id, transaction.epoch, sequence, codec::Compression::none, true};
  const auto offset = append(*state_, at, codec::build_batch(records, batch));
  if (offset) sequence += static_cast<std::int32_t>(records.size());
  return offset;
}

bool Cluster::commit_in_transaction(const std::string& principal, const std::string& id, const std::string& group,
                                    const Partition& partition, std::int64_t offset) {
  state_->create_internal_topic(offsets_topic);
  auto* transaction = join(*state_, principal, id, Resource::group, group, Permission::read);
  const auto* coordinator = state_->coordinator(offsets_topic, group).partition;
  if (transaction == nullptr || coordinator == nullptr || state_->find(partition).partition == nullptr ||
      !state_->allows(coordinator->leader, principal, Resource::topic, partition.topic, Permission::read))
    return false;
  state_->groups.by_id.try_emplace(group);
  transaction->offsets[group][partition] = {offset};
  return true;
}

bool Cluster::end_transaction(const std::string& id, bool commits) {
  return state_->transactions.end(id, commits);
}

bool Cluster::has_open_transaction(const std::string& id) const {
  const auto found = state_->transactions.by_id.find(id);
  return found != state_->transactions.by_id.end() && found->second.phase == Transactions::Phase::ongoing;
}

std::set<std::string> Cluster::hanging_transactions() const {
  std::set<std::string> ids;
  for (const auto& [id, transaction] : state_->transactions.by_id)
    if (!transaction.refused.empty()) ids.insert(id);
  return ids;
}

// ---- Groups

void Cluster::commit(const std::string& group, const Partition& partition, std::int64_t offset, std::string metadata,
                     std::int32_t leader_epoch) {
  state_->locate(partition);
  state_->create_internal_topic(offsets_topic);
  state_->groups.by_id[group].offsets[partition] = {offset, std::move(metadata), leader_epoch};
}

std::int64_t Cluster::committed(const std::string& group, const Partition& partition) const {
  const auto* found = state_->groups.find(group);
  return found != nullptr && found->offsets.contains(partition) ? found->offsets.at(partition).offset : -1;
}

kafka::GroupOffsets Cluster::commits(const std::string& group) const {
  const auto* found = state_->groups.find(group);
  return found != nullptr ? found->offsets : kafka::GroupOffsets();
}

void Cluster::copy_disks(const Cluster& original) {
  for (const auto& [name, topic] : original.state_->topics) {
    const auto replicas = static_cast<std::int16_t>(topic.partitions.front().replicas.size());
    state_->create_topic(name, {original.partitions(name), replicas}, *topic.overrides);
    auto& copy = state_->topic(name);
    copy.id = topic.id;
    for (std::size_t index = 0; index < copy.partitions.size(); ++index) {
      copy.partitions[index].log = topic.partitions[index].log;
      copy.partitions[index].log.begin_epoch();
    }
  }
  for (const auto& [id, group] : original.state_->groups.by_id) state_->groups.by_id[id].offsets = group.offsets;
}

void Cluster::delete_group(const std::string& group) {
  state_->groups.by_id.erase(group);
}

void Cluster::set_members(const std::string& group, std::vector<kafka::GroupMember> members, kafka::GroupType type) {
  state_->create_internal_topic(offsets_topic);
  auto& changed = state_->groups.by_id[group];
  changed.type = type;
  changed.scripted = std::move(members);
}

std::vector<kafka::GroupMember> Cluster::members(const std::string& group) const {
  const auto* found = state_->groups.find(group);
  return found == nullptr ? std::vector<kafka::GroupMember>() : found->describe().members;
}

// ---- Faults

void Cluster::stop_broker(std::int32_t node) {
  state_->stop(node);
}

void Cluster::start_broker(std::int32_t node) {
  state_->start(node);
}

bool Cluster::is_running(std::int32_t node) const {
  return state_->node(node).is_running;
}

void Cluster::stop() {
  for (const auto& node : state_->nodes) stop_broker(node.id);
}

void Cluster::start() {
  for (const auto& node : state_->nodes) start_broker(node.id);
}

void Cluster::rebuild(std::string new_id) {
  stop();
  auto changed = options();
  changed.id = std::move(new_id);
  build(std::move(changed));
}

void Cluster::set_broker_default(std::int32_t node, const std::string& key, const std::string& value) {
  state_->node(node).defaults[topic_key(key)] = value;
  for (auto& entry : state_->topics) {
    auto& view = entry.second.views[options().index_of(node)];
    view = {view.overrides};
  }
}

void Cluster::advertise(std::int32_t node, config::HostPort address) {
  state_->node(node).advertised = std::move(address);
}

void Cluster::lose_tail(const Partition& partition) {
  elect_unclean(partition, high_watermark(partition));
}

void Cluster::elect_unclean(const Partition& partition, std::int64_t end) {
  auto& log = state_->locate(partition).partition->log;
  log.truncate_to(end);
  log.begin_epoch();
}

void Cluster::resume_followers() {
  are_followers_stalled = false;
  for (const auto& topic : topics())
    for (Partition partition{topic, 0}; partition.partition < partitions(topic); ++partition.partition)
      if (leader(partition) >= 0) state_->replicate(state_->locate(partition));
}

void Cluster::forget_leader_epoch(const Partition& partition) {
  state_->locate(partition).partition->log.forget_epoch();
}

}  // namespace memory
