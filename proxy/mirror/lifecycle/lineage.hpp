#pragma once
#include "proxy/copy/records/topic_record.hpp"
#include "proxy/mirror/model/mirror_selection.hpp"

// Where the records of a copy have been. These functions do no I/O.
namespace proxy {

// The topics that a topic with this record is a copy of, the nearest first. None once it is promoted.
std::vector<TopicRecord::Upstream> lineage_of(const std::optional<TopicRecord>& record);

// Whether the mirror would bring a topic with this record back to a cluster under another name, which mirrors would
// repeat for ever. That cannot happen to a topic that keeps its name or is named literally, so those restore a topic.
bool returns_to(const std::string& destination_id, const config::Mirror& mirror, const SelectedTopic& topic,
                const std::optional<TopicRecord>& source_record);

// Whether `source` and the source of `copy` are in one chain, so that they have the same offsets.
bool is_in_chain(const TopicRecord& copy, const TopicRecord::Upstream& source,
                 const std::optional<TopicRecord>& source_record);

inline constexpr const char* returning_reason = "it is a copy of a topic at the destination, and would return there";

}  // namespace proxy
