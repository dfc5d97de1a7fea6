#pragma once
#include "proxy/jobs/mirror/assessment/facts.hpp"

// What a topic's two sides are to each other.
namespace proxy::assessment {

enum class Standing {
  unreadable,        // the record is damaged or from a later release
  reversing,         // the destination is becoming a copy
  promoted_deleted,  // the promoted topic was deleted, and perhaps created again
  original,          // the source is the copy of the destination
  returning,         // the source is the copy of another topic at the destination
  hidden,            // the copy may not be described
  missing,
  former_source,  // the destination is fenced
  unrecorded,
  promoted_back,  // the destination was promoted, and the source since
  copied_back,    // the destination was promoted, and the source is its copy
  promoted,
  foreign_copy,  // of another cluster or topic than the source
  orphan,        // a copy whose source topic is deleted or hidden
  copy,          // of the source, as far as that responds
};

Standing standing_of(const Facts& facts, const TopicFacts& topic);

// Whether a mirror would write to the destination topic, so that the logs should agree.
bool is_copyable(Standing standing);

// The topic record's state, or missing, unrecorded, fenced, diverged or blocked.
std::string state_name(const Facts& facts, const TopicFacts& topic);

// The source clusters of those copies that belong to the mirror. Several mirrors can share a destination and a prefix,
// and the source may not respond. `source_id` is empty then.
std::set<std::string> source_clusters(const config::Mirror& config, const std::string& source_id,
                                      const std::vector<TopicRecord>& copies);

std::vector<std::int32_t> unavailable_partitions(const Facts& facts, const TopicSide& destination);

// ---- `reverse`. Its source is the promoted cluster

enum class ReversalNeed {
  refused,  // see reversal_obstacle()
  nothing,
  comparison,  // with the cutover; if the logs agree, the topic is converted or else filled
  filling,     // it has no records of its own
  deletion,    // an earlier run has decided that
};

inline constexpr const char* prefix_obstacle =
    "a copy with a prefix cannot be reversed, because a mirror cannot remove one. Mirror it back under its own name";

struct Obstacle {
  std::string message;
  std::string remedy = {};
};

// For a source topic without a record: the promotion of a deleted topic of its name, if the applications have stayed in
// that cluster since. It still shows the direction and the fence, but has no offsets, because the logs share none.
std::optional<TopicRecord> inherited_promotion(const Facts& facts, const TopicFacts& topic);

// Whether the promoted topic was deleted and created again, and the destination has the records of a deleted one.
bool has_deleted_log(const TopicFacts& topic);

// Why the topic cannot be reversed. Nothing if it can, or has been.
std::optional<Obstacle> reversal_obstacle(const Facts& facts, const TopicFacts& topic);
ReversalNeed reversal_need(const Facts& facts, const TopicFacts& topic);

// Whether the destination topic is not the one that was the source.
bool is_recreated(const TopicFacts& topic);

}  // namespace proxy::assessment
