// `switch cancel`: ends a switch before its decision, or removes what one has left in the way.
#include <fmt/format.h>

#include "proxy/jobs/switching/command/commands.hpp"
#include "proxy/jobs/switching/handover/conclusion.hpp"
#include "proxy/jobs/switching/handover/left_fences.hpp"

namespace proxy::switching {
namespace {

// The switch's command, or else an instance, does the rest.
class SwitchCancellation final : public cutover::Operation {
 public:
  explicit SwitchCancellation(Command& command) : command_(command), report_(command.run.report) {}

  Async<> plan() override {
    const auto state = co_await command_.load();
    attempt_ = state.attempt.id;
    if (state.is_undecided() || state.phase == Phase::cancel)
      report_.plan = {"cancel the switch, and let the clients continue at their cluster"};
    else if (state.phase == Phase::commit || state.phase == Phase::open)
      report_.findings.add(past_commit());
    else
      co_await plan_lifting(state);
  }

  Async<> execute() override {
    if (is_tidying_) co_return co_await execute_lifting();
    co_await command_.run.step("cancel", "cancelling the switch", [this] { return cancel(); });
    report_.advice = "The switch is cancelled.";
  }

 private:
  Async<> plan_lifting(State state) {
    auto& journals = command_.journals;
    auto& active = journals.of(state.active);
    const auto left = co_await find_left_fences(journals, active, state);
    std::set<std::string> names;
    for (const auto& target : left.targets) names.insert(target.name);
    if (!names.empty())
      report_.plan = {fmt::format("lift what is left of a fence at {}: {}", active.address(), list_of(names))};
    warn_of_forgotten_settings(left, report_);
    if (auto* other = journals.other_than(active);
        state.phase == Phase::idle && journals.is_own(*other) && other->cluster_id() != state.former) {
      if (co_await cancel_promotions(active, *other, kafka::AdminMode::validate_only)) standby_ = other;
    }
    if (standby_ != nullptr)
      report_.plan.push_back("let the instances mirror the topics again whose promotion to " + standby_->address() +
                             " is unfinished or was deleted");
    is_tidying_ = true;
    if (report_.plan.empty()) report_.advice = "No switch is under way.";
  }

  Async<> execute_lifting() {
    Presence presence(command_.journals, [this] { return command_.member(); });
    co_await command_.run.step("lift", "lifting the fence", [&] { return lift(presence); });
    co_await presence.leave();
    report_.advice = "No topic of the active cluster is fenced by this deployment any more.";
  }

  Async<> lift(Presence& presence) {
    const auto state = *command_.journals.state();
    if (state.attempt.id != attempt_) throw FatalError("a switch has begun meanwhile");
    auto& active = command_.journals.of(state.active);
    if (standby_ != nullptr) co_await cancel_promotions(active, *standby_, kafka::AdminMode::apply);
    const auto left = co_await find_left_fences(command_.journals, active, state);
    co_await lift_fences(active.site().client, left.targets, presence.guard(state));
  }

  static Finding past_commit() {
    return {&found::past_commit,
            Severity::problem,
            {},
            "the switch is past its commit point",
            "To go back, run `reverse` and switch again"};
  }

  Async<> cancel() {
    auto state = co_await command_.load();
    if (state.attempt.id == attempt_ && state.is_undecided()) {
      co_await command_.journals.advance(cancelled(state, "`switch cancel` was run"));
      state = *command_.journals.state();
    }
    if (state.attempt.id != attempt_) throw FatalError("that switch has ended, and another one has begun");
    if (state.is_undecided()) throw RetriableError("the switch has moved on to another phase");
    if (state.attempt.cancelled.empty()) throw FatalError(past_commit().text());
    if (state.phase == Phase::cancel)
      throw RetriableError("the fence is being lifted by the command or by an instance");
  }

  Command& command_;
  cutover::Report& report_;
  std::string attempt_;
  bool is_tidying_ = false;     // no switch is under way
  Journal* standby_ = nullptr;  // if it has promotions to cancel
};

}  // namespace

std::unique_ptr<cutover::Operation> make_switch_cancellation(Command& command) {
  return std::make_unique<SwitchCancellation>(command);
}

}  // namespace proxy::switching
