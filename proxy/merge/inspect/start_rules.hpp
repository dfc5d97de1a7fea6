#pragma once
#include "proxy/merge/inspect/partition_verdict.hpp"
#include "proxy/merge/inspect/survey.hpp"
#include "proxy/merge/position/first_start.hpp"

// What the search for earlier copies means for a partition without a position. No I/O.
namespace proxy::inspect {

// `writer` is the id of the other source that has the last copy, or empty.
Beginning after_equal_records(const MergeRoute& route, const SurveyedPartition& partition,
                              const PartitionVerdict& found, const std::string& writer);
// For `continue`, if nothing was found, and the destination may have deleted copies of the offsets before this one.
Finding deleted_copies(const MergeRoute& route, std::int64_t offset);
// The other tool has begun after offset `first`, and has copied up to `next`.
Finding uncopied_beginning(const MergeRoute& route, std::int64_t first, std::int64_t next);
Finding no_copy_found(const MergeRoute& route);

// A problem makes the partition wait.
Finding unreadable_destination(const MergeClusters& clusters, const std::string& topic, Severity severity);
Finding foreign_table(const MergeClusters& clusters, const std::string& topic);

// When to choose `continue`, and when `none`.
std::string earlier_copies_remedy(const MergeClusters& clusters);

}  // namespace proxy::inspect
