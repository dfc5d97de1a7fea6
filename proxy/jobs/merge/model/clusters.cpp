#include "proxy/jobs/merge/model/clusters.hpp"

#include <fmt/format.h>

#include "config/patterns.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"

namespace proxy {
namespace {

// Empty if every topic keeps its name.
std::string new_name(const config::Merge& config) {
  const auto& into = config.into;
  return config.topics.size() == 1 && config::as_topic_name(config.topics[0]) == into ? "" : into;
}

// A command or a simulation can run several merges on one thread, whose tag then names none of them.
void write_merge_log(const std::string& merge, log::Level level, std::string_view message, log::Fields fields) {
  const log::Tag tag("merge", merge);
  log::write(level, message, fields);
}

}  // namespace

MergeClusters::MergeClusters(const config::Merge& merge, kafka::Client& source_client,
                             kafka::Client& destination_client, std::unique_ptr<IdMapper> id_mapper,
                             std::function<std::optional<std::uint64_t>()> lease, const DestinationTables& tables,
                             RecordBudget::Account* searches)
    : config(merge),
      scheduler(source_client.scheduler()),
      source(source_client),
      destination(destination_client),
      mapper(std::move(id_mapper)),
      renaming(config::TopicTemplate::parse(merge.into)),
      group(group_of(merge, destination.metadata().cluster_id)),
      source_id(source_id_of(merge, source.metadata())),
      destination_region(natural_source(destination.metadata().cluster_id).region),
      source_origins(source, merge.state_topic),
      destination_origins(destination, merge.state_topic),
      positions(destination, tables.positions),
      source_positions(source),
      source_moves(source),
      destination_moves(destination, tables.topic_records),
      may_pipeline(merge.pipelining),
      translator(merge.translates_schemas()
                     ? std::make_unique<schemas::Translator>(merge, scheduler, *source.cluster().schema_registry(),
                                                             *destination.cluster().schema_registry())
                     : nullptr),
      searches_(searches),
      comparisons_(scheduler, merge.memory_max / 2),
      context_{scheduler, {}, comparisons_, std::move(lease), nullptr, std::bind_front(write_merge_log, merge.name)} {}

MergeClusters::~MergeClusters() = default;

Async<std::array<Semaphore::Permit, 2>> MergeClusters::reserve_for_search(std::size_t bytes) {
  constexpr std::size_t batches_size = 2 << 20;  // a fetch from either cluster can return one of Kafka's default limit
  std::array<Semaphore::Permit, 2> permits;
  // One at a time, so that thousands of partitions do not crowd the process's queue.
  const auto turn = co_await search_turn_.acquire(1);
  if (searches_ != nullptr) permits[0] = co_await searches_->acquire(std::max(bytes, batches_size));
  permits[1] = co_await comparisons_.acquire(bytes);
  co_return permits;
}

std::string MergeClusters::destination_of(const std::string& topic) const {
  return merged_name(config.into, topic);
}

TopicPartition MergeClusters::destination_of(const TopicPartition& partition) const {
  return {destination_of(partition.topic), partition.partition % config.partitions.value_or(INT32_MAX)};
}

std::string merged_name(const std::string& into, const std::string& topic) {
  if (const auto renaming = config::TopicTemplate::parse(into)) return renaming->name_for(topic);
  return into.empty() ? topic : into;
}

// Each destination and topic there needs all records, and so has a group of its own.
std::string merge_group(const std::string& destination_id, const std::string& into) {
  return fmt::format("{}merge-{}{}", mirror_group_prefix, destination_id, into.empty() ? "" : "-" + into);
}

std::string group_of(const config::Merge& config, const std::string& destination_id) {
  return config.group.empty() ? merge_group(destination_id, new_name(config)) : config.group;
}

bool MergeClusters::names_literally(const std::string& topic) const {
  return std::ranges::any_of(config.topics,
                             [&](const auto& pattern) { return config::as_topic_name(pattern) == topic; });
}

bool MergeClusters::is_one_cluster() const {
  if (source.metadata().cluster_id != destination.metadata().cluster_id) return false;
  const auto traits = traits_of(source.metadata());
  return traits.topic_ids.empty() || kinship(traits, destination.metadata()) != Kinship::other;
}

bool MergeClusters::is_from_destination(const PositionKey& key, const StoredPosition& position) const {
  const auto& cluster = destination.metadata();
  const auto topic_id = position.source_topic_id();
  const bool has_id = topic_id != mapping::TopicId();
  if (const auto topic = cluster.topics.find(key.source.topic); has_id && topic != cluster.topics.end()) {
    const auto record = destination_moves.record_of(topic->first, topic->second.id);
    if (topic->second.id == topic_id || (record && record->source_topic_id == topic_id)) return true;
  }
  const auto claim = source_positions.claim(key.source_id);
  if (!has_id) return (claim ? claim->cluster.cluster_id : key.source_id) == cluster.cluster_id;
  return claim && kinship(claim->cluster, cluster) != Kinship::other;
}

std::string MergeClusters::setting(std::string_view key) const {
  if (config.is_from_file()) return fmt::format("`{}`", key);
  auto flag = fmt::format("--{}", key);
  std::ranges::replace(flag, '_', '-');
  return flag;
}

std::string MergeClusters::position_command(const std::vector<std::string>& positions) const {
  std::string command = "mirrorpid position set";
  const auto add = [&](const char* option, const std::string& value) {
    if (!value.empty())
      command += fmt::format(" {}{}{}", option, value.starts_with('-') ? "=" : " ", shell_word(value));
  };
  if (config.is_from_file()) {
    add("--config", config.place.file.empty() ? "FILE" : config.place.file);
    add("--merge", config.name);
  } else {
    add("--from", to_string(source.cluster().bootstrap_servers().front()));
    add("--source-config", source.cluster().client_file());
    add("--to", to_string(destination.cluster().bootstrap_servers().front()));
    add("--destination-config", destination.cluster().client_file());
    add("--source-id", config.source_id);
    add("--into", config.into);
    add("--partitions", config.partitions ? std::to_string(*config.partitions) : "");
    // See new_name(): this command may name only some of the topics.
    if (!config.group.empty() || (!config.into.empty() && matches(config.topics, config.into)))
      add("--instance-group", group);
  }
  if (std::ranges::any_of(positions, [](const std::string& one) { return one.starts_with('-'); })) command += " --";
  for (const auto& position : positions) command += " " + position;
  return command;
}

Async<std::optional<kafka::TopicConfig>> config_of(kafka::Client& cluster, std::string topic) {
  try {
    co_return co_await cluster.describe_config(topic);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return std::nullopt;
  }
}

std::string too_few_partitions(const MergeClusters& clusters, const std::string& topic, std::int32_t present,
                               std::int32_t needed) {
  const auto condition =
      clusters.config.alter_topics == config::AlterTopics::all
          ? std::string("the topic is not a compacted one that only a pattern selects")
          : fmt::format("a merge has created the topic or {} is all", clusters.setting("alter_topics"));
  return fmt::format(
      "topic {} has too few partitions at the destination ({} of {}). Set {} to {}, which folds the source's into "
      "them, or add partitions, which moves other producers' keys. The merge adds them if it has the Alter permission "
      "on the topic, and {}. To add them yourself: {} --alter --topic={} --partitions {}",
      topic, present, needed, clusters.setting("partitions"), present, condition,
      clusters.destination.cluster().tool_command("kafka-topics.sh"), shell_word(topic), needed);
}

}  // namespace proxy
