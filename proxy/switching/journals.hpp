#pragma once
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "mapping/translation.hpp"
#include "proxy/switching/journal.hpp"

namespace proxy::switching {

// The journals of the destination and of its peer, if there is one. The state with the highest rank in either counts.
// A state is decided in the journal of the cluster that it names as active, and the other gets a copy.
class Journals {
 public:
  // The destination comes first.
  explicit Journals(const std::vector<Site>& sites);

  Scheduler& scheduler() const { return all_.front().site().client.scheduler(); }
  std::list<Journal>& all() { return all_; }
  // Null if no configured cluster has responded with this id.
  Journal* find(const std::string& cluster_id);
  // Throws RetriableError instead.
  Journal& of(const std::string& cluster_id);
  // The one that is not `journal`; null without a peer.
  Journal* other_than(const Journal& journal);

  // The highest that has been read, even if its topic was deleted since. Nothing: no journal has one yet.
  const std::optional<State>& state();
  // Why the state must not be acted on, with the remedy. Empty if it may.
  std::string damage();
  // The tables of the state's term. Null if they are lost.
  std::shared_ptr<const mapping::Translation> translation();
  std::optional<std::string> find(const Blob& blob) const;

  // Proposes the successor of a state, and returns whether it has won. If this throws, it may yet win.
  Async<bool> advance(State next);
  // Gives the journal the state and its tables, unless it has them.
  Async<> copy_to(Journal& journal);
  // Reads all, for a limited time, and returns the failures.
  Async<std::vector<std::string>> read_all();

  Signal changed;  // notified when state() finds a higher one

 private:
  std::list<Journal> all_;
  std::optional<State> state_;
  std::optional<Blob> translated_;  // what `translation_` was parsed from
  std::shared_ptr<const mapping::Translation> translation_ = std::make_shared<const mapping::Translation>();
};

// Awaits `task` for at most `limit`. Returns why it has failed, or nothing.
Async<std::string> failure_of(Scheduler& scheduler, Scheduler::Duration limit, Async<> task);

}  // namespace proxy::switching
