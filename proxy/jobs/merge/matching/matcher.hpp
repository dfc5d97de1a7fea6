#pragma once
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/merge/model/hashed_records.hpp"
#include "proxy/jobs/merge/model/labels.hpp"
#include "proxy/jobs/merge/model/route.hpp"

// Whether a stored batch is a copy of the source's. The search after a failure and the watch for late requests
// decide that here. `verify` does not, so that it can find their mistakes.
namespace proxy {

struct Likeness {
  std::int32_t records = 0;  // how many of the sent batch's first records the stored one is
  bool is_possible = false;  // it may hold these records or the next ones, but that cannot be proved
};

// Compares a batch in the destination's log with one that a merge sends. `stored_id` is what the proxy makes of the
// latter's producer ID, if that is known. The destination may have recompressed the batch, or stamped it, and its
// records may have an origin header, and other schema ids in the `translated` parts.
Likeness compare_batches(std::span<const std::byte> stored, std::span<const std::byte> sent,
                         std::optional<std::int64_t> stored_id, schemas::Parts translated);

// Stands for a stored batch's ID, epoch and sequence.
std::uint64_t batch_key(const codec::RecordBatchHeader& header, std::int64_t stored_id);

// Compares the content, and the timestamp unless the destination has replaced that.
bool is_same_record(const HashedRecord& stored, const codec::RecordBatchHeader& stored_header,
                    const HashedRecord& sent);

// Reads the labels of stored batches for one partition. It caches IDs, so it must not outlive one stretch of a log.
class Matcher {
 public:
  Matcher(const MergeRoute& route, kafka::Leader leader) : route_(route), leader_(leader) {}

  // See MergeRoute::stored_id().
  Async<std::optional<std::int64_t>> stored_id(std::int64_t id);

  // The source's offsets that a joined batch stands for, if it is this partition's. Sequences wrap, so these are the
  // first ones that contain or follow `near`. Nothing: it is not joined.
  std::optional<OffsetRange> joined_offsets(const codec::RecordBatchHeader& stored, std::int64_t near) const;

 private:
  const MergeRoute& route_;
  kafka::Leader leader_;
  std::map<std::int64_t, std::optional<std::int64_t>> stored_ids_;
};

}  // namespace proxy
