#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// Schema registries and Kafka Connect keep their state in topics that have the same name in every cluster. A site's
// records would replace the state of the destination's own tool, even if that tool is installed only later.
namespace proxy {

// Whether only a pattern selects the topic, and it would be merged into such a topic of its own name.
bool is_tool_topic_by_pattern(const MergeClusters& clusters, const std::string& topic);

// Throws BlockedError for such a topic, unless one of its partitions has a position.
Async<> require_begun_if_tool_topic(MergeClusters& clusters, SelectedTopic topic);

}  // namespace proxy
