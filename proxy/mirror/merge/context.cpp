#include "proxy/mirror/merge/context.hpp"

#include <fmt/format.h>

#include "config/patterns.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/mirror/lifecycle/checkpoint.hpp"
#include "proxy/mirror/lifecycle/clusters.hpp"
#include "proxy/mirror/model/errors.hpp"

namespace proxy {
namespace {

// Each destination and topic there needs all records, and so has a group of its own.
std::string merge_group(const config::Mirror& config, const std::string& destination_id, const std::string& into) {
  if (!config.group.empty()) return config.group;
  const bool keeps_names =
      into.empty() || (config.topics.size() == 1 && config::as_topic_name(config.topics[0]) == into);
  return fmt::format("{}merge-{}{}", mirror_group_prefix, destination_id, keeps_names ? "" : "-" + into);
}

}  // namespace

MergeClusters::MergeClusters(const config::Mirror& mirror, MergeOptions options, kafka::Client& source_client,
                             kafka::Client& destination_client, std::function<std::optional<std::uint64_t>()> lease)
    : config(mirror),
      scheduler(source_client.scheduler()),
      source(source_client),
      destination(destination_client),
      group(merge_group(mirror, destination.metadata().cluster_id, options.into)),
      into_(std::move(options.into)),
      comparisons_(scheduler, 0),
      context_{scheduler, mirror.name, {}, comparisons_, std::move(lease), nullptr, log::write} {}

mapping::TopicId topic_pair_id(const TopicSettings& settings) {
  mapping::TopicId id;
  std::ranges::transform(settings.source_id.bytes, settings.destination_id.bytes, id.bytes.begin(), std::bit_xor());
  return id;
}

std::optional<std::int64_t> resume_offset(const kafka::GroupOffsets& commits, const TopicPartition& partition,
                                          const TopicSettings& settings) {
  const auto found = commits.find(partition);
  if (found == commits.end() || found->second.offset < 0) return std::nullopt;
  const auto checkpoint = parse_checkpoint(found->second.offset, found->second.metadata);
  if (checkpoint && checkpoint->copy != topic_pair_id(settings)) return std::nullopt;
  return found->second.offset;
}

FatalError beyond_log_end(const std::string& group, std::int64_t position, std::int64_t log_end) {
  return FatalError(
      fmt::format("the source's log ends at offset {}, before the position {}, so it has lost records. Stop all "
                  "instances, and choose where to continue with kafka-consumer-groups.sh --reset-offsets --group={}",
                  log_end, position, shell_word(group)));
}

std::string too_few_partitions(const kafka::Client& destination, const std::string& topic, std::int32_t present,
                               std::int32_t needed) {
  return fmt::format(
      "topic {} has too few partitions at the destination ({} of {}), because partition n goes to partition n. Choose "
      "another topic with --into, or add partitions, which moves other producers' keys: {} --alter --topic={} "
      "--partitions {}",
      topic, present, needed, destination.cluster().tool_command("kafka-topics.sh"), shell_word(topic), needed);
}

}  // namespace proxy
