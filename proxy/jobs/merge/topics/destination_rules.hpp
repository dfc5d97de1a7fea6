#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// Whether the name, the settings and the permissions of a destination topic let it take a source's records.
namespace proxy {

struct SourceTopic : SelectedTopic {
  kafka::TopicConfig config;
};

struct DestinationTopic {
  std::string name;
  mapping::TopicId id;  // zero while it is only validated
  std::int32_t partitions;
  std::optional<kafka::TopicConfig> config;  // nothing: it may not be described
};

Async<SourceTopic> describe_source(MergeClusters& clusters, SelectedTopic topic);

// Throws BlockedError if the merge's own settings rule the destination topic out. `is_selected`: the merge reads a
// topic of that name too.
void require_valid_destination(const MergeClusters& clusters, const std::string& name, bool is_selected);
// The problem if the merge may not read the topic, and so could not find its batches there after a failure.
Async<std::optional<Finding>> judge_read_access(MergeClusters& clusters, std::string destination);

// The problem if the source and the topic's compaction would harm each other. With `apply`, it claims the topic's keys.
Async<std::optional<Finding>> judge_compaction(MergeClusters& clusters, const SourceTopic& source,
                                               const DestinationTopic& destination, kafka::AdminMode mode);

std::string write_obstacle(const MergeClusters& clusters, const DestinationTopic& destination);

}  // namespace proxy
