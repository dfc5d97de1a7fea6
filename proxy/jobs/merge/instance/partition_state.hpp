#pragma once
#include "proxy/jobs/copy/reading/progress.hpp"
#include "proxy/jobs/merge/model/partition_findings.hpp"
#include "proxy/jobs/merge/recovery/late_batches.hpp"
#include "proxy/jobs/merge/sending/outgoing_batches.hpp"
#include "proxy/jobs/merge/sending/run_writer.hpp"

namespace proxy {

// What the owner of a partition knows about it. Its recovery, its sender and its checkpointer share this.
struct PartitionState {
  PartitionState(MergeClusters& its_clusters, const TopicPartition& partition,
                 const std::shared_ptr<const MergeSettings>& settings);
  PartitionState(const PartitionState&) = delete;
  PartitionState& operator=(const PartitionState&) = delete;

  PartitionStatus status() const;
  CommitDetails current_details() const;
  // Whether a new takeover has to take the partition back from a mirror's copy.
  bool must_start_over() const;
  void require_permission_to_write() const;

  void forget_position() {
    batches.reset();
    unconfirmed.reset();
    progress.forget_position();
    is_announced = false;
  }
  void note_recognized(std::uint64_t records);
  void note_doubt(const std::string& reason);
  Async<std::int64_t> request_destination_end(LogView destination);
  Async<> note_destination_end(LogView destination);
  Async<> note_source_end(LogView source);

  MergeClusters& clusters;
  Scheduler& scheduler;
  PartitionLink link;  // without logs
  MergeRoute route;
  PartitionProgress progress{link};
  PartitionFindings findings{route};
  RunWriter writer{route};
  std::optional<OutgoingBatches> batches;   // once the position is known
  CommitDetails details;                    // likewise; it has a mark from then on
  std::optional<StoredCopies> unconfirmed;  // the last batch, until its leader epoch is known
  std::vector<std::shared_ptr<LateBatches>> late_batches;
  bool is_announced = false;  // the group and the destination know that this owner may send
  std::int32_t epoch = -1;    // in which the source had the records before the position
  std::uint64_t recognized = 0, doubts = 0;
};

}  // namespace proxy
