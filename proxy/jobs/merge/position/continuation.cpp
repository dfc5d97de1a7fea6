#include "proxy/jobs/merge/position/continuation.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy {
namespace {

void require_same_partition(const MergeRoute& route, const CommitDetails& details) {
  const auto& clusters = route.clusters;
  if (details.is_clean || details.partition == route.to.partition || route.accepts(merge_found::partitions_changed))
    return;
  throw FindingError(
      merge_found::partitions_changed,
      fmt::format("it would go to partition {} of {}, but went to partition {} under an instance that has not stopped "
                  "cleanly, so its last records could be duplicated",
                  route.to.partition, route.to.topic, details.partition),
      fmt::format("Run the merge with the former value of {}, stop it cleanly, and then change that. {} goes on anyway",
                  clusters.setting("partitions"), route.accepting(merge_found::partitions_changed)));
}

// Nothing tells whether the operator has committed before or after that merge has run.
void require_newest_commit(const MergeRoute& route, std::int64_t committed, const Position& replaced) {
  const auto& clusters = route.clusters;
  const auto stored = clusters.positions.find(route.key());
  const auto reached = surviving_position(replaced);
  if (!stored || stored->group == clusters.group || reached <= committed || route.accepts(merge_found::position_reset))
    return;
  throw FindingError(
      merge_found::position_reset,
      fmt::format("the group {} was set to offset {}, but a merge in the group {} has reached offset {}",
                  clusters.group, committed, stored->group, reached),
      fmt::format("To repeat those records, add {}. Otherwise stop the merge and set the position: {}",
                  route.accepting(merge_found::position_reset), route.reset_command(std::to_string(reached))));
}

}  // namespace

void require_safe_continuation(const MergeRoute& route, const PositionChoice& choice) {
  if (!choice.position) return;
  const auto& commit = choice.position->commit;
  if (commit.details) require_same_partition(route, *commit.details);
  if (choice.replaced) require_newest_commit(route, commit.position, *choice.replaced);
}

}  // namespace proxy
