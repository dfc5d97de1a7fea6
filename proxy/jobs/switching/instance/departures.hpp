#pragma once
#include <optional>
#include <set>
#include <string>

#include "proxy/jobs/switching/journal/presence.hpp"

namespace proxy::switching {

// An instance that has ended may have handed out offsets that the standby still lacks, and a killed one has left no
// bounds. The active cluster's high watermarks are at least as high. So this stores those at the standby, and only then
// removes the instance from the journals.
class Departures {
 public:
  Departures(Journals& journals, Presence& presence) : journals_(journals), presence_(presence) {}

  Async<> tend(State state);

 private:
  Async<> store_high_watermarks(Journal& active, Journal& standby, mapping::Term term);
  static Async<> erase(Journal& journal, std::set<std::string> ids);

  Journals& journals_;
  Presence& presence_;
  // The instances that have run since the high watermarks were read. Nothing: another instance has read them, if any.
  std::optional<std::set<std::string>> seen_;
};

}  // namespace proxy::switching
