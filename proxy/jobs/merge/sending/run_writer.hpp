#pragma once
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/reading/write.hpp"
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/jobs/merge/sending/run_pace.hpp"

namespace proxy {

std::size_t size_of(std::span<const Write> run);  // in bytes

// Sends one partition's batches in runs (see kafka::BatchRun). Brokers check no sequence of a mapped producer ID, so a
// batch could overtake an earlier one that failed. A partition therefore has one run in flight. Partitions share their
// requests.
class RunWriter {
 public:
  // What the destination has of a run that it has acknowledged.
  struct Stored {
    std::size_t length;          // how many of the first batches are there, in their order
    Mark mark;                   // behind those, if there are any
    std::int64_t end;            // behind the last batch
    bool is_epoch_known = true;  // of `mark`
  };

  explicit RunWriter(const MergeRoute& route) : route_(route), scheduler_(route.clusters.scheduler) {}

  // The next run's. It begins with one batch, because only the last batch of a run gets an error that
  // says what is wrong, and because the proxy refuses the first one after a pause until it knows the topic's id.
  RunLimit limit(const DestinationBroker& broker) const;
  RunPace& pace() { return pace_; }

  // Looks up the IDs with which the batches will be stored. Returns how many of the first ones can be a run: a batch
  // whose salt the listener may have to store goes alone.
  Async<std::size_t> prepare(std::span<const Write> batches, kafka::Leader leader);

  // How many of the first batches the broker's RunAllowance has room for now, and at least one.
  std::size_t allowed_length(std::span<const Write> run, const DestinationBroker& broker) const;
  // `run` begins with the first prepared batch. The destination's log must have reached `from` before, in the epoch of
  // the view's leader.
  Async<Stored> write(std::span<const Write> run, LogView destination, std::int64_t from);
  // Whether the next run must be preceded by a request for the log's end.
  bool has_paused(const DestinationBroker& broker) const;
  // Until the response to the run in flight, or for so long.
  auto await_response(Scheduler::Duration timeout) { return scheduler_.wait(landed_, scheduler_.now() + timeout); }

  bool may_send() const { return !is_closing_ && route_.clusters.context().lease().has_value(); }
  bool has_sent() const { return has_sent_; }
  bool is_in_flight() const { return is_in_flight_; }
  // Whether an unconfirmed run has been in flight for so long that a quota may be holding it back.
  bool is_slow() const;
  // Whether the destination may have batches that are not confirmed, of this owner or of the one before.
  bool is_uncertain() const { return is_uncertain_; }
  void set_uncertain(bool is_uncertain) { is_uncertain_ = is_uncertain; }

  // Sends nothing more, and waits for the run that it has sent, for as long as a quota can hold that back.
  Async<> close();
  bool is_clean() const { return is_closing_ && !is_uncertain_; }

 private:
  void set_ids(std::span<const Write> run, std::span<const std::int64_t> ids) const;
  Async<Stored> check(std::span<const Write> run, LogView destination, OffsetRange span);

  const MergeRoute& route_;
  Scheduler& scheduler_;
  RunPace pace_;
  Scheduler::Time sent_at_, written_at_;
  Scheduler::Duration unconfirmed_for_{};  // how long the last run was in flight, if it has failed
  bool is_closing_ = false;
  bool has_sent_ = false;
  bool is_in_flight_ = false;
  bool is_uncertain_ = false;
  std::vector<std::int64_t> source_ids_, stored_ids_;  // of the prepared batches
  bool are_ids_named_ = false;                         // when the listener was last asked
  Signal landed_;
};

}  // namespace proxy
