#pragma once
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// The regions of the sources that write to a destination topic themselves. A chained batch keeps its mapped ID, so no
// salt separates it from their producers if its own source has one of those regions too.
class DirectRegions {
 public:
  explicit DirectRegions(const MergeRoute& route) : route_(route) {}

  // Throws FindingError for such a batch. `id` is its mapped one, which was fetched by `fetched_at`.
  Async<> require_distinct(mapping::ProducerId id, Scheduler::Time fetched_at);

 private:
  Async<> refresh();

  const MergeRoute& route_;
  std::map<mapping::Region, std::string> source_ids_;
  Scheduler::Time next_read_ = Scheduler::Time::min();
};

}  // namespace proxy
