#include "proxy/jobs/mirror/lifecycle/direction.hpp"

#include "proxy/base/log.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy {
namespace {

// No name in a file can have a colon.
std::string reversed_name(const config::Mirror& mirror) {
  return mirror.name + ":reversed";
}

bool names_cluster(const TopicRecord& record, const config::Cluster& cluster) {
  return std::ranges::any_of(cluster.bootstrap_servers, [&](const config::HostPort& server) {
    return std::ranges::count(record.mirror.source, to_string(server)) > 0;
  });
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

Directions directions_of(const config::Mirror& mirror, const config::Cluster& destination,
                         const std::optional<ClusterRecords>& at_source,
                         const std::optional<ClusterRecords>& at_destination, Promoted promoted) {
  Directions directions{.has_destination = at_destination.has_value()};
  if (!at_source) return directions;
  const auto goes_back = [&](const TopicRecord& record, const std::optional<TopicRecord>& other) {
    if (at_destination)
      return is_reversed_from(record, mirror, at_destination->metadata.cluster_id) &&
             (!record.is_promoted() || (!is_superseded(record, other) && !(other && !other->is_promoted())));
    return (names_cluster(record, destination) || record.mirror.name == reversed_name(mirror)) &&
           is_reversed_from(record, mirror, record.source_cluster_id) &&
           (record.state != TopicRecord::State::promoted || promoted == Promoted::goes_back);
  };
  for (const auto& topic : select_topics(mirror, "", at_source->metadata, {}).topics) {
    const auto record = record_in(at_source, topic.name);
    const bool is_back = record && goes_back(*record, record_in(at_destination, topic.name));
    (is_back ? directions.back : directions.forward).insert(topic.name);
  }
  return directions;
}

Async<Directions> find_directions(const config::Mirror& mirror, const config::Cluster& destination_config,
                                  kafka::Client& source, kafka::Client& destination, Promoted promoted) {
  auto reading = try_to_read(source);
  const auto at_destination = co_await try_to_read(destination);
  const auto is_promoted = [](const auto& entry) { return entry.second && entry.second->is_promoted(); };
  if (at_destination && std::ranges::none_of(at_destination->records, is_promoted))
    co_return Directions{.has_destination = true};
  const auto at_source = co_await reading;
  co_return directions_of(mirror, destination_config, at_source, at_destination, promoted);
}

}  // namespace proxy
