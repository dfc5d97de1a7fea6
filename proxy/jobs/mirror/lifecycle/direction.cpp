#include "proxy/jobs/mirror/lifecycle/direction.hpp"

#include "proxy/base/log.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy {
namespace {

// No name in a file can have a colon.
std::string reversed_name(const config::Mirror& mirror) {
  return mirror.name + ":reversed";
}

std::optional<TopicRecord> record_in(const std::optional<ClusterRecords>& cluster, const std::string& topic) {
  return cluster ? record_about(cluster->records, topic, cluster->metadata.topic(topic).id) : std::nullopt;
}

Async<> read_cluster(kafka::Client& client, std::optional<ClusterRecords>& result) {
  co_await client.refresh_metadata();
  auto records = co_await load_records(client);
  result = {client.metadata(), std::move(records)};
}

Async<std::optional<ClusterRecords>> try_to_read(kafka::Client& client) {
  std::optional<ClusterRecords> result;
  try {
    co_await finishes_within(client.scheduler(), std::chrono::seconds(5), read_cluster(client, result));
  } catch (const std::runtime_error& error) {
    log::debug(error.what());  // the command meets it again
  }
  co_return result;
}

}  // namespace

bool is_reversible(const config::Mirror& mirror) {
  return mirror.origin == config::Origin::mirrors && mirror.topic_prefix.empty() && !mirror.is_reversed;
}

config::Mirror reversed(config::Mirror mirror, const config::Cluster& destination) {
  mirror.name = reversed_name(mirror);
  mirror.source = destination;
  mirror.is_reversed = true;
  mirror.group.clear();  // mirrors of different sources can have one `group`, and now have one source
  mirror.start = {};
  mirror.replication_factor.reset();
  return mirror;
}

bool is_reversed_from(const TopicRecord& record, const config::Mirror& mirror, const std::string& destination_id) {
  return record.source_cluster_id == destination_id &&
         (record.generation > 0 || record.mirror.name == reversed_name(mirror));
}

bool has_reversed_copy(const std::optional<TopicRecord>& at_destination, const config::Mirror& mirror,
                       const std::string& source_id) {
  return at_destination && at_destination->is_reversed &&
         (at_destination->source_cluster_id == source_id || names_source(mirror, *at_destination));
}

Directions directions_of(const config::Mirror& mirror, const config::Cluster& destination,
                         const std::optional<ClusterRecords>& at_source,
                         const std::optional<ClusterRecords>& at_destination) {
  const auto back = reversed(mirror, destination);
  const auto goes_back = [&](const TopicRecord& record, const std::optional<TopicRecord>& other) {
    if (at_destination)
      return is_reversed_from(record, mirror, at_destination->metadata.cluster_id) &&
             (!record.is_promoted() || (!is_superseded(record, other) && !(other && !other->is_promoted())));
    return is_recorded_by(back, record) && is_reversed_from(record, mirror, record.source_cluster_id) &&
           !record.is_reversed;
  };
  const auto awaits_reversal = [](const std::optional<TopicRecord>& record) {
    return is_live_after_move(record) && record->state == TopicRecord::State::promoted;
  };
  const auto is_from_destination = [&](const TopicRecord& record) {
    return record.is_copied() && (at_destination ? record.source_cluster_id == at_destination->metadata.cluster_id
                                                 : names_source(back, record));
  };
  // The undecided topics are those that no mirror of the file has copied yet from the cluster that has the original.
  Directions copied{.has_source = at_source.has_value(), .has_destination = at_destination.has_value()}, undecided;
  for (const auto& topic : at_source ? select_topics(mirror, "", at_source->metadata, {}).topics : Selection().topics) {
    const auto record = record_in(at_source, topic.name), other = record_in(at_destination, topic.name);
    if (record && goes_back(*record, other))
      (awaits_reversal(record) ? undecided : copied).back.insert(topic.name);
    else
      (awaits_reversal(other) || (record && is_from_destination(*record)) ? undecided : copied)
          .forward.insert(topic.name);
  }
  for (const auto& topic :
       at_destination ? select_topics(mirror, "", at_destination->metadata, {}).topics : Selection().topics) {
    if (at_source && at_source->metadata.topic(topic.name).partitions() > 0) continue;
    const auto record = record_in(at_destination, topic.name);
    if (has_reversed_copy(record, mirror, at_source ? at_source->metadata.cluster_id : ""))
      copied.back.insert(topic.name);
    else if (!at_source && record && is_recorded_by(mirror, *record))
      copied.forward.insert(topic.name);
  }
  // A mirror that already copies from that cluster selects them too.
  auto all = copied;
  (copied.back.empty() ? all.forward : all.back).merge(undecided.forward);
  (copied.forward.empty() || !at_destination ? all.back : all.forward).merge(undecided.back);
  return all;
}

Async<Directions> find_directions(const config::Mirror& mirror, const config::Cluster& destination_config,
                                  kafka::Client& source, kafka::Client& destination) {
  auto reading = try_to_read(source);
  const auto at_destination = co_await try_to_read(destination);
  const auto is_promoted = [](const auto& entry) { return entry.second && entry.second->is_promoted(); };
  if (at_destination && std::ranges::none_of(at_destination->records, is_promoted))
    co_return Directions{.has_destination = true};
  const auto at_source = co_await reading;
  co_return directions_of(mirror, destination_config, at_source, at_destination);
}

}  // namespace proxy
