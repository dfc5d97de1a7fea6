#include "proxy/jobs/mirror/lifecycle/replicas.hpp"

#include <fmt/ranges.h>

#include <algorithm>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/lifecycle/copy_settings.hpp"

namespace proxy {
namespace {

using Nodes = std::vector<std::int32_t>;

// A broker that has just started may list fewer partitions than the topic has.
std::size_t index_in(const kafka::TopicMetadata& topic, std::int32_t partition) {
  if (partition < 0 || partition >= topic.partitions())
    throw RetriableError(fmt::format("the destination does not list partition {}", partition));
  return static_cast<std::size_t>(partition);
}

bool has_followers(const TopicRecord::Replicas& replicas) {
  return std::ranges::any_of(replicas.assignment, [](const auto& entry) { return entry.second.size() > 1; });
}

bool needs_lower_min_in_sync(const TopicRecord::Replicas& replicas, const kafka::TopicConfig& config) {
  return has_followers(replicas) && number_of(config, min_in_sync_key, 1) > 1;
}

std::string own_min_in_sync(const kafka::TopicConfig& config) {
  return config.overrides.contains(min_in_sync_key) ? config.value(min_in_sync_key) : "";
}

// Returns the replicas that the partition is getting. The controller refuses a broker that is no longer registered.
Async<Nodes> reassign_back(kafka::Client& client, TopicPartition partition, Nodes wanted, Nodes present, Nodes running,
                           kafka::SendGuard guard) {
  for (;;) {
    try {
      co_await client.reassign(partition, wanted, guard);
      co_return wanted;
    } catch (const kafka::Error& error) {
      const bool is_invalid = error.code() == kafka::Code::invalid_replica_assignment;
      if (error.is_retriable() && !is_invalid) throw;
      if (present.size() >= wanted.size()) co_return present;  // it never lost them
      const auto is_gone = [&](std::int32_t node) {
        return !std::ranges::contains(running, node) && !std::ranges::contains(present, node);
      };
      if (is_invalid && std::erase_if(wanted, is_gone) > 0) continue;
      throw BlockedError(fmt::format(
          "{} has too few replicas after its backfill, and cannot get brokers {} ({}). Remove the cause, or give it "
          "{} replicas with kafka-reassign-partitions.sh",
          to_string(partition), fmt::join(wanted, ", "), error.what(), wanted.size()));
    }
  }
}

}  // namespace

TopicRecord::Replicas replicas_of(const kafka::TopicMetadata& topic, const kafka::TopicConfig& config,
                                  const std::set<std::int32_t>& partitions) {
  TopicRecord::Replicas replicas{{}, own_min_in_sync(config)};
  for (const auto partition : partitions) replicas.assignment[partition] = topic.replicas[index_in(topic, partition)];
  return replicas;
}

kafka::TopicMetadata with_all_replicas(kafka::TopicMetadata topic, const std::optional<TopicRecord>& record) {
  if (!record || !record->replicas) return topic;
  for (const auto& [partition, nodes] : record->replicas->assignment)
    if (partition >= 0 && partition < topic.partitions()) topic.replicas[index_in(topic, partition)] = nodes;
  return topic;
}

bool is_shrunk(const TopicRecord::Replicas& replicas, const kafka::TopicMetadata& topic,
               const kafka::TopicConfig& config) {
  const auto is_alone = [&](const auto& entry) { return topic.replicas[index_in(topic, entry.first)].size() == 1; };
  return std::ranges::all_of(replicas.assignment, is_alone) && !needs_lower_min_in_sync(replicas, config);
}

// Partition -1 cannot exist, and the controller checks the permission first.
Async<std::string> reassignment_refusal(kafka::Client& client, std::string topic) {
  const TopicPartition nowhere{topic, -1};
  Nodes anybody{client.metadata().controller};
  try {
    co_await client.reassign(nowhere, std::move(anybody), nullptr);
  } catch (const kafka::Error& error) {
    if (!error.is_retriable()) co_return error.what();
  }
  co_return "";
}

Async<> shrink_replicas(kafka::Client& client, std::string topic, TopicRecord::Replicas replicas,
                        kafka::TopicMetadata metadata, kafka::TopicConfig config, kafka::SendGuard guard) {
  if (needs_lower_min_in_sync(replicas, config)) {
    const kafka::ConfigChanges lowered{{{min_in_sync_key, "1"}}};
    co_await client.alter_config(topic, lowered, kafka::AdminMode::apply, guard);
  }
  std::vector<Async<>> pending;
  for (const auto& entry : replicas.assignment) {
    const auto index = index_in(metadata, entry.first);
    const auto leader = metadata.leaders[index].node;
    if (leader >= 0 && metadata.replicas[index].size() > 1)
      pending.push_back(client.reassign({topic, entry.first}, {leader}, guard));
  }
  for (auto& request : pending) co_await request;
}

// The backfill had left the first recorded broker, unless a leader had changed. If the partition has another one now,
// the operator may be retiring that.
Nodes placement_after_backfill(Nodes present, const Nodes& recorded, const Nodes& running, std::int32_t partition) {
  if (present.size() >= recorded.size()) return present;
  const auto is_foreign = [&](std::int32_t node) { return !std::ranges::contains(recorded, node); };
  // During a reassignment, the replicas that are being removed come last.
  if (present.size() > 1 && present.back() == recorded.front() && std::ranges::any_of(present, is_foreign))
    present.pop_back();
  Nodes candidates(recorded.begin() + 1, recorded.end());
  for (std::size_t i = 0; i < running.size(); ++i)
    if (const auto node = running[(i + static_cast<std::size_t>(partition)) % running.size()]; is_foreign(node))
      candidates.push_back(node);
  candidates.push_back(recorded.front());
  std::ranges::stable_partition(candidates, [&](std::int32_t node) { return std::ranges::contains(running, node); });
  for (const auto node : candidates)
    if (present.size() < recorded.size() && !std::ranges::contains(present, node)) present.push_back(node);
  return std::ranges::is_permutation(present, recorded) ? recorded : present;
}

Async<std::int64_t> real_min_in_sync(kafka::Client& client, std::string topic, std::string own) {
  kafka::TopicConfig real{{{min_in_sync_key, own}}};
  if (own.empty()) real.values = co_await client.describe_defaults_at(client.metadata().controller, topic);
  co_return number_of(real, min_in_sync_key, 0);
}

Async<std::string> restore_replicas(kafka::Client& client, std::string topic, TopicRecord::Replicas replicas,
                                    kafka::SendGuard guard) {
  if (!has_followers(replicas)) co_return "";
  const auto metadata = co_await client.topic(topic, kafka::Freshness::refreshed);
  Nodes running;
  for (const auto& entry : client.metadata().brokers) running.push_back(entry.first);
  std::map<std::int32_t, Async<Nodes>> pending;
  for (const auto& [partition, nodes] : replicas.assignment) {
    const auto& present = metadata.replicas[index_in(metadata, partition)];
    // The same replicas may be from before they were removed, or their removal may be waiting for a leader that has
    // stopped, and then they have another order. Enough other replicas are the operator's choice.
    if (present.size() < nodes.size() || std::ranges::is_permutation(present, nodes))
      pending[partition] =
          reassign_back(client, {topic, partition}, placement_after_backfill(present, nodes, running, partition),
                        present, running, guard);
  }
  std::string lagging, lacking;     // what a running broker has still to do, and what only a stopped one could
  std::int64_t fewest = INT64_MAX;  // replicas in sync, of the partitions that lack some
  for (const auto& entry : replicas.assignment) {
    const auto index = index_in(metadata, entry.first);
    auto nodes = metadata.replicas[index];
    if (pending.contains(entry.first)) nodes = co_await pending.at(entry.first);
    if (!std::ranges::contains(running, metadata.leaders[index].node))
      co_return fmt::format("{}-{} has no leader after its backfill. {}", topic, entry.first, lost_replica_remedy);
    const auto in_sync = metadata.in_sync_counts[index];
    if (in_sync >= std::ssize(nodes)) continue;
    fewest = std::min<std::int64_t>(fewest, in_sync);
    const auto live =
        std::ranges::count_if(nodes, [&](std::int32_t node) { return std::ranges::contains(running, node); });
    (in_sync < live ? lagging : lacking) = fmt::format("{}-{} has {} of {} replicas in sync after its backfill", topic,
                                                       entry.first, in_sync, nodes.size());
  }

  const auto config = co_await client.describe_config(topic);
  const auto own = own_min_in_sync(config);
  if (own != "1" && !own.empty() && replicas.min_in_sync.empty() && lagging.empty()) {
    // A failover has given the topic the default's value for the meantime.
    const auto real = co_await real_min_in_sync(client, topic, "");
    const kafka::ConfigChanges reset{{}, {min_in_sync_key}};
    if (own == std::to_string(real)) co_await client.alter_config(topic, reset, kafka::AdminMode::apply, guard);
  }
  if (own != "1" || replicas.min_in_sync == "1") co_return lagging;
  if (fewest != INT64_MAX) {
    const auto needed = co_await real_min_in_sync(client, topic, replicas.min_in_sync);
    if (needed == 0 || fewest < needed)
      co_return (lagging.empty() ? lacking : lagging) + ", and min.insync.replicas is still 1";
  }
  kafka::ConfigChanges changes;
  if (replicas.min_in_sync.empty())
    changes.resets.insert(min_in_sync_key);
  else
    changes.values[min_in_sync_key] = replicas.min_in_sync;
  co_await client.alter_config(topic, changes, kafka::AdminMode::apply, guard);
  co_return topic + " still has the min.insync.replicas=1 of its backfill";
}

}  // namespace proxy
