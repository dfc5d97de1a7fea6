#pragma once
#include "proxy/jobs/merge/sending/outgoing_batches.hpp"
#include "proxy/jobs/merge/sending/run_pace.hpp"

namespace proxy {

// The batches of a partition that are fetched and not sent yet. A joined batch or a run (see kafka::BatchRun) can take
// records from two Fetch responses. Otherwise each response would end in a short one, which costs as many round trips
// as a full one.
class BatchQueue {
 public:
  // Where the partition is once all is sent.
  struct End {
    std::int64_t position;
    std::int32_t source_epoch;
  };

  BatchQueue(OutgoingBatches& batches, MergeClusters& clusters) : batches_(batches), clusters_(clusters) {}

  bool is_idle() const { return !end_; }
  // Whether another slice would make the next joined batch or run longer.
  bool is_short_of(RunLimit limit) const {
    return !error_ && (plan_ ? plan_->ends_soon() : !waiting_.empty() && has_room(limit));
  }
  // Requires is_idle() or is_short_of(), because it would drop the unprepared batches of the previous slice.
  void add(const LogSlice& slice, std::int32_t source_epoch, const RunPace& pace);

  // Prepares batches up to the limit. An error comes only when the batches before it are sent.
  Async<> fill(RunLimit limit);
  // The same while a request is in flight, which needs the thread first.
  Async<> fill_ahead(RunLimit limit);
  // Empty after fill(): the next record is untranslatable(), or else the queue is_sent().
  std::span<const Write> next_run(RunLimit limit) const;
  std::optional<Untranslatable> untranslatable() const { return plan_ ? plan_->untranslatable() : std::nullopt; }
  void remove(std::size_t count);
  bool is_sent() const { return !plan_ && !error_ && waiting_.empty(); }
  // Makes a queue idle that is_sent().
  End finish() {
    sending_.reset();
    return *std::exchange(end_, std::nullopt);
  }

 private:
  bool has_room(RunLimit limit) const { return waiting_.size() < limit.length && size_ < limit.size; }

  OutgoingBatches& batches_;
  MergeClusters& clusters_;
  std::optional<MergePlan> plan_;  // until all its batches are prepared
  std::optional<End> end_;
  std::vector<Write> waiting_;
  std::size_t size_ = 0;  // bytes in `waiting_`
  std::exception_ptr error_;
  std::shared_ptr<const void> sending_;  // see MergeClusters::senders
};

}  // namespace proxy
