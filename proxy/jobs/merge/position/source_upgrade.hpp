#pragma once
#include "proxy/jobs/merge/position/position.hpp"

// The topics of a source get IDs when its inter.broker.protocol.version is raised to 2.8 or later. During that rolling
// restart they lose them again whenever a broker with the old setting becomes the controller.
namespace proxy {

// Whether the commit is for the present topics, except that the source's topic had no ID then or has none now. `stored`
// is the partition's position at the destination.
bool differs_by_missing_id(const MergeCommit& commit, const TopicSettings& settings,
                           const std::optional<StoredPosition>& stored);

// Such a commit becomes one for the present topics if the source still has its last batch. If that batch has expired or
// was compacted, only the group's commit does, because brokers delete it with its topic. Other commits stay as they
// are.
Async<MergeCommit> adopt_topic_id(const MergeRoute& route, MergeCommit commit, Position::Place place);

}  // namespace proxy
