#pragma once
#include "proxy/copy/reading/write.hpp"
#include "proxy/merge/context.hpp"

namespace proxy {

// Sends one partition's batches in runs (see kafka::BatchRun). Brokers check no sequence of a mapped producer ID, so a
// batch could overtake an earlier one that failed. A partition therefore has one run in flight. Partitions share their
// requests.
class RunWriter {
 public:
  static constexpr std::size_t run_size_max = 1 << 20;  // bytes, unless one batch is larger

  explicit RunWriter(const MergeRoute& route) : route_(route), scheduler_(route.clusters.scheduler) {}

  // How many batches the next run may have. It begins with one, because only the last batch of a run gets an error that
  // says what is wrong, and because the proxy refuses the first one after a pause until it knows the topic's id.
  std::size_t run_length_max() const;

  // Gives the batches their stored IDs, unless a listener does that. Returns how many of the first ones can be a run: a
  // batch whose salt the listener may have to store goes alone.
  Async<std::size_t> prepare(std::span<const Write> batches, kafka::Leader leader);

  // Returns the destination's offset behind the last batch. That leader must have accepted `leader`'s epoch before.
  Async<std::int64_t> write(std::span<const Write> run, kafka::Leader leader);

  bool may_send() const { return !is_closing_ && route_.clusters.context().lease().has_value(); }
  bool is_in_flight() const { return is_in_flight_; }
  Scheduler::Duration last_duration() const { return last_duration_; }  // of a run, also one that failed
  // Whether the destination may have batches that are not confirmed, of this owner or of the one before.
  bool is_uncertain() const { return is_uncertain_; }
  void set_uncertain(bool is_uncertain) { is_uncertain_ = is_uncertain; }

  // Sends nothing more, and waits a few seconds for the run in flight.
  Async<> close();
  bool is_clean() const { return is_closing_ && !is_uncertain_; }

 private:
  const MergeRoute& route_;
  Scheduler& scheduler_;
  std::size_t run_length_max_ = 1;
  Scheduler::Time written_at_;
  Scheduler::Duration last_duration_{};
  bool is_closing_ = false;
  bool is_in_flight_ = false;
  bool is_uncertain_ = false;
  Signal landed_;
};

}  // namespace proxy
