#pragma once
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/jobs/merge/sending/merge_plan.hpp"
#include "proxy/jobs/merge/sending/return_filter.hpp"
#include "proxy/jobs/merge/sending/run_pace.hpp"

namespace proxy {

// What the merge's settings and the destination topic demand.
BatchForm batch_form(const MergeRoute& route, IdTranslation schema_ids);

// The batches of one partition, as they are sent.
class OutgoingBatches {
 public:
  OutgoingBatches(const MergeRoute& route, bool is_shifted) : route_(route), is_shifted_(is_shifted), filter_(route) {}

  // The form for a slice that was just fetched.
  BatchForm next_form(const RunPace& pace);
  // A plan without splitting, joining, translation or the origin header. Searches of the destination use
  // this, because the source's own batches can be matched with every form in which their records may have been sent.
  MergePlan plan_whole(const LogSlice& slice);
  Async<std::optional<Write>> next(MergePlan& plan);

  // Limits later batches to half of `size`, the size of a batch that the destination has refused as too large.
  void split_below(std::size_t size) { batch_size_max_ = size / 2; }
  // From now on the source's batches in this write are each sent by themselves. False: they already are.
  bool isolate(const Write& write);
  // Like isolate(), but only for the write's first source batch, so that every later retry is the same batch. A
  // listener that has deferred a batch waits for a retry with the same epoch and sequence, which joining more would
  // change.
  void isolate_first(const Write& write) { isolated_until_ = std::max(isolated_until_, write.from + 1); }
  // The records that were left out, as config::Chained says.
  std::uint64_t returning() const { return returning_; }
  // How many records before the position were withheld since the last call.
  std::uint64_t take_withheld(std::int64_t position);
  // The parts in which a record has got a schema id of the destination.
  schemas::Parts parts_with_ids() const { return parts_with_ids_; }
  Scheduler::Time ways_read_at() const { return filter_.read_at(); }

 private:
  const MergeRoute& route_;
  bool is_shifted_;
  std::size_t batch_size_max_ = SIZE_MAX;
  std::int64_t isolated_until_ = 0;
  ReturnFilter filter_;
  schemas::Parts parts_with_ids_ = schemas::no_parts;
  std::uint64_t returning_ = 0;
  std::map<std::int64_t, std::uint64_t> withheld_;  // by the ends of their batches
  std::int64_t counted_to_ = 0;                     // a retry meets the same batches again
};

}  // namespace proxy
