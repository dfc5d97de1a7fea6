#pragma once
#include <chrono>
#include <vector>

#include "proxy/switching/handover/handover_rules.hpp"

namespace proxy::switching {

// Takes the groups of a planned switch through one rebalance, from the source to the target. The instances apply
// filters/switch/group_rules.hpp to the members' requests.
class Handover {
 public:
  Handover(Journal& source, kafka::Client& target) : journal_(source), target_(target) {}

  // ---- In `prepare`
  Async<> find_groups();
  bool lacks_placeholders() const { return !waiting_.empty(); }
  // Adds some of them. A group that refuses its placeholder moves without one.
  Async<> add_placeholders(std::chrono::milliseconds session_timeout, kafka::SendGuard guard);
  // Members of the newer protocols learn with their next heartbeat to send them more often.
  bool needs_alert() const;

  // In `settle`: until all members are held.
  Async<> await_held(Scheduler::Time deadline);
  // In `hold`: decides which members are carried.
  Async<> close();
  // In `open`: removes each placeholder once the carried members have joined, and waits for the rebalance.
  Async<> await_return(Scheduler::Time opened_at);

  const MovingGroups& groups() const { return groups_; }

 private:
  Async<> add_placeholder(MovingGroup& group, std::chrono::milliseconds session_timeout, kafka::SendGuard guard);
  Async<> forget_departed(MovingGroup& group);
  Async<> close(MovingGroup& group);
  Async<> await_return(MovingGroup& group, Scheduler::Time deadline);

  Journal& journal_;
  kafka::Client& target_;
  MovingGroups groups_;
  std::vector<std::string> waiting_;  // for their placeholders
};

// Of whichever switch.
Async<> remove_placeholders(kafka::Client& cluster);

}  // namespace proxy::switching
