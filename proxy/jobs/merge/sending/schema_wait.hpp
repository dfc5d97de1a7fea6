#pragma once
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/jobs/merge/sending/id_translation.hpp"

namespace proxy {

// Lets a partition wait for the translation of a schema id. Both calls throw FindingError if an operator has to act,
// and RetriableError if a registry is slow or unavailable.
class SchemaWait {
 public:
  explicit SchemaWait(const MergeRoute& route) : route_(route) {}

  // Waits only briefly, because the partition holds fetched records, whose memory other partitions need.
  Async<> begin(Untranslatable record, std::int64_t position);
  // Before the partition fetches again. The source can delete or compact the record, so a wait also ends when the
  // position has moved, and after a minute.
  Async<> resume(std::int64_t position);

 private:
  Async<> look_up(Scheduler::Duration timeout);

  const MergeRoute& route_;
  std::optional<Untranslatable> record_;
  std::int64_t position_ = 0;  // when the wait began
  Scheduler::Time began_at_;
};

}  // namespace proxy
