#include "proxy/state/topic/restore.hpp"

#include "codec/records.hpp"
#include "proxy/state/topic/creation.hpp"
#include "proxy/state/topic/restore_rules.hpp"
#include "proxy/state/topic/settings.hpp"
#include "proxy/state/topic/survey.hpp"

namespace proxy::state_topic {
namespace {

// No cluster hands out this ID. Every restore uses it, with a record's offset as its sequence, so brokers drop what a
// retry, a killed restore or a concurrent one sends again.
constexpr std::int64_t restore_producer_id = std::int64_t{1} << 60;
constexpr std::size_t records_per_batch = 500;

void require(const Result<>& checked) {
  if (!checked) throw std::runtime_error(checked.error().reason);
}

// A permission that is missing at the last step would leave a locked topic behind.
Async<> require_permissions(kafka::Client& client, std::string target, bool is_move) {
  using kafka::Permission;
  const auto permissions = co_await client.topic_permissions(target);
  bool is_denied = permissions.lacks(Permission::read) || permissions.lacks(Permission::write) ||
                   permissions.lacks(Permission::alter_configs);
  kafka::Grant grant{{"Create", "Read", "Write", "DescribeConfigs", "AlterConfigs"}, {"--topic " + target}};
  if (is_move) {
    const auto former = co_await client.topic_permissions(usual_name);
    is_denied = is_denied || former.lacks(Permission::alter_configs);
    grant.resources.push_back(std::string("--topic ") + usual_name);
  }
  if (is_denied) throw std::runtime_error("the restore is not authorized: " + client.cluster().grant_advice(grant));
}

// The controller decides how many replicas there can be, because KRaft also places them on brokers that are down.
Async<> create_locked(kafka::Client& client, const std::string& name, const Snapshot& backup,
                      const config::StateTopic& config) {
  kafka::TopicShape shape{static_cast<std::int32_t>(backup.partitions.size()),
                          config.replication_factor.value_or(replicas_wanted)};
  for (;; --shape.replication_factor) {
    const auto choices =
        setting_choices(backup.expiration, shape.replication_factor, lock_settings(restoring_retention));
    try {
      co_await create(client, name, shape, choices, kafka::AdminMode::apply);
      co_return;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::invalid_replication_factor || config.replication_factor ||
          shape.replication_factor == 1)
        throw;
    }
  }
}

Async<> append(kafka::Client& client, const kafka::TopicPartition& partition, const mapping::Bytes& batch,
               kafka::Freshness freshness) {
  const auto leader = co_await client.leader(partition, freshness);
  const kafka::SendGuard always = [] { return true; };
  co_await client.produce(partition, leader, batch, always);
}

// A busy broker takes longer to create 50 partitions than a request is retried.
Async<> await_leader(kafka::Client& client, const kafka::TopicPartition& partition) {
  for (const auto deadline = client.scheduler().now() + std::chrono::minutes(1);;) {
    try {
      co_await client.offset(partition, kafka::OffsetSpec::log_start);
      co_return;
    } catch (const kafka::Error& error) {
      if (!error.is_retriable() || client.scheduler().now() > deadline) throw;
    }
  }
}

Async<> fill(kafka::Client& client, kafka::TopicPartition partition, const Records& records, std::size_t next) {
  co_await await_leader(client, partition);
  while (next < records.size()) {
    const codec::BatchOptions options{restore_producer_id, 0, static_cast<std::int32_t>(next)};
    std::vector<codec::Record> some;
    for (; next < records.size() && some.size() < records_per_batch; ++next)
      some.push_back({client.scheduler().timestamp(), records[next].key, records[next].value});
    const auto batch = codec::build_batch(some, options);
    co_await client.retry([&](kafka::Freshness freshness) { return append(client, partition, batch, freshness); });
  }
}

Async<> require_setting(kafka::Client& client, const std::string& name, const std::string& policy) {
  const auto configs = co_await client.describe_config_at_leaders(name);
  for (const auto& entry : configs)
    if (entry.second.value("cleanup.policy") != policy)
      throw kafka::Error(kafka::Code::no_response,
                         fmt::format("broker {} has old settings of '{}'", entry.first, name));
}

// Brokers learn of a change after the controller has confirmed it, and a start must not meet the old settings.
Async<> change_settings(kafka::Client& client, std::string name, kafka::ConfigChanges changes) {
  co_await client.alter_config(name, changes, kafka::AdminMode::apply);
  const auto& policy = changes.values.at("cleanup.policy");
  co_await client.retry([&](kafka::Freshness) { return require_setting(client, name, policy); });
}

Async<> unlock_topic(kafka::Client& client, const std::string& name) {
  return change_settings(client, name, {{{"cleanup.policy", "compact"}}, {"retention.bytes", "retention.ms"}});
}

// An instance can start on the topic until every broker knows the lock, so the topic is read again after that.
Async<> lock_unused(kafka::Client& client, const Location& target, const Snapshot& backup, const Snapshot& unused,
                    const Advice& advice) {
  kafka::ConfigChanges lock{lock_settings(restoring_retention)};
  if (unused.expiration < backup.expiration)
    lock.values["delete.retention.ms"] = std::to_string(backup.expiration.count());
  co_await change_settings(client, target.name, lock);
  const auto locked = co_await read_contents(client, target);
  if (!locked || is_beginning_of(locked->snapshot, backup)) co_return;
  co_await unlock_topic(client, target.name);
  throw std::runtime_error(
      fmt::format("a merge or proxy has just started on '{}'. Stop all of them, run {}, and restore again", target.name,
                  advice.delete_command(target.name)));
}

Async<> complete(kafka::Client& client, const Location& target, const Snapshot& backup,
                 const std::optional<Contents>& present, bool is_move) {
  std::vector<Async<>> fills;
  fills.reserve(backup.partitions.size());
  for (std::size_t index = 0; index < backup.partitions.size(); ++index)
    fills.push_back(fill(client, {target.name, static_cast<std::int32_t>(index)}, backup.partitions[index],
                         present ? present->snapshot.partitions[index].size() : 0));
  for (auto& one : fills) co_await one;
  const auto written = co_await read_contents(client, target);
  if (!written || written->snapshot.partitions != backup.partitions)
    throw std::runtime_error("what was read back differs from the backup");

  // In this order, no moment has two unlocked topics.
  const kafka::ConfigChanges lock{lock_settings(moved_retention)};
  if (is_move) co_await change_settings(client, usual_name, lock);
  co_await unlock_topic(client, target.name);
}

}  // namespace

Async<std::string> restore(kafka::Client& client, const Snapshot& backup, const config::StateTopic& config,
                           const Advice& advice) {
  require(check_settings(backup, config));
  const auto location = co_await locate(client, config.topic);
  require(check_location(location, advice));
  const bool is_move = location.must_move();
  const Location target{is_move ? fallback_name : location.name};
  co_await require_permissions(client, target.name, is_move);
  if (is_move) {
    const auto reserved = co_await read_contents(client, location);
    if (reserved) require(check_move(backup, *reserved));
  }
  const auto present = co_await read_contents(client, target);
  if (present)
    require(check_target(backup, *present, advice));
  else
    co_await create_locked(client, target.name, backup, config);
  if (present && !present->is_restoring) co_await lock_unused(client, target, backup, present->snapshot, advice);
  try {
    co_await complete(client, target, backup, present, is_move);
  } catch (const std::runtime_error& error) {
    const auto* refusal = dynamic_cast<const kafka::Error*>(&error);
    if (refusal != nullptr && may_refuse_settings(refusal->code()))
      throw std::runtime_error(
          fmt::format("the restore of '{}' cannot finish: {}. Allow that and repeat the restore, or give it up with {}",
                      target.name, error.what(), advice.delete_command(target.name)));
    throw std::runtime_error(
        fmt::format("the restore of '{}' has not finished, so repeat it: {}", target.name, error.what()));
  }
  co_return target.name;
}

}  // namespace proxy::state_topic
