#pragma once
#include "proxy/jobs/merge/inspect/check/check.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// The destination shows a conflict between two merges of one file only once one of them has begun.
namespace proxy::preflight {

// Notes that the source's topic needs that for itself at the destination.
void note_exclusive(const MergeClusters& clusters, Exclusive what, const std::string& topic, MergeReach& reach);

// Reports the topics for which one of the two merges would wait.
void check_exclusives(const MergeReach& earlier, MergeReport& report);

}  // namespace proxy::preflight
