#pragma once
#include <algorithm>

#include "proxy/jobs/copy/model/invariant.hpp"
#include "proxy/kafka/client/types.hpp"

namespace proxy {

// One group's offsets for one partition.
struct OffsetState {
  kafka::CommittedOffset source;
  std::int64_t position;  // the end of the copy
  std::optional<kafka::CommittedOffset> destination = {};
  std::optional<std::int64_t> synced = {};  // the offset that a mirror last left at the destination
  // An earlier commit at the source, if the output of the latest may not have arrived.
  std::optional<kafka::CommittedOffset> released = {};
  // Up to there the destination was the source. After a failover its groups are further than their held offsets were,
  // and the output in between is not in the copy.
  std::int64_t reversed_at = -1;
  bool may_read_copy = true;  // false for a switch, whose groups are all behind its proxy

  const kafka::CommittedOffset& allowed() const {
    return released && released->offset < source.offset ? *released : source;
  }
  // An offset past the end of the copy would be out of range, and consumers would reset it.
  std::int64_t target() const { return std::min(allowed().offset, position); }
  // The mirror commits without a leader epoch.
  bool is_mirrors_commit() const { return destination->offset == synced && destination->leader_epoch < 0; }
  // Whether the group has committed at the destination since that became the standby.
  bool is_own_commit() const { return destination && !is_mirrors_commit() && destination->offset > reversed_at; }
  bool reads_copy() const { return may_read_copy && is_own_commit(); }
  // Whether the journal could change decide() or reads_copy().
  bool needs_journal() const { return is_own_commit() && (may_read_copy || destination->offset > source.offset); }
};

enum class OffsetAction {
  none,
  commit,
  leave_ahead,   // the group has committed at the destination, beyond the source
  leave_behind,  // the group has committed at the destination, and has not read the records that follow
};

// The destination follows the source in both directions, unless the group has committed there itself.
inline OffsetAction decide(const OffsetState& state) {
  using enum OffsetAction;
  if (!state.destination) return commit;
  const auto current = state.destination->offset;
  if (current > state.source.offset) return state.is_own_commit() ? leave_ahead : commit;
  if (current > state.target()) return state.is_mirrors_commit() ? commit : none;
  if (current < state.target()) return state.reads_copy() || state.synced == state.target() ? leave_behind : commit;
  if (state.reads_copy()) return none;
  return state.destination->metadata != state.allowed().metadata && state.destination->leader_epoch < 0 ? commit : none;
}

// Whether the commit goes beyond what the destination has, or has had until it expired.
inline bool advances(const OffsetState& state) {
  return decide(state) == OffsetAction::commit &&
         state.target() > (state.destination ? state.destination->offset : state.synced.value_or(-1));
}

// The last check before a commit at the destination. `released` is the highest offset whose output has arrived there.
inline void ensure_skips_nothing(const OffsetState& state, std::int64_t offset, std::int64_t released) {
  ensure(offset <= state.position, "a group's offset lies within the copy");
  ensure(offset <= state.source.offset, "a group is not ahead of its offset at the source");
  const bool is_later = !state.destination || offset > state.destination->offset;
  ensure(!is_later || offset <= released, "a held offset is not committed");
}

}  // namespace proxy
