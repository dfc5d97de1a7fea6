#pragma once
#include <map>

#include "proxy/base/coalesced.hpp"
#include "proxy/jobs/switching/handover/handover_rules.hpp"
#include "proxy/jobs/switching/journal/journals.hpp"

namespace proxy::switching {

// Follows the groups at the new cluster in phase `open`. Each waits only for its own members. The command does that, or
// an instance if the command is gone.
class Rejoining {
 public:
  struct Outcome {
    MemberHashes late = {};
    bool is_released = false;  // the placeholder was there until it was removed
  };

  // `state` must have groups.
  Rejoining(Journals& journals, const State& state);

  // Removes the placeholder once each carried member has joined, revoked, left, fallen silent or taken too long.
  Async<Outcome> await_carried(PreparedGroup group);
  // For a group whose members own nothing: whether one has arrived in time, or all have left.
  Async<bool> await_any(kafka::Group group, MemberHashes members);
  // Records in the journal that the time to rejoin is over.
  Async<> end(std::optional<GroupTally> tally);

  const MemberHashes& left() const { return left_; }

 private:
  Async<> listen();
  std::vector<CarriedMember> absent_from(const PreparedGroup& group, const kafka::GroupDescription& there) const;
  bool is_awaited(std::uint64_t member) const;
  Async<> release(const PreparedGroup& group, kafka::GroupDescription there, Outcome& outcome);
  Async<MemberHashes> find_restarted(const PreparedGroup& group, const kafka::GroupDescription& joined);
  Async<kafka::Nothing> record_progress();
  State current() const;

  Journals& journals_;
  Journal& journal_;  // of the new cluster
  Scheduler& scheduler_;
  const State opened_;
  const Scheduler::Time began_at_, deadline_;
  std::map<std::uint64_t, Scheduler::Time> heard_at_;
  MemberHashes left_, revoked_;
  std::set<std::uint64_t> released_groups_;
  MemberHashes static_members_, late_members_;
  Coalesced<kafka::Nothing> record_;
  Async<> listening_;
};

}  // namespace proxy::switching
