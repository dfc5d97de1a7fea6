#pragma once
#include "proxy/mirror/clusters.hpp"
#include "proxy/mirror/selection.hpp"

namespace proxy::verification {

// What inspect_partition() needs to know about a topic. Without a record, the copy is judged by its log alone.
std::shared_ptr<const TopicSettings> inspection_settings(const SelectedTopic& topic,
                                                         const kafka::TopicConfig& source_config,
                                                         const TopicRecord* record);
// inspect_copy(), but it does not make the source create its offsets topic.
Async<std::int64_t> inspect_partition(MirrorClusters& clusters, TopicPartition partition,
                                      std::shared_ptr<const TopicSettings> settings);

}  // namespace proxy::verification
