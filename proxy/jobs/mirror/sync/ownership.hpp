#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy {

// Throws FatalError if `stored`, the record under the copy's name, gives the topic to the mirror of another cluster.
// A mirror takes such a copy over only if both sources are in one chain, or if the logs overlap and agree:
// an empty partition would pass for the copy of anything. `settings` are those of a copy without a record.
Async<> require_right_to_copy(MirrorClusters& clusters, const SelectedTopic& topic, std::optional<TopicRecord> stored,
                              std::optional<TopicRecord> source_record, TopicSettings settings);

// For a topic without a record at the destination. Throws FatalError if the source's fence shows that it was promoted
// there, as after the records were deleted. The mirror would undo the applications' settings, ACLs and commits.
void refuse_moved_topic(const MirrorClusters& clusters, const SelectedTopic& topic, const kafka::TopicConfig& source);

// For a topic that shows no sign of a mirror. Throws FatalError if it has been written to, and has an empty partition
// but none with the source's records: an empty one would pass for the copy of anything.
// Returns whether all partitions have other records. Each replicator then stops, and says where the logs differ.
Async<bool> check_written_topic(MirrorClusters& clusters, const SelectedTopic& topic, TopicSettings settings);

// An empty topic that no mirror has created does not become a copy while a group subscribes to it.
inline constexpr FindingType topic_in_use{"topic_in_use"};
inline constexpr const char* in_use_reason =
    "the destination has an empty topic of this name with a subscribed consumer group, which would get the source's "
    "records";
inline constexpr const char* in_use_remedy =
    "If applications use it, exclude the topic or give the mirror a prefix. Otherwise stop that group.";
inline constexpr const char* in_use_offer = "If the group is meant to read the copy";

}  // namespace proxy
