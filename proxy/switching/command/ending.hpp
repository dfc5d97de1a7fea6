#pragma once
#include <functional>
#include <string>

#include "proxy/switching/command/lead.hpp"
#include "proxy/switching/handover/conclusion.hpp"

namespace proxy::switching {

// What the command of a planned switch does after its lead, whether that has succeeded or not.
class Ending {
 public:
  // `release` ends the promotion, and with it its claim on the topics.
  Ending(SwitchContext& context, Presence& presence, const Lead& lead, std::function<void()> release);

  // Takes the switch to `idle`, trying again without limit. An empty `failure` means that the topics are promoted.
  Async<> conclude(std::string failure);
  // Says where the clients are. Throws FatalError unless they are at the target.
  void report_outcome(const std::string& failure, bool is_concluded);

 private:
  bool is_mine(const State& state) const { return state.attempt.id == run_.id; }
  Async<> open();
  Async<> await_groups();

  cutover::Run& run_;
  cutover::Report& report_;
  Journals& journals_;
  Scheduler& scheduler_;
  Journal &source_, &target_;
  Presence& presence_;
  const Lead& lead_;
  Handover& handover_;
  std::function<void()> release_;
  State state_;
  std::optional<Scheduler::Time> opened_at_;
};

}  // namespace proxy::switching
