#pragma once
#include "proxy/jobs/mirror/lifecycle/clusters.hpp"

namespace proxy {

// The status of a partition that this instance owns, or null.
using FindOwned = std::function<const PartitionStatus*(const TopicPartition&)>;

// Compares the end of each partition of a copy with the source. Returns whether all have reached their initial offset
// and deleted their padding. Throws DivergedError if one is not a copy.
Async<bool> check_copy(MirrorClusters& clusters, const SelectedTopic& topic, TopicSettings settings,
                       const FindOwned& find_owned);

}  // namespace proxy
