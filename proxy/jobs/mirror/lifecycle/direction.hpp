#pragma once
#include "config/types/mirror.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/kafka/client/client.hpp"

// A file's mirror serves both directions. `reverse` records a topic's direction at both clusters.
namespace proxy {

bool is_reversible(const config::Mirror& mirror);

// The mirror from the file's `destination` to the source of `mirror`.
config::Mirror reversed(config::Mirror mirror, const config::Cluster& destination);

// Whether this record, at the source of a file's mirror, is of a topic that `reverse` or the reversed mirror has made a
// copy of that cluster. Other copies of it belong to a mirror of another file.
bool is_reversed_from(const TopicRecord& record, const config::Mirror& mirror, const std::string& destination_id);

// The same as the file's destination shows it, for a source that is down or has lost its copy. `source_id` is empty if
// it is down. The mirror's name does not count, because the files of several sites can have the same.
bool has_reversed_copy(const std::optional<TopicRecord>& at_destination, const config::Mirror& mirror,
                       const std::string& source_id);

// What one cluster of a file's mirror shows.
struct ClusterRecords {
  kafka::Metadata metadata;
  StoredRecords records;
};

// The selected topics of each direction, as far as the clusters that respond show them.
struct Directions {
  std::set<std::string> forward = {}, back = {};
  bool has_source = false, has_destination = false;  // it responds
};

Directions directions_of(const config::Mirror& mirror, const config::Cluster& destination,
                         const std::optional<ClusterRecords>& at_source,
                         const std::optional<ClusterRecords>& at_destination);

// Waits up to 5 s for the source, and only if a topic has ever been promoted at the destination, or that is lost.
Async<Directions> find_directions(const config::Mirror& mirror, const config::Cluster& destination_config,
                                  kafka::Client& source, kafka::Client& destination);

}  // namespace proxy
