#pragma once
#include "proxy/mirror/lifecycle/clusters.hpp"
#include "proxy/mirror/model/selection.hpp"

// Recognises the topics that a mirror in the other direction has created at the source.
namespace proxy {

// After a promotion, mirrors may run in both directions, and each sees the other's copies of new topics. Between other
// clusters, a mirror from a copy to its original is a failback by hand.
Async<bool> is_original_at_destination(MirrorClusters& clusters, const SelectedTopic& topic);

// Whether the topic is the prefixed copy of one at the destination. Two mirrors that copied each other's copies would
// never end. With `was_copy` from the last call, the other mirror need not be running.
Async<bool> is_copy_of_destination(MirrorClusters& clusters, const SelectedTopic& topic, bool was_copy);

}  // namespace proxy
