#include "proxy/switching/journal/state.hpp"

#include <utility>

namespace proxy::switching {
namespace {

State next_term(State state, mapping::Term term) {
  state.rank = {term, 0};
  state.phase = Phase::open;
  state.active = state.attempt.to;
  state.former = state.attempt.from;
  state.tables = state.attempt.tables;
  state.attempt.paused.clear();
  return state;
}

// Whether some members still believe that they have partitions, and could not commit what they read of them.
bool has_strays(const Attempt& attempt) {
  return attempt.is_failover || (attempt.groups && attempt.handover && attempt.handover->unclean > 0);
}

}  // namespace

// Release 0.3 drops the id when it copies a state to a new peer. Such a copy cannot be ahead.
bool State::has_deployment_of(const State& other) const {
  const bool lacks_id = (deployment.empty() && rank <= other.rank) || (other.deployment.empty() && other.rank <= rank);
  return first_cluster == other.first_cluster && (deployment == other.deployment || lacks_id);
}

State first_state(std::string deployment, const std::string& active, std::optional<std::int16_t> transaction_version) {
  return {.rank = {{}, 0},
          .first_cluster = active,
          .active = active,
          .transaction_version = transaction_version,
          .deployment = std::move(deployment)};
}

State successor(State state) {
  ++state.rank.version;
  return state;
}

State begun(const State& state, Attempt attempt) {
  auto next = in_phase(state, Phase::prepare);
  next.attempt = std::move(attempt);
  return next;
}

State in_phase(const State& state, Phase phase) {
  auto next = successor(state);
  next.phase = phase;
  if (phase == Phase::hold) next.attempt.may_be_fenced = true;
  return next;
}

State cancelled(const State& state, std::string reason) {
  auto next = in_phase(state, state.attempt.may_be_fenced ? Phase::cancel : Phase::cleanup);
  next.attempt.cancelled = std::move(reason);
  next.attempt.groups.reset();
  next.attempt.paused.clear();
  return next;
}

State opened(const State& state) {
  auto next = next_term(state, {state.rank.term.value + 1});
  next.is_former_fenced = true;
  return next;
}

State rejoined(const State& state, std::optional<GroupTally> handover) {
  auto next = successor(state);
  if (state.attempt.groups && (!handover || handover->unclean > 0))
    next.attempt.late_members = state.attempt.groups->carried_members;
  next.attempt.groups.reset();
  next.attempt.handover = std::move(handover);
  return next;
}

State concluded(const State& state) {
  auto next = in_phase(state, state.phase == Phase::cancel ? Phase::cleanup : Phase::idle);
  next.attempt.paused.clear();
  if (state.phase != Phase::open) next.attempt.fence.reset();  // a failover to the former cluster needs it
  return next;
}

mapping::Term failover_term(const State& state) {
  return {state.rank.term.value + (state.phase == Phase::commit ? 2 : 1)};
}

bool is_retreat(const State& state, const std::string& target) {
  return (state.phase == Phase::commit ? state.attempt.from : state.former) == target;
}

State failed_over(const State& state, Attempt attempt) {
  const bool retreats = is_retreat(state, attempt.to);
  auto next = state;
  // Topics that `reverse` has left diverged still have that fence.
  if (state.attempt.from == attempt.to) attempt.earlier_fence = state.attempt.fence;
  next.attempt = std::move(attempt);
  next.attempt.is_failover = true;
  next = next_term(std::move(next), failover_term(state));
  // A cluster that is given up after its promotion has no topics that `reverse` could convert.
  if (retreats) next.former.clear();
  next.is_former_fenced = retreats;
  return next;
}

Gate gate_of(const State& state) {
  switch (state.phase) {
    case Phase::prepare: return Gate::alert;
    case Phase::settle: return Gate::settling;
    case Phase::open: return has_strays(state.attempt) ? Gate::quiet : Gate::alert;
    case Phase::drain: return Gate::draining;
    case Phase::hold: return Gate::holding;
    case Phase::commit:
    case Phase::cancel: return Gate::releasing;
    default: return Gate::open;
  }
}

GroupOrders group_orders_of(const State& state, bool is_overdue) {
  const auto& groups = state.attempt.groups;
  if (!groups) return {.late_members = state.attempt.late_members};
  if (is_overdue) return {.late_members = groups->carried_members};
  return state.phase == Phase::open ? *groups : GroupOrders{groups->deferred_groups};
}

// The command waits only for the instances that it hears in the active cluster's journal.
bool renews_lease(const State& state, const std::string& cluster_id) {
  return !state.is_undecided() || cluster_id == state.active;
}

// After the decision, the clients must not depend on the cluster that they leave.
const std::string& coordinating_cluster(const State& state) {
  return state.phase == Phase::commit ? state.attempt.to : state.active;
}

}  // namespace proxy::switching
