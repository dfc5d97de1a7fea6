#pragma once
#include "proxy/merge/context.hpp"
#include "proxy/merge/labels.hpp"
#include "proxy/merge/merge_plan.hpp"

namespace proxy {

// The batches of one partition, as they are sent.
class OutgoingBatches {
 public:
  OutgoingBatches(const MergeRoute& route, bool is_shifted)
      : route_(route), is_shifted_(is_shifted), planned_at_(route.clusters.scheduler.now()) {}

  MergePlan plan(const LogSlice& slice);
  // The same with the source's batches and records, by which they are recognised in any form that they were sent in.
  MergePlan plan_whole(const LogSlice& slice);
  Async<std::optional<Write>> next(MergePlan& plan);

  // The destination has refused a batch of this size.
  void split_below(std::size_t size) { batch_size_max_ = size / 2; }
  // From now on the source's batches in this write are each sent by themselves. False: they already are.
  bool isolate(const Write& write);
  // The same for the first one. A listener that has deferred a batch waits for one with the same epoch and sequence.
  void isolate_first(const Write& write) { isolated_until_ = std::max(isolated_until_, write.from + 1); }
  // The records that were left out, as config::Chained says.
  std::uint64_t returning() const { return returning_; }
  // Whether a batch with this mapped ID is left out. It was fetched before the last plan, or before this object began.
  Async<bool> is_returning(std::int64_t producer_id);

 private:
  Async<bool> may_circulate();

  const MergeRoute& route_;
  bool is_shifted_;
  std::size_t batch_size_max_ = SIZE_MAX;
  std::int64_t isolated_until_ = 0;
  Scheduler::Time planned_at_;
  Scheduler::Time one_way_until_;  // no merge goes the other way, as far as is known
  Scheduler::Time judged_until_ = Scheduler::Time::min();
  bool may_circulate_ = true;  // the destination's own records, as judged then
  std::uint64_t returning_ = 0;
  std::int64_t counted_to_ = 0;  // a retry meets the same batches again
};

}  // namespace proxy
