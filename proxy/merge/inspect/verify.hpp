#pragma once
#include "proxy/merge/inspect/partition_verdict.hpp"

namespace proxy::inspect {

struct MergeVerification {
  std::vector<PartitionVerdict> partitions;
  std::set<std::string> left_out = {};  // selected topics that the merge does not copy, and that are not judged
  std::string reset_command = {};       // see reset_all_command()
};

// Whether `verify` passes.
bool is_ok(const std::vector<PartitionVerdict>& verdicts);

// How many source records are held in memory for one search of a destination partition. Concurrent searches share a
// budget of twice as many.
inline constexpr std::size_t sought_records_max = 5 << 17;

// Reads both clusters, and returns a verdict for each partition of the source. Throws std::invalid_argument if a
// pattern selects nothing, and std::runtime_error if a log cannot be read or the merge may not run at all.
Async<MergeVerification> verify_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                                      std::size_t sought_max = sought_records_max);

}  // namespace proxy::inspect
