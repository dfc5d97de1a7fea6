#pragma once
#include "proxy/jobs/copy/reading/source_reader.hpp"
#include "proxy/jobs/merge/instance/checkpointer.hpp"
#include "proxy/jobs/merge/schemas/id_detector.hpp"
#include "proxy/jobs/merge/sending/batch_queue.hpp"
#include "proxy/jobs/merge/sending/lag_cause.hpp"
#include "proxy/jobs/merge/sending/schema_wait.hpp"

namespace proxy {

// Fetches a partition's batches from its position on, and writes them in runs.
class PartitionSender {
 public:
  PartitionSender(PartitionState& state, Checkpointer& checkpointer) : state_(state), checkpointer_(checkpointer) {}

  Async<> run(LogPair logs, Tail tail);

 private:
  bool take_slice(SourceReader& reader, BatchQueue& queue, LogView source);
  void finish_slice(BatchQueue& queue);
  void take_slice_ahead(SourceReader& reader, BatchQueue& queue, RunLimit limit, LogView source);
  Async<> claim_schema_ids();
  void note_slowness(LagCause& lag);
  Async<> copy_run(SourceReader& reader, BatchQueue& queue, LagCause& lag, LogPair logs, bool is_live);
  Async<std::size_t> send(std::span<const Write> run, LogView destination);
  void note_stored(std::span<const Write> run, const RunWriter::Stored& stored);

  PartitionState& state_;
  Checkpointer& checkpointer_;
  SchemaWait schema_wait_{state_.route};
  schemas::IdDetector schema_ids_;  // of a merge that does not translate them
  Scheduler::Time next_schema_claim_ = Scheduler::Time::min();
  Signal changed_;
};

}  // namespace proxy
