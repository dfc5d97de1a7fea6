#include "proxy/jobs/switching/journal/state.hpp"

#include <utility>

#include "proxy/jobs/copy/model/invariant.hpp"

namespace proxy::switching {
namespace {

// Within a term. Only opened() and failed_over() lead to `open`, and nothing else follows `commit`.
bool may_follow(Phase from, Phase to) {
  using enum Phase;
  const bool is_undecided = from >= prepare && from <= hold;
  switch (to) {
    case idle: return from == open || from == cleanup;
    case prepare: return from == idle || from == drain;
    case settle: return from == prepare;
    case drain: return from == settle || from == hold;
    case hold: return from == drain;
    case commit: return from == hold;
    case cancel: return is_undecided;
    case cleanup: return is_undecided || from == cancel;
    case open: break;
  }
  return false;
}

State next_term(State state, mapping::Term term) {
  state.rank = {term, 0};
  state.phase = Phase::open;
  state.active = state.attempt.to;
  state.former = state.attempt.from;
  state.tables = state.attempt.tables;
  state.attempt.paused.clear();
  state.attempt.stops_copying = false;
  state.is_recent = true;
  return state;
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
  ensure(state.phase == Phase::idle, "one switch runs at a time");
  auto next = in_phase(state, Phase::prepare);
  next.attempt = std::move(attempt);
  return next;
}

State in_phase(const State& state, Phase phase) {
  ensure(may_follow(state.phase, phase),
         "phase " + std::string(to_string(phase)) + " can follow " + std::string(to_string(state.phase)));
  auto next = successor(state);
  next.phase = phase;
  return next;
}

State cancelled(const State& state, std::string reason) {
  auto next = in_phase(state, state.attempt.may_be_fenced ? Phase::cancel : Phase::cleanup);
  next.attempt.cancelled = std::move(reason);
  next.attempt.groups.reset();
  next.attempt.paused.clear();
  next.attempt.stops_copying = false;
  return next;
}

State opened(const State& state) {
  ensure(state.phase == Phase::commit && state.attempt.tables, "clients move after the decision, with its tables");
  auto next = next_term(state, {state.rank.term.value + 1});
  next.is_former_fenced = false;
  return next;
}

State rejoined(const State& state, std::optional<GroupTally> handover, const std::set<std::uint64_t>& late_members) {
  ensure(state.phase == Phase::open, "groups rejoin after the clients have moved");
  auto next = successor(state);
  next.attempt.late_members.insert_range(late_members);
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
  next.attempt.gaps = Gaps{state.rank.term};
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
    case Phase::open:
      return state.has_open_gaps() ? Gate::holding : state.attempt.is_failover ? Gate::quiet : Gate::alert;
    case Phase::drain: return Gate::draining;
    case Phase::hold: return Gate::holding;
    case Phase::commit:
    case Phase::cancel: return Gate::releasing;
    default: return Gate::open;
  }
}

bool carries_members(const State& state) {
  return state.attempt.members && state.active == state.attempt.to;
}

bool may_copy_to(const State& state, const std::string& cluster_id) {
  return !state.attempt.stops_copying && state.phase != Phase::commit && cluster_id != state.former;
}

std::set<std::string> hidden_topics(const State& state) {
  std::set<std::string> names;
  for (const auto& [name, copy] : state.obsolete)
    if (copy.cluster_id == state.active) names.insert(name);
  return names;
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
