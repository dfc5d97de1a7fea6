#pragma once
#include "proxy/merge/context.hpp"
#include "proxy/merge/merge_plan.hpp"

namespace proxy {

// The ID at the source of the batches that have none there. No cluster's allocator gets that far.
inline constexpr std::int64_t anonymous_producer_id = mapping::layout::producer_max - 1;

struct Label {
  std::int64_t producer_id;
  std::int16_t epoch;
  std::int32_t sequence;
};

// Gives a batch an ID that the proxy maps, and a sequence that no other batch of that producer has in the destination's
// partition. That lets a merge recognise it there, and keeps it from returning to its source.
//
// One producer can send equal batches with equal sequences to two partitions. If both go to one partition, either could
// pass for the other. So the sequences of a *shifted* partition are raised by a constant that follows from its name.
Label label_of(const codec::RecordBatchHeader& header, std::int64_t offset, const TopicPartition& source,
               bool is_shifted);
void label_batch(const Write& write, const TopicPartition& source, bool is_shifted);

// The batches of one partition, as they are sent. The same offsets always give the same batches.
class OutgoingBatches {
 public:
  OutgoingBatches(const MergeRoute& route, bool is_shifted)
      : route_(route), is_shifted_(is_shifted), planned_at_(route.clusters.scheduler.now()) {}

  MergePlan plan(const LogSlice& slice);
  // The same without splitting for the destination's size limit, which may have been another.
  MergePlan plan_whole(const LogSlice& slice);
  Async<std::optional<Write>> next(MergePlan& plan);

  // The destination has refused a batch of this size.
  void split_below(std::size_t size) { batch_size_max_ = size / 2; }
  // The records that were left out, as config::Chained says.
  std::uint64_t returning() const { return returning_; }
  // Whether a batch with this mapped ID is left out. It was fetched before the last plan, or before this object began.
  Async<bool> is_returning(std::int64_t producer_id);

 private:
  Async<bool> may_circulate();

  const MergeRoute& route_;
  bool is_shifted_;
  std::size_t batch_size_max_ = SIZE_MAX;
  Scheduler::Time planned_at_;
  Scheduler::Time one_way_until_;  // no merge goes the other way, as far as is known
  Scheduler::Time judged_until_ = Scheduler::Time::min();
  bool may_circulate_ = true;  // the destination's own records, as judged then
  std::uint64_t returning_ = 0;
  std::int64_t counted_to_ = 0;  // a retry meets the same batches again
};

}  // namespace proxy
