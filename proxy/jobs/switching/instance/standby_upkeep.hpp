#pragma once
#include <map>
#include <optional>
#include <string>

#include "proxy/jobs/switching/handover/obsolete.hpp"
#include "proxy/jobs/switching/instance/departures.hpp"
#include "proxy/jobs/switching/journal/presence.hpp"

namespace proxy::switching {

// Keeps a standby fit for a switch over weeks. Every delay is counted on this host's own clock.
class StandbyUpkeep {
 public:
  // An offset that the active cluster has lost is removed at the standby this much later.
  static constexpr std::chrono::minutes offset_delay{10};

  StandbyUpkeep(Journals& journals, Presence& presence)
      : journals_(journals), presence_(presence), scheduler_(journals.scheduler()) {}

  // Does what is due in an idle state, and only logs a failure.
  Async<> run(State state);

 private:
  using Task = Async<> (StandbyUpkeep::*)(State);
  struct Schedule {
    Scheduler::Time due = {};
    std::string failure = {};
  };
  struct Sighting {
    mapping::TopicId id;
    Scheduler::Time since;
  };

  Async<> run_if_due(Task task, Scheduler::Duration interval, Schedule& schedule, State state);
  // Null unless the mirror copies to it.
  Journal* mirrored_standby(const State& state);
  Async<> tend_copies(State state);
  Async<> delete_copy(std::string name, ObsoleteCopy copy, State state);
  Async<> tend_offsets(State state);
  Async<> note_transactions(State state);
  Async<> end_retry_window(State state);
  Async<> tend_departures(State state) { return departures_.tend(std::move(state)); }

  Journals& journals_;
  Presence& presence_;
  Scheduler& scheduler_;
  Schedule copies_, offsets_, transactions_, window_, departed_;
  Departures departures_{journals_, presence_};
  std::optional<TopicRecords> records_;  // of the standby
  std::string records_cluster_;
  std::map<std::string, Sighting> obsolete_copies_;
  std::map<std::pair<std::string, TopicPartition>, Scheduler::Time> obsolete_offsets_;  // since when
  std::optional<std::pair<mapping::Term, Scheduler::Time>> term_seen_;
};

}  // namespace proxy::switching
