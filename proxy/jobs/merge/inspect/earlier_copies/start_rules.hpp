#pragma once
#include "proxy/jobs/merge/inspect/verify/proposal.hpp"
#include "proxy/jobs/merge/position/first_start.hpp"

// What the search for earlier copies means for a partition without a position. No I/O.
namespace proxy::inspect {

// For `ask`. `writer` is the id of the other source that has the last equal record, or empty.
Finding equal_records(const MergeRoute& route, const PartitionVerdict& found, const std::string& writer);
// Makes one finding of those about another tool's copies, because one import ends them all.
Findings with_one_import(const MergeClusters& clusters, const Findings& findings);
// For `continue`. Throws RetriableError while an open transaction leaves the offset undecided.
Beginning continue_at(const MergeRoute& route, const Proposal& proposal);

// For a partition that has equal records behind its imported position.
Beginning after_import(const MergeRoute& route, std::int64_t imported, const PartitionVerdict& found,
                       const Proposal& proposal);

Finding foreign_table(const MergeClusters& clusters, const std::string& topic, const Finding::Subjects& sources);

}  // namespace proxy::inspect
