#pragma once
#include "proxy/copy/reading/progress.hpp"
#include "proxy/copy/reading/source_reader.hpp"
#include "proxy/merge/model/partition_findings.hpp"
#include "proxy/merge/position/position_copy.hpp"
#include "proxy/merge/recovery/late_batches.hpp"
#include "proxy/merge/sending/batch_queue.hpp"
#include "proxy/merge/sending/join_advice.hpp"
#include "proxy/merge/sending/run_writer.hpp"

namespace proxy {

// Copies one partition's committed batches to the destination, in order. It sends a batch again only if it has looked
// for it there, and has not found it.
class PartitionMerger {
 public:
  // `first_listed`: see MergedTopics.
  PartitionMerger(MergeClusters& clusters, const TopicPartition& partition,
                  std::shared_ptr<const MergeSettings> settings, std::int32_t first_listed);

  const std::shared_ptr<const TopicSettings>& settings() const { return link_.settings; }
  PartitionStatus status() const;
  std::vector<Finding> findings() const;

  // Sends nothing more, and waits a few seconds for the run in flight. False: the destination may have stored batches
  // beyond the position.
  Async<bool> close();

 private:
  Async<> run();
  void handle(const std::exception_ptr& error);
  Async<LogPair> find_leaders();
  Async<> resume(LogPair logs, const Tail& tail);
  Async<Tail> check_source(LogPair logs);
  Async<> check_destination(LogView destination);
  Async<> recognize(LogPair logs, std::int64_t source_end);
  void note_recognized(std::uint64_t records);
  void note_doubt(const std::string& reason);
  Async<> note_destination_end(LogView destination);
  Async<> copy(LogPair logs, Tail tail);
  void take_slice(SourceReader& reader, BatchQueue& queue, LogView source);
  Async<> copy_run(SourceReader& reader, BatchQueue& queue, JoinAdvice& advice, LogPair logs);
  void require_permission_to_write() const;
  Async<> await_commits();
  Async<> send(std::span<const Write> run, LogView destination);
  void note_stored(std::span<const Write> run, const RunWriter::Stored& stored);
  Async<> look_after();
  Async<> look_for_late_batches();
  CommitDetails current_details() const;
  Async<> store_position();

  MergeClusters& clusters_;
  Scheduler& scheduler_;
  PartitionLink link_;  // without logs: they are the two below
  MergeRoute route_;
  std::int32_t first_listed_;
  std::unique_ptr<PartitionLog> source_, destination_;
  PartitionProgress progress_;
  PartitionFindings findings_;
  RunWriter writer_;
  PositionCopy position_copy_;
  std::optional<OutgoingBatches> batches_;  // once the position is known
  CommitDetails details_;                   // likewise; it has a mark from then on
  std::optional<std::int64_t>
      rewound_from_;  // the position before the destination was truncated, until the search ends
  std::vector<std::shared_ptr<LateBatches>> late_batches_;
  bool is_announced_ = false;  // the group and the destination know that this owner may send
  kafka::Freshness freshness_ = kafka::Freshness::cached;
  std::int32_t epoch_ = -1;  // in which the source had the records before the position
  std::uint64_t recognized_ = 0, doubts_ = 0;
  Signal changed_;
  Async<> task_, care_;
};

}  // namespace proxy
