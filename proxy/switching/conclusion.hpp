#pragma once
#include <optional>
#include <string>

#include "proxy/mirror/cutover/operations.hpp"
#include "proxy/switching/presence.hpp"

namespace proxy::switching {

// Takes a switch that nobody leads any more to its end: an undecided one is cancelled, and a committed one finished.
// The command does that with its own switch, and a replica if the command is gone.
class Conclusion {
 public:
  Conclusion(Journals& journals, Presence& presence) : journals_(journals), presence_(presence) {}

  // Does the work of the state's phase and proposes the next. `reason` is given if that cancels the switch. Throws
  // std::runtime_error if it has to be repeated.
  Async<> step(State state, std::string reason);

  // After a failover: fences the former cluster, and records that. Throws in the same way.
  Async<> fence_former(State state);

  // Lets the source of the state's attempt accept writes again.
  Async<> lift_fence(State state, kafka::SendGuard guard);

  // Promotes the copies at `to` without their source, and returns what the failover reports.
  Async<cutover::Report> promote_copies(Journal& from, Journal& to);

 private:
  Async<> return_topics(State state);

  Journals& journals_;
  Presence& presence_;
};

}  // namespace proxy::switching
