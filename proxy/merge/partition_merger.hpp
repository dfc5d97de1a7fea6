#pragma once
#include "proxy/copy/reading/progress.hpp"
#include "proxy/merge/commit.hpp"
#include "proxy/merge/outgoing_batches.hpp"
#include "proxy/merge/run_writer.hpp"

namespace proxy {

// Copies one partition's committed batches to the destination, in order. It sends a batch again only if it has looked
// for it there, and has not found it.
class PartitionMerger {
 public:
  // Starts at the group's commit, or else at the merge's start. `first_listed`: see MergedTopics.
  PartitionMerger(MergeClusters& clusters, const TopicPartition& partition,
                  std::shared_ptr<const TopicSettings> settings, std::int32_t first_listed);

  const std::shared_ptr<const TopicSettings>& settings() const { return link_.settings; }
  PartitionStatus status() const;

  // Sends nothing more, and waits a few seconds for the run in flight. False: the destination may have stored batches
  // beyond the position.
  Async<bool> close();

 private:
  Async<> run();
  void handle(const std::exception_ptr& error);
  Async<LogPair> find_leaders();
  Async<> resume(LogPair logs, const Tail& tail);
  Async<Tail> find_position(LogPair logs);
  Async<> recognize(LogPair logs, std::int64_t source_end);
  void note_doubt(const std::string& reason);
  Async<> note_destination_end(LogView destination);
  void move_destination_offset(std::int64_t end);
  Async<> copy(LogPair logs, Tail tail);
  Async<> copy_slice(LogSlice slice, LogPair logs);
  Async<> await_commits();
  Async<> send(std::span<const Write> run, kafka::Leader leader);
  void note_stored(const Write& write);

  MergeClusters& clusters_;
  Scheduler& scheduler_;
  PartitionLink link_;  // without logs: they are the two below
  MergeRoute route_;
  std::int32_t first_listed_;
  std::unique_ptr<PartitionLog> source_, destination_;
  PartitionProgress progress_;
  RunWriter writer_;
  std::optional<OutgoingBatches> batches_;  // once the position is known
  CommitDetails details_;                   // likewise
  bool is_open_at_group_ = false;
  kafka::Freshness freshness_ = kafka::Freshness::cached;
  std::int32_t epoch_ = -1;  // in which the source had the records before the position
  std::uint64_t recognized_ = 0, doubts_ = 0;
  Signal changed_;
  Async<> task_;
};

}  // namespace proxy
