// What the switch's commands share, and `reverse`.
#include "proxy/jobs/switching/command/commands.hpp"

#include <fmt/ranges.h>

#include <utility>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/switching/handover/conclusion.hpp"
#include "proxy/jobs/switching/handover/former_fence.hpp"

namespace proxy::switching {
namespace {

class SwitchReversal final : public cutover::Operation {
 public:
  SwitchReversal(Command& command, MakeReversal make)
      : command_(command), journals_(command.journals), report_(command.run.report), make_(std::move(make)) {}

  Async<> plan() override {
    const auto state = co_await command_.load();
    auto& active = journals_.of(state.active);
    auto* former = journals_.other_than(active);
    if (former == nullptr) throw FatalError("the file has no `switch.peer` to make the standby");
    if (state.phase != Phase::idle)
      report_.refuse(found::under_way, {}, fmt::format("a switch is in phase {}", to_string(state.phase)),
                     "Wait for it to end");
    if (const auto finding = journals_.finding_for(*former)) report_.findings.add(*finding);
    if (report_.is_refused()) co_return;
    // In term 0, an earlier deployment may have promoted them.
    const auto promoted = co_await topics_in(active, &TopicRecord::is_promoted);
    if (state.rank.term.value == 0 && promoted.empty()) co_return;
    term_ = state.rank.term;
    reversal_ = make_(active, *former);
    co_await reversal_->plan();
    has_work_ = !report_.plan.empty();
    if (state.former == former->cluster_id())
      report_.plan.push_back("let the instances mirror to " + former->address());
  }

  Async<> execute() override {
    Presence presence(journals_, [this] { return command_.member(); });
    // Otherwise an instance could fence a topic that has become a copy.
    co_await command_.run.step("fence", "fencing the former cluster", [&] { return fence(presence); });
    if (has_work_) co_await reversal_->execute();
    co_await command_.run.final_step("record", "recording the new standby", [this] { return record(); });
    co_await presence.leave();
    // The reversal gives advice only for topics that stay diverged.
    if (report_.advice.empty())
      report_.advice = "The instances now mirror to the former cluster. Keep applications away from it.";
  }

 private:
  State current() {
    auto state = *journals_.state();
    if (state.rank.term != term_ || state.phase != Phase::idle) throw FatalError("a switch has begun meanwhile");
    return state;
  }

  Async<> fence(Presence& presence) {
    if (!current().is_former_fenced && journals_.find(current().former) != nullptr) {
      co_await fence_former(journals_, presence, current());
      co_await journals_.scheduler().sleep(takeover_silence);
    }
  }

  Async<> record() {
    auto next = successor(current());
    if (journals_.find(next.former) == nullptr) co_return;
    next.former.clear();
    next.is_former_fenced = true;
    if (!co_await journals_.advance(next)) throw RetriableError("the journal has changed meanwhile");
  }

  Command& command_;
  Journals& journals_;
  cutover::Report& report_;
  MakeReversal make_;
  mapping::Term term_;
  std::unique_ptr<cutover::Operation> reversal_;
  bool has_work_ = false;
};

}  // namespace

Async<State> Command::load(Need need) {
  const auto failures = co_await journals.read_all();
  if (const auto damage = journals.damage(need); !damage.empty()) throw FatalError(damage);
  if (journals.state()) co_return *journals.state();
  if (const auto doubt = journals.doubt(); !doubt.empty()) throw FatalError(doubt);
  if (failures.empty()) throw FatalError("no instance has run yet. Start `mirrorpid serve` with this file");
  throw FatalError(fmt::format("{}", fmt::join(failures, "; ")));
}

Async<std::vector<Member>> watch_members(Journal& journal) {
  auto& scheduler = journal.site().client.scheduler();
  co_await journal.read();
  co_await scheduler.sleep(running_silence + std::chrono::milliseconds(500));
  co_await journal.read();
  co_return journal.members(running_silence);
}

std::unique_ptr<cutover::Operation> make_switch_reversal(Command& command, MakeReversal make_reversal) {
  return std::make_unique<SwitchReversal>(command, std::move(make_reversal));
}

}  // namespace proxy::switching
