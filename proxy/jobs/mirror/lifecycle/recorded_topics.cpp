#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/lifecycle/direction.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

Async<StoredRecords> load_records(kafka::Client& client) {
  TopicRecords records(client);
  if (client.metadata().topics.contains(records_topic_name)) co_await records.refresh();
  co_return records.all();
}

Async<> read_merges(kafka::Client& cluster, InternalTopic::Table& table) {
  const auto permissions = co_await cluster.topic_permissions(positions_topic_name);
  if (permissions.lacks(kafka::Permission::read))
    throw BlockedError(std::string("it needs Read on ") + positions_topic_name);
  InternalTopic topic(cluster, positions_topic_name, {}, "a ring of merges and mirrors can go unnoticed");
  co_await topic.update(table);
}

Async<MergePositions> load_merges(kafka::Client& cluster) {
  InternalTopic::Table table;
  if (!cluster.metadata().topics.contains(positions_topic_name)) co_return MergePositions();
  try {
    co_await finishes_within(cluster.scheduler(), std::chrono::seconds(5), read_merges(cluster, table));
  } catch (const std::runtime_error& error) {
    log::debug("the merges into the cluster are not known", {{"reason", error.what()}});
  }
  co_return std::move(table.values);
}

std::vector<SelectedTopic> select_recorded(const config::Mirror& config, const StoredRecords& records,
                                           const kafka::Metadata& destination) {
  std::vector<SelectedTopic> selected;
  for (const auto& [destination_name, record] : records) {
    if (!destination_name.starts_with(config.topic_prefix)) continue;
    const auto name = destination_name.substr(config.topic_prefix.size());
    if (record && record->source_topic != name) continue;  // of a mirror with another prefix
    if (!matches(config.topics, name) || matches(config.exclude, name, true)) continue;
    auto& topic = selected.emplace_back(SelectedTopic{name, destination_name});
    topic.destination_partitions = destination.topic(destination_name).partitions();
    topic.destination_id = destination.topic(destination_name).id;
  }
  return selected;
}

Async<std::optional<MirrorStatus>> retired_status(const config::Mirror& config, kafka::Client& destination) {
  StoredRecords records;
  try {
    co_await destination.refresh_metadata();
    records = co_await load_records(destination);
  } catch (const std::runtime_error&) {
    co_return std::nullopt;
  }
  MirrorStatus status;
  for (const auto& topic : select_recorded(config, records, destination.metadata())) {
    const auto record = record_about(records, topic.destination_name, topic.destination_id);
    if (!record && records.at(topic.destination_name)) continue;  // it is about a deleted topic
    if (!record || !record->is_promoted()) co_return std::nullopt;
    if (is_reversible(config) && has_reversed_copy(record, config, "")) status.has_reversed_topics = true;
    const bool is_finished = record->state == TopicRecord::State::promoted;
    status.topics.push_back({topic.name, is_finished ? TopicStatus::State::promoted : TopicStatus::State::promoting});
  }
  if (status.topics.empty()) co_return std::nullopt;
  status.is_retired = status.has_begun = true;
  status.idle.clear();
  co_return status;
}

}  // namespace proxy
