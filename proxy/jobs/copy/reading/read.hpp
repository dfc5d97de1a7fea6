#pragma once
#include "codec/record_batch.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/context.hpp"

namespace proxy {

// A log at the leader that one recovery found.
struct LogView {
  Scheduler& scheduler;
  PartitionLog& log;
  kafka::Leader leader;
  bool is_compacted;
  const char* role;  // "source" or "destination"
};

// Both logs of a partition, at their leaders.
struct LogPair {
  LogView source;
  LogView destination;
};

struct OffsetRange {
  std::int64_t from = 0, to = 0;

  bool contains(std::int64_t offset) const { return from <= offset && offset < to; }
};

// What a recovery has learned about the end of the copy.
struct Tail {
  std::int64_t source_start = 0;
  std::int64_t source_stable_offset = 0;
  bool ends_with_padding = false;
  std::int64_t timestamp = 0;  // of the newest record compared
  EpochMark source_epoch = {};
  std::optional<BatchFingerprint> source_batch = {};
};

// A Fetch response, and the offsets that it accounts for.
struct LogSlice {
  kafka::Fetched fetched;  // only whole batches below the last stable offset
  std::int64_t from;
  std::int64_t to;  // equal to `from` at the end of the log. Offsets up to here without a batch are proven holes
  std::span<const std::byte> last_batch = {};
};

// Fetches until the response accounts for `request.offset` or shows that it is the end of the log.
//
// A broker returns no error and no records when a remote read is slow or throttled, when other partitions have filled
// the response, and for other reasons. So only a later batch proves a hole, except at the end of a compacted log: see
// is_cleaned_tail().
Async<LogSlice> read_slice(LogView view, kafka::FetchRequest request);

// Whether compaction has removed records from the slice.
bool has_compaction_gaps(const LogSlice& slice);

struct BatchFacts {
  codec::RecordBatchHeader header;
  bool is_padding;
};

// The first batch at or after the offset. Nothing at the end of the log.
Async<std::optional<BatchFacts>> batch_from(LogView view, std::int64_t offset);

// The leader's log end offset, which its followers may not have reached.
Async<std::int64_t> log_end_offset(LogView view);

// "producer id N" for the batch at `offset`, or a placeholder if it cannot be read.
Async<std::string> describe_producer_at(LogView view, std::int64_t offset);
std::string describe_producer(std::int64_t producer_id);

DivergedError source_truncated(std::int64_t offset);

}  // namespace proxy
