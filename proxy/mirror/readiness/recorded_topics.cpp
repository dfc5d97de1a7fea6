#include "proxy/mirror/readiness/recorded_topics.hpp"

#include "proxy/clusters/client/probes.hpp"

namespace proxy {

Async<CurrentRecords> load_current_records(kafka::Client& client, std::string mirror) {
  CurrentRecords current;
  if (!client.metadata().topics.contains("__mirrorpid_topics")) co_return current;
  TopicRecords records(client, std::move(mirror));
  co_await records.refresh();
  const auto& topics = client.metadata().topics;
  for (const auto& [name, record] : records.all()) {
    const auto topic = topics.find(name);
    const bool is_current = topic != topics.end() && (!record || record->destination_topic_id == topic->second.id);
    if (is_current || (record && record->state == TopicRecord::State::recopying)) current.emplace(name, record);
  }
  co_return current;
}

const TopicRecord* record_of(const CurrentRecords& records, const std::string& topic) {
  const auto found = records.find(topic);
  if (found == records.end()) return nullptr;
  const auto& record = found->second;
  return record ? &*record : nullptr;
}

std::vector<SelectedTopic> select_recorded(const config::Mirror& config, const CurrentRecords& records,
                                           const kafka::Metadata& destination) {
  std::vector<SelectedTopic> selected;
  for (const auto& [destination_name, record] : records) {
    if (!destination_name.starts_with(config.topic_prefix)) continue;
    const auto name = destination_name.substr(config.topic_prefix.size());
    if (record && record->source_topic != name) continue;  // of a mirror with another prefix
    if (!matches(config.topics, name) || matches(config.exclude, name, true)) continue;
    auto& topic = selected.emplace_back(SelectedTopic{name, destination_name});
    if (const auto copy = destination.topics.find(destination_name); copy != destination.topics.end()) {
      topic.partitions = topic.destination_partitions = copy->second.partitions();
      topic.destination_id = copy->second.id;
    }
  }
  return selected;
}

std::vector<std::string> unlisted_sources(const config::Mirror& config, const CurrentRecords& records,
                                          const kafka::Metadata& source, const kafka::Metadata& destination) {
  std::vector<std::string> names;
  for (const auto& topic : select_recorded(config, records, destination)) {
    const auto* record = record_of(records, topic.destination_name);
    if (record == nullptr || !record->is_copied() || record->source_cluster_id != source.cluster_id) continue;
    if (topic.destination_partitions > 0 && !source.topics.contains(topic.name)) names.push_back(topic.name);
  }
  return names;
}

Async<std::vector<std::string>> hidden_topics(kafka::Client& client, std::vector<std::string> topics) {
  std::vector<Async<kafka::Permissions>> pending;
  pending.reserve(topics.size());
  for (const auto& topic : topics) pending.push_back(kafka::topic_permissions(client, topic));
  const auto permissions = co_await gather(std::move(pending));
  std::vector<std::string> hidden;
  for (std::size_t i = 0; i < topics.size(); ++i)
    if (permissions[i].is_hidden) hidden.push_back(topics[i]);
  co_return hidden;
}

Async<std::optional<MirrorStatus>> retired_status(const config::Mirror& config, kafka::Client& destination) {
  CurrentRecords records;
  try {
    co_await destination.refresh_metadata();
    records = co_await load_current_records(destination, config.name);
  } catch (const std::runtime_error&) {
    co_return std::nullopt;
  }
  MirrorStatus status;
  for (const auto& topic : select_recorded(config, records, destination.metadata())) {
    const auto* record = record_of(records, topic.destination_name);
    if (record == nullptr || !record->is_promoted()) co_return std::nullopt;
    const bool is_finished = record->state == TopicRecord::State::promoted;
    status.topics.push_back({topic.name, is_finished ? TopicStatus::State::promoted : TopicStatus::State::promoting});
  }
  if (status.topics.empty()) co_return std::nullopt;
  status.is_retired = status.has_begun = true;
  status.idle.clear();
  co_return status;
}

}  // namespace proxy
