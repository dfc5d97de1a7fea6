#pragma once
#include "config/types/mirror.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/kafka/client/client.hpp"

// A file's mirror serves both directions. `reverse` records at the file's source which topics go back there.
namespace proxy {

bool is_reversible(const config::Mirror& mirror);

// The mirror from the file's `destination` to the source of `mirror`.
config::Mirror reversed(config::Mirror mirror, const config::Cluster& destination);

// Whether this record, at the source of a file's mirror, is of a topic that `reverse` or the reversed mirror has made a
// copy of that cluster. Other copies of it belong to a mirror of another file.
bool is_reversed_from(const TopicRecord& record, const config::Mirror& mirror, const std::string& destination_id);

// What one cluster of a file's mirror shows.
struct ClusterRecords {
  kafka::Metadata metadata;
  StoredRecords records;
};

// The selected topics of each direction, as far as the clusters that respond show them.
struct Directions {
  std::set<std::string> forward = {}, back = {};
  bool has_destination = false;  // it responds
};

// If the destination is lost, a topic that is promoted at the source may have gone back long ago, or a moment ago.
enum class Promoted { goes_forward, goes_back };

Directions directions_of(const config::Mirror& mirror, const config::Cluster& destination,
                         const std::optional<ClusterRecords>& at_source,
                         const std::optional<ClusterRecords>& at_destination, Promoted promoted);

// Waits up to 5 s for the source, and only if a topic has ever been promoted at the destination, or that is lost.
Async<Directions> find_directions(const config::Mirror& mirror, const config::Cluster& destination_config,
                                  kafka::Client& source, kafka::Client& destination, Promoted promoted);

}  // namespace proxy
