#include "proxy/switching/command/ending.hpp"

#include <fmt/format.h>

#include <utility>

#include "proxy/copy/model/errors.hpp"
#include "proxy/switching/journal/confirmation.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

Ending::Ending(SwitchContext& context, Presence& presence, const Lead& lead, std::function<void()> release)
    : run_(context.command.run),
      report_(run_.report),
      journals_(context.command.journals),
      scheduler_(journals_.scheduler()),
      source_(context.source),
      target_(context.target),
      presence_(presence),
      lead_(lead),
      handover_(context.handover),
      release_(std::move(release)) {}

Async<> Ending::conclude(std::string failure) {
  if (!failure.empty()) log::warn("the switch cannot go on: " + failure);
  Conclusion conclusion(journals_, presence_);
  for (std::string last_error;;) {
    state_ = *journals_.state();
    if (state_.phase != Phase::commit) release_();
    if (!is_mine(state_) || state_.phase == Phase::idle) co_return;
    try {
      if (state_.phase == Phase::commit && failure.empty())
        co_await open();
      else if (state_.phase == Phase::open && state_.attempt.groups)
        co_await await_groups();
      else
        co_await conclusion.step(state_, failure);
      continue;
    } catch (const std::runtime_error& error) {
      if (std::exchange(last_error, error.what()) != error.what()) log::info("waiting: " + last_error);
    }
    co_await scheduler_.sleep(100ms);
  }
}

// The EndTxn responses leave in `commit`, and `open` closes the connections.
Async<> Ending::open() {
  co_await failure_of(target_, lease, await_instances(target_, state_));
  co_await journals_.advance(opened(state_));
}

Async<> Ending::await_groups() {
  log::info("waiting for the groups to rejoin", {{"step", "open"}});
  const bool is_first = !opened_at_;
  if (is_first) opened_at_ = scheduler_.now();
  auto returning = handover_.await_return(*opened_at_);
  if (is_first) {
    const auto failure = co_await failure_of(target_, lease, await_instances(target_, state_));
    if (!failure.empty()) report_.warn(found::replica_late, {}, "an instance has not followed yet: " + failure);
    report_.writes_blocked_ms = (scheduler_.now() - lead_.held_since().value_or(scheduler_.now())) / 1ms;
  }
  co_await returning;
  co_await journals_.advance(rejoined(state_, tally_of(handover_.groups())));
}

void Ending::report_outcome(const std::string& failure, bool is_concluded) {
  const auto& state = *journals_.state();
  const auto* rest = is_concluded ? "" : " The instances finish the rest: see `mirrorpid switch status`.";
  if (!is_mine(state)) throw FatalError(failure.empty() ? "another command has changed the journal" : failure);
  if (state.active == target_.cluster_id()) {
    if (!failure.empty()) report_.warn(found::step_failed, {}, failure);
    if (state.attempt.handover && !state.attempt.groups) report_groups(handover_.groups(), report_);
    report_.advice = fmt::format("The clients now use {}. `mirrorpid reverse` makes {} the standby.{}",
                                 target_.address(), source_.address(), rest);
    return;
  }
  report_.writes_blocked_ms.reset();
  if (state.attempt.cancelled.empty()) {
    report_.advice = rest + 1;
    throw FatalError(
        (state.phase == Phase::commit ? "the switch is committed, but not finished: " : "the switch is not decided: ") +
        failure);
  }
  report_.advice = fmt::format("The clients stay at {}.{}", source_.address(), rest);
  throw FatalError("the switch was cancelled: " + state.attempt.cancelled);
}

}  // namespace proxy::switching
