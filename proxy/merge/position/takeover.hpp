#pragma once
#include "proxy/copy/reading/read.hpp"
#include "proxy/merge/position/position.hpp"

namespace proxy {

// Where and how a partition's new owner begins.
struct Takeover {
  std::int64_t position = -1;
  std::int32_t leader_epoch = -1;  // of the source
  CommitDetails details = {};
  bool is_recreated = false;
  bool is_uncertain = false;  // the last owner may have sent more
  std::uint64_t recognized = 0;
  std::string doubt = {};
  std::vector<Finding> findings = {};  // without subjects
};

// It changes nothing that a second call would not find again. `first_listed`: see MergedTopics. Throws FindingError if
// an operator has to say where to begin.
Async<Takeover> take_over(const MergeRoute& route, LogPair logs, std::int32_t first_listed);

// Throws FindingError if a partition without a position was merged before.
Async<> require_first_start(const MergeRoute& route, LogPair logs, config::Start start);

// The newest of the marks that the destination's log still has. Nothing: it has lost all.
Async<std::optional<std::size_t>> last_kept_mark(LogView destination, Marks marks);

Finding source_truncation(std::int64_t offsets);
Finding source_deletion(std::int64_t position, std::int64_t log_start);
// For a truncation of the destination that the merge cannot repair in full: the log has lost even the oldest mark, or
// may not be read. An operator has to reset the group's offset to copy the lost records again.
Finding unrepaired_truncation(const MergeRoute& route);

}  // namespace proxy
