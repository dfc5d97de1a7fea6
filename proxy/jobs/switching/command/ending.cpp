#include "proxy/jobs/switching/command/ending.hpp"

#include <fmt/format.h>

#include <utility>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/model/invariant.hpp"
#include "proxy/jobs/switching/handover/former_fence.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

Ending::Ending(SwitchContext& context, Presence& presence, const Lead& lead,
               std::optional<cutover::StagedPromotion>& promotion)
    : run_(context.command.run),
      report_(run_.report),
      journals_(context.command.journals),
      scheduler_(journals_.scheduler()),
      source_(context.source),
      target_(context.target),
      presence_(presence),
      lead_(lead),
      handover_(context.handover),
      promotion_(promotion),
      rejoin_time_(rejoin_time(context.options.settle)),
      topic_time_(20s + 100ms * std::ssize(promotion->topics())) {}

Async<> Ending::run(std::string failure) {
  if (!failure.empty()) {
    log::warn("the switch cannot go on: " + failure);
    promotion_.reset();
  }
  const bool may_have_moved = journals_.state()->attempt.cancelled.empty() && !journals_.state()->is_undecided();
  const auto patience = 20s + topic_time_ + (may_have_moved ? rejoin_time_ : 0s);
  is_concluded_ = co_await finishes_within(scheduler_, patience, conclude(failure));
  promotion_.reset();
}

Async<> Ending::conclude(std::string failure) {
  Conclusion conclusion(journals_, presence_);
  for (std::string last_error;;) {
    state_ = *journals_.state();
    if (!is_mine(state_) || state_.phase == Phase::idle) co_return;
    try {
      if (state_.phase == Phase::commit && failure.empty())
        co_await open();
      else if (state_.phase == Phase::open && state_.attempt.groups && !rejoining_)
        co_await follow_clients();
      else if (state_.phase == Phase::open && state_.attempt.groups)
        co_await rejoining_->end(tally_of(handover_.groups()));
      else
        co_await conclusion.step(state_, failure);
      continue;
    } catch (const InternalError&) {
      throw;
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

Async<> Ending::follow_clients() {
  log::info("waiting for the groups to rejoin", {{"step", "open"}});
  const auto pause = [this] {
    return std::chrono::ceil<std::chrono::milliseconds>(scheduler_.now() -
                                                        lead_.held_since().value_or(scheduler_.now()));
  };
  auto returning = handover_.await_return(rejoining_.emplace(journals_, state_), pause());
  const auto deadline = scheduler_.now() + lease;
  auto failure = co_await failure_of(target_, lease, await_instances(target_, state_));
  report_.writes_blocked_ms = pause().count();

  auto fencing = finishes_within(scheduler_, topic_time_, fence_source());
  auto finishing = finish_topics();
  co_await returning;
  co_await finishing;
  co_await fencing;
  promotion_.reset();
  // On a busy machine a confirmation takes longer than the first wait.
  for (bool has_time = true; !failure.empty() && has_time; has_time = scheduler_.now() < deadline)
    failure = co_await failure_of(target_, lease, await_instances(target_, state_));
  if (!failure.empty()) report_.warn(found::replica_late, {}, "an instance has not followed yet: " + failure);
}

// What fails here is left to the instances, and check_topics() names it.
Async<> Ending::finish_topics() {
  if (!promotion_) co_return;
  auto comparing = promotion_->altered_topics();
  try {
    co_await promotion_->finish();
    const auto altered = co_await comparing;
    if (!altered.empty())
      report_.warn(found::setting_lost, altered,
                   "was altered or deleted at " + source_.address() + " during the switch", "Repeat that");
  } catch (const std::runtime_error& error) {
    report_.warn(found::step_failed, {}, error.what());
  }
}

Async<> Ending::fence_source() {
  log::info("fencing the former cluster", {{"step", "fence"}});
  for (std::string last_error;; co_await scheduler_.sleep(100ms)) {
    try {
      co_return co_await fence_former(journals_, presence_, state_);
    } catch (const std::runtime_error& error) {
      if (std::exchange(last_error, error.what()) != error.what()) log::info("waiting: " + last_error);
    }
  }
}

Async<> Ending::check_topics() {
  const auto state = *journals_.state();
  if (!state.is_former_fenced)
    report_.refuse(found::not_fenced, {source_.address()},
                   "is not fenced yet, so a producer that bypasses the proxy can still write there",
                   "The instances fence it, and `mirrorpid switch status` then names such records");
  co_await report_unfinished(target_, report_);
  if (!state.is_former_fenced) co_return;
  const auto left_behind = co_await find_left_behind(journals_, state);
  if (left_behind) report_.findings.add(*left_behind);
}

Async<> Ending::report_outcome(std::string failure) {
  const auto state = *journals_.state();
  const std::string unfinished = is_concluded_ ? "" : "The instances finish the rest: see `mirrorpid switch status`.";
  const auto rest = unfinished.empty() ? "" : " " + unfinished;
  if (!is_mine(state)) throw FatalError(failure.empty() ? "another command has changed the journal" : failure);
  if (state.active == target_.cluster_id()) {
    if (!failure.empty()) report_.warn(found::step_failed, {}, failure);
    if (state.attempt.handover && !state.attempt.groups)
      report_groups(handover_.groups(), report_);
    else if (!handover_.groups().empty())
      report_.refuse(found::not_rejoined, {},
                     "the command has not seen the groups rejoin, so they may have read records again");
    report_.advice = fmt::format("The clients now use {}. `mirrorpid reverse` makes {} the standby.{}",
                                 target_.address(), source_.address(), rest);
    if (!state.attempt.fenced_topics.empty())
      report_.warn(found::producer_bypass, state.attempt.fenced_topics,
                   "was written to while the clients were held. Those records are copied, and later ones are refused",
                   "Point its producer at the proxy");
    const auto unchecked = co_await failure_of(target_, topic_time_, check_topics());
    if (!unchecked.empty()) report_.refuse(found::unanswered, {}, "the topics cannot be checked: " + unchecked);
    co_return;
  }
  report_.writes_blocked_ms.reset();
  if (state.attempt.cancelled.empty()) {
    report_.advice = unfinished;
    throw FatalError(
        (state.phase == Phase::commit ? "the switch is committed, but not finished: " : "the switch is not decided: ") +
        failure);
  }
  report_.advice = fmt::format("The clients stay at {}.{}", source_.address(), rest);
  throw FatalError("the switch was cancelled: " + state.attempt.cancelled);
}

}  // namespace proxy::switching
