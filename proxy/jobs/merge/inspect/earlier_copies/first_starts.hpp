#pragma once
#include "proxy/jobs/merge/inspect/earlier_copies/copy_search.hpp"

namespace proxy::inspect {

// Lets the partitions of a merge share their searches for earlier copies. A partition that waits asks again every few
// seconds, so a result is kept for a hundred times as long as its search has taken.
class FirstStarts {
 public:
  explicit FirstStarts(MergeClusters& clusters) : clusters_(clusters) {}

  Async<Beginning> find(const MergeRoute& route);
  // The searches that have been running for some seconds, by destination topic.
  std::map<std::string, Finding> progress() const;

 private:
  struct Entry {
    Entry(MergeClusters& clusters, const std::string& destination)
        : search(clusters, destination), began_at(clusters.scheduler.now()) {}

    CopySearch search;
    Scheduler::Time began_at, expires_at = Scheduler::Time::max();
    Promise<kafka::Nothing> finished;
    Async<> task;
  };

  Async<> run(Entry& entry);
  Async<> log_progress(const Entry& entry);

  MergeClusters& clusters_;
  std::multimap<std::string, std::shared_ptr<Entry>> entries_;
};

}  // namespace proxy::inspect
