#include "proxy/mirror/preflight/topic_check.hpp"

#include <fmt/format.h>

#include "proxy/base/shell.hpp"
#include "proxy/clusters/client/probes.hpp"
#include "proxy/mirror/sync/topic_config.hpp"
#include "proxy/mirror/verify/existing_copy.hpp"

namespace proxy::preflight {
namespace {

std::string connection_options(const kafka::Client& client, std::string_view address_flag, std::string_view file_flag) {
  const auto address = to_string(client.metadata().brokers.at(client.metadata().controller));
  const auto file = kafka::client_file_of(client);
  auto options = fmt::format("{} {}", address_flag, shell_word(address));
  if (!file.empty()) options += fmt::format(" {} {}", file_flag, shell_word(file));
  return options;
}

// The dots of the topic are escaped, so that the command cannot select other topics.
std::string reverse_command(const kafka::Client& from, const kafka::Client& to, const std::string& topic) {
  std::string pattern;
  for (const char letter : topic) pattern += letter == '.' ? "\\." : std::string(1, letter);
  return fmt::format("`mirrorpid reverse {} {} {}{}`", connection_options(from, "--from", "--source-config"),
                     connection_options(to, "--to", "--destination-config"), topic.starts_with('-') ? "-- " : "",
                     shell_word(pattern));
}

// The record that the mirror would go by. Throws FatalError if it forbids copying.
std::optional<TopicRecord> usable_record(const MirrorClusters& clusters, const SelectedTopic& topic) {
  auto record = clusters.records.find(topic.destination_name);
  if (!record) return std::nullopt;
  if (record->is_promoted() && record->destination_topic_id != topic.destination_id &&
      record->source_topic_id == topic.id && record->source_cluster_id == clusters.source.metadata().cluster_id)
    throw FatalError("it was promoted and then deleted: exclude it, or discard the promotion with `promote --cancel`");
  if (record->destination_topic_id != topic.destination_id && record->state != TopicRecord::State::recopying)
    return std::nullopt;
  if (record->is_promoted()) {
    if (!clusters.config.topic_prefix.empty()) throw FatalError("it was promoted: exclude it");
    throw FatalError("it was promoted: exclude it, or mirror in the other direction after " +
                     reverse_command(clusters.destination, clusters.source, topic.name));
  }
  if (!record->is_copied())
    throw FatalError("`mirrorpid reverse` has not finished with it: repeat that command with the same arguments");
  if (record->source_cluster_id != clusters.source.metadata().cluster_id) {
    if (!record->is_synced()) throw FatalError("it is being promoted as the copy of another cluster");
    return std::nullopt;
  }
  const mapping::TopicId none;
  if (record->source_topic_id != topic.id && record->source_topic_id != none && topic.id != none)
    throw FatalError("the source topic was deleted and recreated: delete the copy, or use a prefix");
  return record;
}

// Returns why the logs cannot be compared now, or nothing. Throws FatalError if they differ.
Async<std::string> compare_tail(MirrorClusters& clusters, TopicPartition name,
                                std::shared_ptr<const TopicSettings> settings) {
  try {
    co_await verification::inspect_partition(clusters, name, settings);
  } catch (const DivergedError& error) {
    throw FatalError(fmt::format("partition {} is not a copy: {}", name.partition, error.what()));
  } catch (const BlockedError& error) {
    throw FatalError(fmt::format("partition {}: {}", name.partition, error.what()));
  } catch (const std::runtime_error& error) {
    co_return fmt::format("partition {} was not compared with its copy: {}", name.partition, error.what());
  }
  co_return std::string();
}

Async<> compare_tails(MirrorClusters& clusters, const SelectedTopic& topic, const kafka::TopicConfig& source,
                      const std::optional<TopicRecord>& record, Report& report) {
  const auto settings = verification::inspection_settings(topic, source, record ? &*record : nullptr);
  std::vector<Async<std::string>> pending;
  for (TopicPartition name{topic.name, 0}; name.partition < topic.destination_partitions; ++name.partition)
    pending.push_back(compare_tail(clusters, name, settings));
  auto reasons = co_await gather(std::move(pending));
  std::erase(reasons, "");
  if (!reasons.empty()) report.add(Severity::warning, reasons.front(), topic.name);
}

Async<> inspect(MirrorClusters& clusters, const SelectedTopic& topic, Report& report) {
  const auto record = usable_record(clusters, topic);
  if (topic.destination_partitions > topic.partitions)
    throw FatalError(fmt::format(
        "it has {} partitions at the destination and {} at the source: delete it at the destination, or use a prefix",
        topic.destination_partitions, topic.partitions));
  const auto source = co_await clusters.source.describe_config(topic.name);
  if (record && !record->is_synced())
    report.add(
        Severity::warning,
        "a promotion is unfinished: repeat `mirrorpid promote` with the same arguments, or add --cancel to undo it",
        topic.name);
  else if (is_fenced(source))
    report.add(Severity::warning, "it is fenced at the source, so it gets no new records", topic.name);

  const bool followed = !record || record->follow_log_start.value_or(!record->is_adopted);
  auto configs = desired_config(source, {clusters.config.follow_log_start.value_or(followed)});
  std::optional shape = kafka::TopicShape{topic.partitions};
  if (topic.destination_partitions > 0) {
    const auto current = co_await clusters.destination.describe_config(topic.destination_name);
    if (is_fenced(current)) {
      const std::string fenced = "it is fenced, as a promotion leaves its source: ";
      if (!clusters.config.topic_prefix.empty()) throw FatalError(fenced + "use another prefix");
      throw FatalError(fenced + "make it a copy with " +
                       reverse_command(clusters.source, clusters.destination, topic.name));
    }
    co_await compare_tails(clusters, topic, source, record, report);
    configs = config_changes(configs, current);
    shape.reset();
  }
  const auto adjustments = co_await apply_config(clusters.destination, topic.destination_name, shape, configs,
                                                 kafka::AdminMode::validate_only);
  for (const auto& adjustment : adjustments) report.add(Severity::warning, adjustment.describe(), topic.name);
}

}  // namespace

Async<> check_copy(MirrorClusters& clusters, const SelectedTopic& topic, Report& report) {
  try {
    co_await inspect(clusters, topic, report);
  } catch (const FatalError& error) {
    report.add(Severity::problem, std::string("the destination topic cannot be continued: ") + error.what(),
               topic.name);
  } catch (const kafka::Error& error) {
    report.add(Severity::problem, std::string("the copy cannot be created or configured: ") + error.what(), topic.name);
  }
}

}  // namespace proxy::preflight
