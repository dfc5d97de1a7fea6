#pragma once
#include "proxy/mirror/clusters.hpp"
#include "proxy/mirror/selection.hpp"

namespace proxy::verification {

// Why the mirror could not continue the topic that the destination has. Empty if it could, or if the logs cannot be
// compared now. Creates nothing in either cluster.
Async<std::string> find_obstacle(MirrorClusters& clusters, const SelectedTopic& topic,
                                 const kafka::TopicConfig& source_config);

}  // namespace proxy::verification
