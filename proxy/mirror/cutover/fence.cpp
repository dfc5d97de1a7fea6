#include "proxy/mirror/cutover/fence.hpp"

#include <fmt/format.h>

#include "codec/records.hpp"
#include "proxy/mirror/assessment/measurement.hpp"
#include "proxy/mirror/model/errors.hpp"

namespace proxy::cutover {
namespace {

using namespace std::chrono_literals;
using kafka::Freshness;

// Apache Kafka checks a batch's size before its CRC, so this one is never appended and its error shows the limit.
std::vector<std::byte> corrupt_batch_above(std::int64_t size) {
  const codec::Record record{0, "", std::string(static_cast<std::size_t>(size) + 1, 'x')};
  auto batch = codec::build_batch(std::span(&record, 1), {});
  batch[offsetof(codec::RecordBatchHeader, crc)] ^= std::byte{1};
  return batch;
}

bool involves(const kafka::Transaction& transaction, const Fence::Targets& targets) {
  return std::ranges::any_of(targets, [&](const Fence::Target& one) { return transaction.topics.contains(one.name); });
}

// A coordinator retries the markers of such a partition, however long that takes.
Async<bool> has_enough_replicas(kafka::Client& client, std::string topic) {
  const auto metadata = co_await client.topic(topic, Freshness::refreshed);
  const auto config = co_await client.describe_config(topic);
  co_return unavailable_partitions(metadata, client.metadata().brokers, number_of(config, min_in_sync_key, 1)).empty();
}

bool has_owner(const Fence::Target& target) {
  return target.original && target.original->has_owner;
}

FatalError taken(const Fence::Target& target) {
  return FatalError{"a promotion to another cluster has taken the fence of topic " + target.name};
}

// A broker that is down catches up before it serves clients again.
Async<> await_acls(kafka::Client& client, std::int32_t node, const Fence::Targets& targets, bool denies) {
  for (auto pause = 20ms; pause < 4s; pause *= 2) {
    std::optional<kafka::Acls> acls;
    try {
      acls = co_await client.describe_acls(node);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::no_response) throw;
    }
    const auto is_applied = [&](const Fence::Target& one) {
      return acls->contains(fence_acls(one.name).back()) == denies;
    };
    if (!acls || std::ranges::all_of(targets, is_applied)) co_return;
    co_await client.scheduler().sleep(pause);
  }
  throw RetriableError(fmt::format("broker {} does not list the change of the fence's ACLs", node));
}

}  // namespace

TopicRecord::Unfenced unfenced_state(const kafka::TopicConfig& config,
                                     const std::optional<TopicRecord::Unfenced>& earlier, bool adds_owner,
                                     bool adds_acl) {
  auto state = earlier.value_or(TopicRecord::Unfenced());
  if (!is_fenced(config)) {
    state.value = config.value(fence_key);
    state.is_override = config.overrides.contains(fence_key);
  }
  if (fence_owner_in(config).empty())
    state.flush_ms = config.overrides.contains(fence_owner_key) ? config.value(fence_owner_key) : "";
  state.has_owner = state.has_owner || adds_owner;
  state.has_acl = state.has_acl || adds_acl;
  return state;
}

Fence::Targets fence_targets(const kafka::Client& destination, const Claim& claim, const Topics& topics) {
  Fence::Targets targets;
  for (const auto& topic : topics)
    targets.push_back({topic.name, topic.partitions, topic.destination_name,
                       fence_owner(destination.metadata().cluster_id, topic.destination_name),
                       claim.owned(topic.destination_name).unfenced});
  return targets;
}

// ---- Ownership

Async<Fence::Observation> Fence::observe(const Target& target) {
  auto& scheduler = client_.scheduler();
  const auto deadline = scheduler.uptime() + TopicRecords::lease;
  co_await client_.topic(target.name, Freshness::refreshed);
  const auto configs = co_await client_.describe_config_at_leaders(target.name);
  std::set<std::string> owners;
  for (const auto& entry : configs) owners.insert(fence_owner_in(entry.second));
  if (owners.size() > 1) throw RetriableError("the brokers disagree on who fences " + target.name);
  const auto& owner = *owners.begin();
  const kafka::SendGuard guard = [&scheduler, deadline, holds = guard_of_(target.record)] {
    return scheduler.uptime() < deadline && (!holds || holds());
  };
  co_return Observation{owner.empty()           ? Ownership::none
                        : owner == target.owner ? Ownership::own
                                                : Ownership::other,
                        guard};
}

Async<kafka::SendGuard> Fence::own(const Target& target) {
  const auto seen = co_await observe(target);
  if (seen.ownership == Ownership::other) throw taken(target);
  if (seen.ownership == Ownership::none && has_owner(target))
    throw FatalError("somebody has lifted the fence on " + target.name + ": pause tools that manage its settings");
  co_return seen.guard;
}

Async<> Fence::claim(const Targets& targets) {
  return for_each(targets, [this](const Target& target) { return claim(target); });
}

Async<> Fence::claim(const Target& target) {
  if (!target.original) co_return;
  const auto seen = co_await observe(target);
  if (seen.ownership == Ownership::other) throw taken(target);
  if (seen.ownership == Ownership::own || !has_owner(target)) co_return;
  const auto wait = [this] { owned_at_ = client_.scheduler().now() + TopicRecords::lease + kafka::transit_max; };
  wait();  // the request may take effect although it fails
  auto pending =
      client_.alter_config(target.name, {{{fence_owner_key, target.owner}}}, kafka::AdminMode::apply, seen.guard);
  co_await pending;
  wait();
}

Async<> Fence::await_ownership(const Targets& targets) {
  co_await client_.scheduler().sleep_until(owned_at_);
  std::list<Async<kafka::SendGuard>> pending;
  for (const auto& target : targets)
    if (target.original) pending.push_back(own(target));
  for (auto& check : pending) co_await check;
}

// ---- Closing

// The requests are small, because the controller scans all ACLs for each one that it deletes.
Async<> Fence::change_acls(Targets targets, bool denies) {
  constexpr std::size_t topics_max = 100;
  std::erase_if(targets, [](const Target& one) { return !one.original || !one.original->has_acl; });
  if (targets.empty()) co_return;
  if (!denies) {
    // The same DENY without the fence's mark is an operator's.
    const auto existing = co_await client_.describe_acls();
    std::erase_if(targets, [&](const Target& one) {
      const auto acls = fence_acls(one.name);
      return !existing || (existing->contains(acls.back()) && !existing->contains(acls.front()));
    });
  }
  for (std::size_t first = 0; first < targets.size(); first += topics_max) {
    std::vector<kafka::Acl> acls;
    std::vector<Async<kafka::SendGuard>> pending;
    std::vector<kafka::SendGuard> guards;
    for (const auto& target : std::span(targets).subspan(first, std::min(topics_max, targets.size() - first))) {
      std::ranges::copy(fence_acls(target.name), std::back_inserter(acls));
      if (denies)
        pending.push_back(own(target));
      else
        guards.push_back(guard_of_(target.record));
    }
    if (denies) guards = co_await gather(std::move(pending));
    const kafka::SendGuard guard = [guards] {
      return std::ranges::all_of(guards, [](const auto& one) { return !one || one(); });
    };
    if (denies) {
      const auto refused = co_await client_.create_acls(acls, guard);
      if (!refused.empty()) throw FatalError("the source refuses the fence's ACL: " + refused.begin()->second);
    } else {
      std::ranges::reverse(acls);  // the mark goes last
      co_await client_.delete_acls(acls, guard);
    }
  }
  const auto brokers = client_.metadata().brokers;
  auto confirming =
      for_each(brokers, [&](const auto& broker) { return await_acls(client_, broker.first, targets, denies); });
  co_await confirming;
}

Async<> Fence::refuse_records(const Targets& targets) {
  co_await change_acls(targets, true);
  auto limiting = for_each(targets, [this](const Target& target) { return set(target, marker_size); });
  co_await limiting;
}

// A producer that the first stage refuses aborts its transaction, and may begin another.
Async<> Fence::require_quiet(const Targets& targets) {
  const auto before = co_await require_no_transactions(targets);
  co_await client_.scheduler().sleep(1s);
  const auto after = co_await require_no_transactions(targets);
  auto index = std::ranges::mismatch(before, after).in1 - before.begin();
  for (const auto& target : targets) {
    if (index < target.partitions)
      throw RetriableError(
          fmt::format("{}-{} still receives writes or transaction markers: stop its producers", target.name, index));
    index -= target.partitions;
  }
}

Async<> Fence::refuse_markers(const Targets& targets) {
  const auto set_all = [&](std::int64_t size) {
    return for_each(targets, [this, size](const Target& target) { return set(target, size); });
  };
  std::exception_ptr error;
  try {
    co_await require_no_transactions(targets);
    co_await set_all(0);
    co_await require_no_transactions(targets);
    co_return;
  } catch (const RetriableError&) {
    error = std::current_exception();
  }
  co_await set_all(marker_size);  // lets a transaction end that began in between
  std::rethrow_exception(error);
}

// A broker that reports the closed fence also has every claim that was made before.
Async<> Fence::require_closed(const Target& target) {
  if (!target.original) co_return;
  co_await own(target);
  const auto configs = co_await client_.describe_config_at_leaders(target.name);
  for (const auto& entry : configs)
    if (entry.second.value(fence_key) != "0")
      throw RetriableError("somebody has lifted the fence on " + target.name +
                           ": pause tools that manage its settings");
}

Async<> Fence::set(const Target& target, std::int64_t size) {
  const auto guard = co_await own(target);
  const auto metadata = co_await client_.topic(target.name, Freshness::cached);
  auto altering =
      client_.alter_config(target.name, {{{fence_key, std::to_string(size)}}}, kafka::AdminMode::apply, guard);
  co_await altering;
  std::map<std::int32_t, Async<>> probes;  // by broker, which applies a change to all of a topic's logs at once
  for (TopicPartition partition{target.name, 0}; partition.partition < metadata.partitions(); ++partition.partition) {
    const auto& leader = metadata.leaders[static_cast<std::size_t>(partition.partition)];
    if (!probes.contains(leader.node)) probes[leader.node] = probe(target, partition, leader, size);
  }
  for (auto& entry : probes) co_await entry.second;
}

Async<> Fence::probe(const Target& target, TopicPartition partition, kafka::Leader leader, std::int64_t size) {
  constexpr int misses_max = 10;  // Apache Kafka applies a setting within moments of reporting it
  auto& scheduler = client_.scheduler();
  const auto batch = corrupt_batch_above(size);
  int misses = 0;
  for (const auto deadline = scheduler.now() + 10s; scheduler.now() < deadline;) {
    co_await scheduler.sleep_until(scheduler.next_tick(50ms));
    const auto config = co_await client_.describe_config_at(leader.node, partition.topic);
    if (number_of(config, fence_key, -1) != size) continue;
    if (misses == misses_max) co_await find_check_order(target, partition, leader);
    try {
      co_await client_.produce(partition, leader, batch, nullptr);
      throw FatalError(to_string(partition) + " cannot be fenced: its broker ignores max.message.bytes");
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::message_too_large) co_return;
      if (error.code() == kafka::Code::corrupt_message) {
        ++misses;
        const auto order = check_orders_.find(leader.node);
        if (order == check_orders_.end() || order->second == CheckOrder::size_first) continue;
      } else if (!error.is_authorization_failure() && error.code() != kafka::Code::not_enough_replicas) {
        throw;
      }
    }
    // Then there is only the broker's report, which comes a moment before its logs use the value.
    co_await scheduler.sleep(500ms);
    co_return;
  }
  throw RetriableError(fmt::format("broker {} has not applied the fence to {}", leader.node, partition.topic));
}

// A batch above the topic's own limit is too large whether or not the fence applies. One is sent to each broker.
Async<> Fence::find_check_order(const Target& target, TopicPartition partition, kafka::Leader leader) {
  constexpr std::int64_t size_max = 32 << 20;  // brokers close the connection for a huge request
  if (!target.original) co_return;
  const auto limit = number_of({{{fence_key, target.original->value}}}, fence_key, INT64_MAX);
  if (limit > size_max || !check_orders_.emplace(leader.node, CheckOrder::size_first).second) co_return;
  const auto batch = corrupt_batch_above(limit);
  try {
    co_await client_.produce(partition, leader, batch, nullptr);
  } catch (const kafka::Error& error) {
    if (error.code() == kafka::Code::corrupt_message)
      check_orders_[leader.node] = CheckOrder::crc_first;
    else if (error.code() != kafka::Code::message_too_large)
      check_orders_.erase(leader.node);
  }
}

void Fence::report_unconfirmed(Report& report) const {
  if (std::ranges::count(check_orders_ | std::views::values, CheckOrder::crc_first) > 0)
    report.warn(
        found::fence_unconfirmed, {},
        "the source's brokers report the fence, but no probe can confirm it, because they check a batch's CRC before "
        "its size",
        "A trial with that cluster as the destination shows whether they enforce it");
}

// ---- Lifting

// The owner goes last, so that nobody else fences the topic before this fence is gone.
Async<std::set<std::string>> Fence::lift(Targets targets) {
  std::set<std::string> foreign;
  std::erase_if(targets, [](const Target& one) { return !one.original; });
  auto opening = for_each(targets, [&](const Target& one) { return restore(one, !one.original->has_acl, foreign); });
  co_await opening;
  std::erase_if(targets, [&](const Target& one) { return foreign.contains(one.name) || !one.original->has_acl; });
  co_await admit_writers(targets);
  auto releasing = for_each(targets, [&](const Target& one) { return restore(one, true, foreign); });
  co_await releasing;
  co_return foreign;
}

Async<> Fence::require_open(const Targets& targets) {
  return for_each(targets, [this](const Target& target) { return require_open(target); });
}

Async<> Fence::require_open(const Target& target) {
  if (target.partitions == 0) co_return;
  const auto metadata = co_await client_.topic(target.name, Freshness::refreshed);
  const auto batch = corrupt_batch_above(marker_size);
  std::set<std::int32_t> probed{-1};  // a broker that becomes a leader has caught up with the settings before
  for (TopicPartition partition{target.name, 0}; partition.partition < metadata.partitions(); ++partition.partition) {
    const auto leader = metadata.leaders[static_cast<std::size_t>(partition.partition)];
    if (!probed.insert(leader.node).second) continue;
    try {
      co_await client_.produce(partition, leader, batch, nullptr);
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::message_too_large)
        throw RetriableError(fmt::format("broker {} still applies the fence to {}", leader.node, target.name));
    }
  }
}

Async<> Fence::admit_writers(const Targets& targets) {
  return change_acls(targets, false);
}

// A fence without an owner is one of release 0.2, or one whose owner a tool has removed.
Async<> Fence::restore(const Target& target, bool releases, std::set<std::string>& foreign) {
  if (target.partitions == 0) co_return;  // the topic was deleted
  const auto seen = co_await observe(target);
  if (seen.ownership == Ownership::other) {
    foreign.insert(target.name);
    co_return;
  }
  const auto& original = *target.original;
  kafka::ConfigChanges changes;
  const auto put_back = [&](const char* key, const std::string& value) {
    if (value.empty())
      changes.resets.insert(key);
    else
      changes.values[key] = value;
  };
  put_back(fence_key, original.is_override ? original.value : "");
  if (releases && original.has_owner) put_back(fence_owner_key, original.flush_ms);
  co_await client_.alter_config(target.name, changes, kafka::AdminMode::apply, seen.guard);
  if (!releases) co_return;
  co_await client_.scheduler().sleep(500ms);  // an interrupted request for the fence may have gone to another broker
  const auto configs = co_await client_.describe_config_at_leaders(target.name);
  for (const auto& [node, config] : configs)
    if (const auto owner = fence_owner_in(config); owner == target.owner || (owner.empty() && is_fenced(config)))
      throw RetriableError(fmt::format("broker {} still reports the fence on {}", node, target.name));
}

// ---- Transactions

Async<std::vector<std::int64_t>> Fence::stable_ends(const Targets& targets) {
  std::vector<Async<std::vector<std::int64_t>>> pending;
  pending.reserve(targets.size());
  for (const auto& target : targets)
    pending.push_back(assessment::stable_ends(client_, target.name, target.partitions));
  const auto topics = co_await gather(std::move(pending));
  std::vector<std::int64_t> ends;
  for (const auto& some : topics) ends.insert(ends.end(), some.begin(), some.end());
  co_return ends;
}

// The logs do not show a transaction whose records were all refused, and the listing may be incomplete.
Async<std::vector<std::int64_t>> Fence::require_no_transactions(const Targets& targets) {
  auto ends = stable_ends(targets);
  const kafka::TransactionFilter unfinished;
  const auto transactions = co_await client_.transactions(unfinished);
  std::vector<std::string> ids;
  for (const auto& target : targets) {
    const auto is_waiting = [&](const auto& one) { return !one.is_ongoing && one.topics.contains(target.name); };
    if (std::ranges::none_of(transactions, is_waiting)) continue;
    const bool is_writable = co_await has_enough_replicas(client_, target.name);
    if (is_writable) continue;
    ending_since_.clear();
    throw RetriableError("transaction markers for " + target.name +
                         " wait for a partition without a leader or enough replicas in sync. Start its brokers");
  }
  const auto now = client_.scheduler().now();
  auto earlier = std::exchange(ending_since_, {});
  for (const auto& transaction : transactions) {
    if (!involves(transaction, targets)) continue;
    // Markers that take this long were refused by an earlier fence, and will not come.
    const auto since = earlier.try_emplace(transaction.id, now).first->second;
    if (!transaction.is_ongoing) ending_since_[transaction.id] = since;
    if (transaction.is_ongoing || now < since + 3s) ids.push_back(transaction.id);
  }
  if (!ids.empty())
    throw RetriableError(
        fmt::format("these transactional ids have an open transaction: {}. Stop their producers, or wait for their "
                    "transaction.timeout.ms",
                    fmt::join(ids, ", ")));
  co_return co_await ends;
}

Async<> Fence::report_unfinished(const Targets& targets, Report& report) {
  const kafka::TransactionFilter unfinished;
  const auto transactions = co_await client_.transactions(unfinished);
  for (const auto& transaction : transactions)
    if (involves(transaction, targets))
      report.warn(found::transaction_hangs, {transaction.id},
                  "began a transaction at the old source that the fence keeps from ending",
                  "See \"Transactional "
                  "producers\" in the manual's failover page");
}

}  // namespace proxy::cutover
