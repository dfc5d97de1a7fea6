#pragma once
#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// Two sources cannot share a topic's keys if it is compacted, or its schema ids if each has its own registry. The first
// source claims those at the destination, and the others wait.
namespace proxy {

// The problem that keeps the route's source from having that in the topic, unless it is accepted. It goes by the
// positions as last read. With `validate_only`, nothing is claimed.
Async<std::optional<Finding>> claim_exclusive(const MergeRoute& route, Exclusive what, kafka::AdminMode mode);

// That problem of a source topic, without its subject. `other` names the source that is there already.
Finding shared_topic(const MergeClusters& clusters, Exclusive what, const std::string& topic, const std::string& other);

std::string own_topic_remedy(const MergeClusters& clusters);

inline const FindingType& finding_type_of(Exclusive what) {
  return what == Exclusive::keys ? merge_found::shared_keys : merge_found::shared_registry;
}

}  // namespace proxy
