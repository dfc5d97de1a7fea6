#pragma once
#include "proxy/merge/instance/partition_state.hpp"

namespace proxy {

// Finds out where a partition stands, at its takeover and after each failure.
class PartitionRecovery {
 public:
  // `first_listed`: see MergedTopics.
  PartitionRecovery(PartitionState& state, std::int32_t first_listed) : state_(state), first_listed_(first_listed) {}

  // Afterwards the records from the position on are the ones to send.
  Async<Tail> run(LogPair logs);

 private:
  Async<> resume(LogPair logs, const Tail& tail);
  Async<Tail> check_source(LogPair logs);
  Async<> check_destination(LogView destination);
  Async<> recognize(LogPair logs, std::int64_t source_end);

  PartitionState& state_;
  std::int32_t first_listed_;
  // The position before the destination was truncated, until the search ends.
  std::optional<std::int64_t> rewound_from_;
};

}  // namespace proxy
