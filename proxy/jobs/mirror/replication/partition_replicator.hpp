#pragma once
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/progress.hpp"
#include "proxy/jobs/mirror/replication/destination_writer.hpp"
#include "proxy/jobs/mirror/replication/recovery.hpp"
#include "proxy/jobs/mirror/replication/refusals.hpp"

namespace proxy {

// Replicates one partition while this instance owns it: the same records at the same offsets, each once.
//
//   recovering -> awaiting_lease -> copying <-> skipping_deleted, awaiting_seed_phase, awaiting_outputs
//        ^                             |
//        +-- backing_off, blocked <----+----> stopped            (from any state, on an error)
//
// The position is the destination's log end offset. After any error or unclear response the replicator waits for its
// writes in flight and recovers the position from the two logs. Brokers reject or deduplicate late writes; see OwnId.
class PartitionReplicator {
 public:
  // Starts at once. Destruction without close() is as safe as a crash.
  // `last_sent` is that of the partition's previous replicator in this instance, if any.
  explicit PartitionReplicator(PartitionLink link, EpochMark last_sent = {});
  PartitionReplicator(const PartitionReplicator&) = delete;
  PartitionReplicator& operator=(const PartitionReplicator&) = delete;

  // Ends replication and waits for the writes in flight. At most one call may be in progress.
  Async<> close();

  const PartitionStatus& status() const { return progress_.status(); }
  const PartitionLink& link() const { return link_; }
  // What it is waiting for at this moment, if it has records to copy.
  Bottleneck waiting_for() const;
  EpochMark last_sent() const { return last_sent_; }

 private:
  enum class State {
    recovering,
    awaiting_lease,
    copying,
    skipping_deleted,
    awaiting_seed_phase,
    awaiting_outputs,
    backing_off,
    blocked,
    stopped
  };

  // Consecutive writes that were offered the pipelined path.
  struct Pipelined {
    OffsetRange offsets;
    std::int32_t destination_epoch;
    Scheduler::Time time;                   // of the last one
    bool may_have_skipped_markers = false;  // until the next recovery has compared the logs
  };

  Async<> run();
  Async<State> run(State state);
  Async<State> recover_position();
  Async<State> await_lease();
  Async<State> copy();
  Async<State> skip_deleted();
  Async<State> await_seed_phase();
  Async<State> await_outputs();
  Async<State> pause(Scheduler::Duration duration);
  State handle(const std::exception_ptr& error, bool was_filling);
  State handle(const kafka::Error& error, bool was_filling);

  std::int64_t write_limit() const { return link_.settings->write_limit(link_.name.partition); }
  // The offset before which the records of Kafka Connect's offsets may be written. Other topics have no such limit.
  std::int64_t released_end() const;
  bool needs_pipelining(const WritePlan& plan, const Write& write) const;
  DestinationWriter::Path begin_pipelined(const Write& write);
  const char* misplacement_risk() const;
  Async<std::optional<std::int64_t>> write_slice(LogSlice slice);
  Async<> check_idle_logs();
  Async<> close_writer();
  Async<> watch_source_end();
  Async<> measure_pace();
  void diverged(const DivergedError& error);

  PartitionLink link_;
  Scheduler& scheduler_;
  PartitionProgress progress_;
  OwnId id_;
  Signal changed_;

  // Kept across recoveries.
  kafka::Freshness metadata_ = kafka::Freshness::cached;
  EpochMark last_sent_;    // detects a truncation of the source below anything that may reach the destination
  int invalid_count_ = 0;  // how often the next batch was refused as invalid
  Refusals refusals_;
  std::int32_t destination_epoch_ = -1;
  WriteTotals totals_;
  HolePace pace_;
  std::optional<Pipelined> last_pipelined_;

  // Set by each recovery.
  std::optional<LogPair> logs_;
  Tail tail_;
  std::int64_t outputs_arrived_for_ = 0;  // see released_end()
  std::optional<DestinationWriter> writer_;

  Async<> measuring_, task_, watcher_;
};

}  // namespace proxy
