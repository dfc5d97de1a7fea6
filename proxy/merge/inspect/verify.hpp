#pragma once
#include "config/types/merge.hpp"
#include "proxy/clusters/client/client.hpp"
#include "proxy/merge/inspect/tally.hpp"

namespace proxy::inspect {

struct PartitionVerdict {
  kafka::TopicPartition source, destination;
  std::int64_t from = 0, to = 0;  // the source's offsets that were read
  Counts counts = {};
  // Records that another merge wrote to the source, and that this one does not copy because of its `chained` setting.
  std::uint64_t left_out = 0;
  bool is_by_content = false;  // so an equal record of another producer could pass for one of these
  std::vector<std::string> remedies = {};
};

// Whether `verify` passes.
bool is_ok(const std::vector<PartitionVerdict>& verdicts);

// How many source records are held in memory for one search of a destination partition. Concurrent searches share a
// budget of twice as many. A search can grow to twice its share while the records' timestamps are equal.
inline constexpr std::size_t sought_records_max = 1 << 20;

// Reads both clusters, and returns a verdict for each partition of the source. Throws std::invalid_argument if a
// pattern selects nothing, and std::runtime_error if a log cannot be read.
Async<std::vector<PartitionVerdict>> verify_merge(const config::Merge& config, kafka::Client& source,
                                                  kafka::Client& destination,
                                                  std::size_t sought_max = sought_records_max);

}  // namespace proxy::inspect
