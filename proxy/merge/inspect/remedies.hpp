#pragma once
#include "proxy/merge/inspect/destination_search.hpp"
#include "proxy/merge/inspect/partition_verdict.hpp"
#include "proxy/merge/inspect/survey.hpp"

namespace proxy::inspect {

// Adds what an operator can do. A position is advised only if no record before it is missing, and none from it on was
// found.
void add_remedies(const MergeRoute& route, const SurveyedPartition& partition, const StoredRange& stored,
                  PartitionVerdict& verdict);

// One command for all positions that the remedies set. Empty unless there are several.
std::string reset_all_command(const MergeClusters& clusters, const std::vector<PartitionVerdict>& verdicts);

}  // namespace proxy::inspect
