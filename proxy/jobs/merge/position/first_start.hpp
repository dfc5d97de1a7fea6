#pragma once
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/merge/position/position.hpp"

namespace proxy {

// What `earlier_copies` makes of a partition without a position, or with an imported one.
struct Beginning {
  std::optional<std::int64_t> position = {};  // nothing: as `start` or the import says
  std::optional<Finding> finding = {};        // with a problem, the partition waits
};
using FindBeginning = std::function<Async<Beginning>(const MergeRoute&)>;

// The result has a position, and at most a warning. Throws FindingError if beginning unasked would store records twice,
// skip some, or let the destination delete them at once.
Async<Beginning> first_position(const MergeRoute& route, LogView source, PositionChoice choice, config::Start start,
                                const FindBeginning& find_beginning);

// The same for an imported position, behind which a copier that has crashed can have left copies.
Async<std::int64_t> position_after_import(const MergeRoute& route, std::int64_t imported,
                                          const FindBeginning& find_beginning);

}  // namespace proxy
