#pragma once
#include "proxy/jobs/merge/inspect/check/check.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// What `check --connect` says about the groups that are to follow a merge.
namespace proxy::preflight {

// The missing grants, and the topics that have several sources.
Async<> check_following(MergeClusters& clusters, MergeReport& report);

// Reports a topic that two merges of one file write to, before either has a position there.
void check_shared_topics(const MergeReach& earlier, MergeReport& report);

}  // namespace proxy::preflight
