#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy::verification {

// inspect_copy(), but it does not make the source create its offsets topic.
Async<std::int64_t> inspect_partition(MirrorClusters& clusters, TopicPartition partition,
                                      std::shared_ptr<const TopicSettings> settings);

}  // namespace proxy::verification
