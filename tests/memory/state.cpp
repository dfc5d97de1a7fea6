#include "tests/memory/state.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace memory {
namespace {

using kafka::Code;

bool is_legal_name(const std::string& name) {
  const auto is_legal = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  return !name.empty() && name.size() <= 249 && name != "." && name != ".." && std::ranges::all_of(name, is_legal);
}

// Such names would share their metrics.
bool collide(const std::string& one, const std::string& other) {
  const auto unify = [](char c) { return c == '.' ? '_' : c; };
  return std::ranges::equal(one, other, {}, unify, unify);
}

bool has(const std::vector<std::int32_t>& ids, std::int32_t id) {
  return std::ranges::find(ids, id) != ids.end();
}

void elect(Partition& partition, std::int32_t leader) {
  partition.leader = leader;
  partition.log.begin_epoch();
}

}  // namespace

State::State(Clock& simulated, Options given, const Policies& hooks)
    : clock(simulated), options(std::move(given)), policies(hooks) {
  kafka::Configs defaults;
  for (const auto& [key, value] : options.topic_defaults) defaults[topic_key(key)] = value;
  nodes.reserve(static_cast<std::size_t>(options.brokers));
  for (std::int32_t id = options.first_node; id < options.first_node + options.brokers; ++id)
    nodes.push_back({id, {options.name + "-" + std::to_string(id), 9092}, defaults, acls});
}

Node& State::node(std::int32_t id) {
  auto& broker = nodes.at(options.index_of(id));
  if (!broker.pending.empty()) apply(broker, clock.now());
  return broker;
}

void State::apply(Node& broker, Time until) {
  for (; !broker.pending.empty() && broker.pending.front().due <= until; broker.pending.pop_front()) {
    const auto& change = broker.pending.front();
    if (change.acls) {
      broker.acls = change.acls;
      continue;
    }
    auto& changed = topics.at(change.topic);
    changed.views[options.index_of(broker.id)] = {change.overrides};
  }
}

void State::publish(Node::Change change) {
  for (auto& broker : nodes) {
    change.due = clock.now() + clock.between({}, options.propagation);
    broker.pending.push_back(change);
  }
}

void State::propagate() {
  for (auto& broker : nodes) apply(broker, Time::max());
}

State::Located State::find(const kafka::TopicPartition& partition) {
  const auto found = topics.find(partition.topic);
  const auto index = static_cast<std::size_t>(partition.partition);
  if (found == topics.end() || index >= found->second.partitions.size()) return {};
  return {&found->second, &found->second.partitions[index]};
}

Topic& State::topic(const std::string& name) {
  const auto found = topics.find(name);
  if (found == topics.end()) refuse(Code::unknown_topic_or_partition);
  return found->second;
}

State::Located State::locate(const kafka::TopicPartition& partition) {
  const auto at = find(partition);
  if (at.partition == nullptr) refuse(Code::unknown_topic_or_partition);
  return at;
}

const Settings& State::settings(Topic& topic, std::int32_t node_id) {
  const auto& broker = node(node_id);
  auto& view = topic.views[options.index_of(node_id)];
  if (!view.settings) view.settings.emplace(broker.defaults, *view.overrides);
  return *view.settings;
}

const kafka::TopicConfig& State::described(Topic& topic, std::int32_t node_id) {
  const auto& broker = node(node_id);
  auto& view = topic.views[options.index_of(node_id)];
  if (!view.described) view.described = describe_topic_config(broker.defaults, *view.overrides);
  return *view.described;
}

bool State::allows(std::int32_t node_id, const std::string& principal, Resource resource, std::string_view name,
                   kafka::Permission permission) {
  return authorize(options, *node(node_id).acls, principal, resource, name, permission);
}

kafka::TopicShape State::validate_topic(const std::string& name, kafka::TopicShape shape,
                                        const kafka::Configs& configs) const {
  if (!is_legal_name(name)) refuse(Code::invalid_topic);
  if (topics.contains(name)) refuse(Code::topic_already_exists);
  for (const auto& entry : topics)
    if (collide(name, entry.first)) refuse(Code::invalid_topic, "the name collides with " + entry.first);
  validate_configs(configs, options);
  if (shape.partitions == -1) shape.partitions = 1;
  if (shape.replication_factor == -1) shape.replication_factor = options.default_replication_factor;
  if (shape.replication_factor < 1 || shape.replication_factor > options.brokers)
    refuse(Code::invalid_replication_factor,
           fmt::format("{} replicas do not fit on {} brokers", shape.replication_factor, options.brokers));
  if (shape.partitions < 1) refuse(Code::invalid_partitions);
  return shape;
}

void State::create_topic(const std::string& name, kafka::TopicShape shape, kafka::Configs configs) {
  const auto overrides = std::make_shared<const kafka::Configs>(std::move(configs));
  auto& created = topics[name];
  for (auto& byte : created.id.bytes) byte = static_cast<std::byte>(clock.random());
  if (!options.has_topic_ids) created.id = {};
  created.overrides = overrides;
  created.views.assign(nodes.size(), {overrides});
  add_partitions(created, shape.partitions, static_cast<std::size_t>(shape.replication_factor));
}

bool State::create_internal_topic(const std::string& name) {
  if (topics.contains(name)) return false;
  create_topic(name, {options.brokers, static_cast<std::int16_t>(std::min(options.brokers, 3))},
               {{"cleanup.policy", "compact"}, {"compression.type", "producer"}, {"segment.bytes", "104857600"}});
  return true;
}

// Stopped brokers get replicas only where the running ones are too few.
void State::add_partitions(Topic& topic, std::int32_t total, std::size_t replication_factor) {
  propagate();
  const auto is_running = [this](std::int32_t id) { return node(id).is_running; };
  for (auto index = static_cast<std::int32_t>(topic.partitions.size()); index < total; ++index) {
    std::vector<std::int32_t> replicas, isr;
    for (const bool takes_running : {true, false})
      for (std::int32_t i = 0; i < options.brokers && replicas.size() < replication_factor; ++i)
        if (const auto id = (index + i + options.leader_shift) % options.brokers + options.first_node;
            is_running(id) == takes_running)
          replicas.push_back(id);
    std::ranges::copy_if(replicas, std::back_inserter(isr), is_running);
    const auto leader = isr.empty() ? -1 : isr.front();
    if (isr.empty()) isr.push_back(replicas.front());
    topic.partitions.push_back({std::move(replicas), std::move(isr), leader, Log(timestamp())});
  }
}

void State::reassign(Located at, const std::vector<std::int32_t>& replicas) {
  auto& partition = *at.partition;
  const auto is_broker = [this](std::int32_t id) { return std::ranges::count(nodes, id, &Node::id) > 0; };
  if (replicas.empty() || !std::ranges::all_of(replicas, is_broker)) refuse(Code::invalid_replica_assignment);
  if (partition.leader >= 0 && !has(replicas, partition.leader)) refuse(Code::leader_not_available);
  const bool is_shrinking = replicas.size() < partition.replicas.size();
  partition.replicas = replicas;
  if (partition.leader < 0) return;
  partition.isr.clear();
  std::ranges::copy_if(replicas, std::back_inserter(partition.isr),
                       [this](std::int32_t id) { return node(id).is_running; });
  if (is_shrinking) elect(partition, partition.leader);
  replicate(at);
}

void State::delete_topic(const std::string& name) {
  propagate();
  for (auto& partition : topic(name).partitions) partition.changed.notify();
  groups.forget_topic(name);
  transactions.forget_topic(name);
  topics.erase(topics.find(name));
}

kafka::Configs State::altered(const std::string& name, const kafka::ConfigChanges& changes) {
  auto overrides = *topic(name).overrides;
  for (const auto& key : changes.resets) {
    if (changes.values.contains(key)) refuse(Code::invalid_request, "the request has a key twice");
    overrides.erase(key);
  }
  for (const auto& [key, value] : changes.values) overrides[key] = value;
  validate_configs(overrides, options);
  return overrides;
}

void State::set_overrides(const std::string& name, kafka::Configs overrides) {
  auto& changed = topic(name);
  if (overrides == *changed.overrides) return;
  changed.overrides = std::make_shared<const kafka::Configs>(std::move(overrides));
  publish({{}, nullptr, name, changed.overrides});
}

void State::set_acls(kafka::Acls changed) {
  acls = std::make_shared<const kafka::Acls>(std::move(changed));
  publish({{}, acls});
}

void State::stop(std::int32_t node_id) {
  auto& broker = node(node_id);
  if (!std::exchange(broker.is_running, false)) return;
  ++broker.stops;
  groups.unload(*this, node_id);
  propagate();
  for (auto& entry : topics) {
    for (auto& partition : entry.second.partitions) {
      if (partition.isr.size() > 1) std::erase(partition.isr, node_id);
      partition.changed.notify();
      if (partition.leader != node_id) continue;
      const auto next = std::ranges::find_if(partition.replicas,
                                             [&](std::int32_t id) { return id != node_id && has(partition.isr, id); });
      elect(partition, next == partition.replicas.end() ? -1 : *next);
    }
  }
  transactions.resume();
}

void State::start(std::int32_t node_id) {
  if (std::exchange(node(node_id).is_running, true)) return;
  propagate();
  for (auto& entry : topics) {
    for (auto& partition : entry.second.partitions) {
      if (partition.leader < 0 && has(partition.isr, node_id)) elect(partition, node_id);
      if (partition.leader < 0) continue;
      partition.isr.clear();
      std::ranges::copy_if(partition.replicas, std::back_inserter(partition.isr),
                           [this](std::int32_t id) { return node(id).is_running; });
      replicate({&entry.second, &partition});
    }
  }
  transactions.resume();
}

bool State::has_min_isr(Located at) {
  const auto& partition = *at.partition;
  return partition.isr.size() == partition.replicas.size() ||
         std::ssize(partition.isr) >= settings(*at.topic, partition.leader).min_insync_replicas;
}

void State::replicate(Located at) {
  if (!has_min_isr(at) || policies.are_followers_stalled) return;
  at.partition->log.replicate();
  at.partition->changed.notify();
}

Code State::append_marker(Located at, const Marker& marker) {
  if (!has_min_isr(at)) return Code::not_enough_replicas;
  const auto error = at.partition->log.append(marker, settings(*at.topic, at.partition->leader), timestamp());
  replicate(at);
  return error;
}

State::Located State::coordinator(const std::string& internal_topic, std::string_view key) {
  const auto found = topics.find(internal_topic);
  if (found == topics.end()) return {};
  std::uint32_t hash = 0;
  for (const char c : key) hash = 31 * hash + static_cast<unsigned char>(c);
  auto& partition = found->second.partitions[hash % found->second.partitions.size()];
  return partition.leader < 0 ? Located() : Located{&found->second, &partition};
}

void State::apply_retention() {
  const auto now = timestamp();
  for (auto& entry : topics) {
    for (std::int32_t index = -1; auto& partition : entry.second.partitions) {
      ++index;
      auto& log = partition.log;
      if (partition.leader < 0 || log.end() == 0) continue;
      if (log.high_watermark() < log.end()) replicate({&entry.second, &partition});  // min ISR may have been lowered
      const auto start = log.start();
      const auto& known = settings(entry.second, partition.leader);
      log.apply_retention(known, now);
      if (log.start() == start) continue;
      partition.changed.notify();
      if (policies.on_expiry) policies.on_expiry({entry.first, index}, start, log.start(), known.retention_ms);
    }
  }
}

void State::clean_logs() {
  for (auto& entry : topics) {
    for (auto& partition : entry.second.partitions) {
      if (partition.leader < 0 || partition.log.segment_count() == 1) continue;
      const auto& defaults = node(partition.leader).defaults;
      if (const auto enable = defaults.find("log.cleaner.enable");
          enable == defaults.end() || enable->second != "false")
        partition.log.clean(settings(entry.second, partition.leader), options.is_kafka_3, timestamp());
    }
  }
}

}  // namespace memory
