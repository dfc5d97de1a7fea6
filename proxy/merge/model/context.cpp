#include "proxy/merge/model/context.hpp"

#include <fmt/format.h>

#include "config/patterns.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/copy/model/errors.hpp"
#include "proxy/copy/model/job.hpp"

namespace proxy {
namespace {

// Empty if every topic keeps its name.
std::string new_name(const config::Merge& config) {
  const auto& into = config.into;
  return config.topics.size() == 1 && config::as_topic_name(config.topics[0]) == into ? "" : into;
}

}  // namespace

MergeClusters::MergeClusters(const config::Merge& merge, kafka::Client& source_client,
                             kafka::Client& destination_client, std::unique_ptr<IdMapper> id_mapper,
                             std::function<std::optional<std::uint64_t>()> lease)
    : config(merge),
      scheduler(source_client.scheduler()),
      source(source_client),
      destination(destination_client),
      mapper(std::move(id_mapper)),
      renaming(config::TopicTemplate::parse(merge.into)),
      group(group_of(merge, destination.metadata().cluster_id)),
      origin(source, destination.metadata().cluster_id, merge.state_topic),
      own_ids(destination, source.metadata().cluster_id, merge.state_topic),
      positions(destination, merge.name),
      source_positions(source, merge.name),
      source_moves(source, merge.name),
      destination_moves(destination, merge.name),
      may_pipeline(merge.pipelining),
      comparisons_(scheduler, merge.memory_max / 2),
      context_{scheduler, merge.name, {}, comparisons_, std::move(lease), nullptr, log::write} {}

std::string MergeClusters::destination_of(const std::string& topic) const {
  if (renaming) return renaming->name_for(topic);
  return config.into.empty() ? topic : config.into;
}

TopicPartition MergeClusters::destination_of(const TopicPartition& partition) const {
  return {destination_of(partition.topic), partition.partition % config.partitions.value_or(INT32_MAX)};
}

// Each destination and topic there needs all records, and so has a group of its own.
std::string merge_group(const std::string& destination_id, const std::string& into) {
  return fmt::format("{}merge-{}{}", mirror_group_prefix, destination_id, into.empty() ? "" : "-" + into);
}

std::string group_of(const config::Merge& config, const std::string& destination_id) {
  return config.group.empty() ? merge_group(destination_id, new_name(config)) : config.group;
}

std::string MergeClusters::setting(std::string_view key) const {
  return config.is_from_file() ? fmt::format("`{}`", key) : fmt::format("--{}", key);
}

Async<std::optional<std::int64_t>> MergeRoute::stored_id(kafka::Leader leader, std::int64_t id) const {
  if (!clusters.mapper) co_return co_await clusters.destination.stored_id(to, leader, id);
  const mapping::ProducerId producer{id};
  const auto mapped = co_await clusters.mapper->map(clusters.scheduler, leader.topic_id, to.partition, producer);
  co_return mapped.value;
}

Async<bool> MergeRoute::is_stored_as(kafka::Leader leader, std::int64_t id, std::int64_t stored) const {
  if (stored >= mapping::no_producer_id.value ||
      mapping::layout::producer_of({id}) != mapping::layout::producer_of({stored}))
    co_return false;
  if (id < 0) co_return id == stored;
  if (clusters.mapper || clusters.destination.cluster().is_listener()) {
    const auto actual = co_await stored_id(leader, id);
    co_return actual == stored;
  }
  co_await clusters.own_ids.refresh();
  co_return clusters.own_ids.may_have(leader.topic_id, to.partition, {stored});
}

std::string MergeRoute::reset_command(const std::string& where) const {
  return fmt::format("{} --reset-offsets --group={} --topic={}:{} {} --execute",
                     clusters.source.cluster().tool_command("kafka-consumer-groups.sh"), shell_word(clusters.group),
                     shell_word(from.topic), from.partition, where);
}

Async<std::optional<kafka::TopicConfig>> config_of(kafka::Client& cluster, std::string topic) {
  try {
    co_return co_await cluster.describe_config(topic);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return std::nullopt;
  }
}

FatalError beyond_log_end(const std::string& group, std::int64_t position, std::int64_t log_end) {
  return FatalError(
      fmt::format("the source's log ends at offset {}, before the position {}, so it has lost records. Stop all "
                  "instances, and choose where to continue with kafka-consumer-groups.sh --reset-offsets --group={}",
                  log_end, position, shell_word(group)));
}

std::string too_few_partitions(const MergeClusters& clusters, const std::string& topic, std::int32_t present,
                               std::int32_t needed) {
  return fmt::format(
      "topic {} has too few partitions at the destination ({} of {}). Set {} to {}, which folds the source's into "
      "them, "
      "or add partitions, which moves other producers' keys: {} --alter --topic={} --partitions {}",
      topic, present, needed, clusters.setting("partitions"), present,
      clusters.destination.cluster().tool_command("kafka-topics.sh"), shell_word(topic), needed);
}

}  // namespace proxy
